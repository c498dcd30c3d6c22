#include "collector/node/edac.h"

#include <array>
#include <string>
#include <string_view>

#include "collector/family_table.h"
#include "collector/node/sys_attributes.h"
#include "collector/proc_text.h"

namespace muster::collector {
namespace {

constexpr std::string_view kDirectory = "/sys/devices/system/edac/mc";

enum Row : std::size_t {
  kCorrectable,
  kUncorrectable,
  kRowCorrectable,
  kRowUncorrectable,
  kChannelCorrectable,
  kChannelUncorrectable
};
constexpr std::array<FamilyRow, 6> kRows{{
    {"node_edac_correctable_errors_total", "Total correctable memory errors.", MetricType::Counter},
    {"node_edac_uncorrectable_errors_total", "Total uncorrectable memory errors.",
     MetricType::Counter},
    {"node_edac_csrow_correctable_errors_total", "Total correctable memory errors for this csrow.",
     MetricType::Counter},
    {"node_edac_csrow_uncorrectable_errors_total",
     "Total uncorrectable memory errors for this csrow.", MetricType::Counter},
    {"node_edac_channel_correctable_errors_total",
     "Total correctable memory errors for this channel.", MetricType::Counter},
    {"node_edac_channel_uncorrectable_errors_total",
     "Total uncorrectable memory errors for this channel.", MetricType::Counter},
}};

// "12" of "mc12"; empty when that is not what the name says.
std::string number_after(std::string_view name, std::string_view prefix) {
  if (!name.starts_with(prefix) || !parse_count(name.substr(prefix.size()))) return {};
  return std::string(name.substr(prefix.size()));
}

// As node_exporter writes it: "mc#0csrow#1channel#0" is mc0_csrow1_channel0.
std::string dimm_label(SysAttributes& sys, const std::string& path) {
  const auto text = sys.text(path);
  if (!text) return "unknown";
  std::string label;
  for (std::size_t i = 0; i < text->size(); ++i) {
    const std::string_view rest = std::string_view(*text).substr(i);
    if (rest.starts_with("csrow") || rest.starts_with("channel")) label += '_';
    if (rest.front() != '#') label += rest.front();
  }
  return label;
}

// Errors by the channel of a row, "ch0_ce_count": they tell which module to replace.
void add_channels(SysAttributes& sys, const std::string& directory, const std::string& controller,
                  const std::string& csrow, Families& families) {
  for (const std::string& file : sys.names(directory)) {
    const std::string channel = number_after(file.substr(0, file.find('_')), "ch");
    if (channel.empty() || !file.ends_with("_ce_count")) continue;
    const std::string base = directory + "/ch" + channel;
    const SampleLabels labels{{"channel", channel},
                              {"controller", controller},
                              {"csrow", csrow},
                              {"dimm_label", dimm_label(sys, base + "_dimm_label")}};
    for (const auto& [row, count] : {std::pair(kChannelCorrectable, "_ce_count"),
                                     std::pair(kChannelUncorrectable, "_ue_count")}) {
      const auto value = sys.count(base + count);
      if (value) families[row].samples.push_back({labels, static_cast<double>(*value)});
    }
  }
}
}  // namespace

Result<Families> collect_edac(const HostFs& fs, const CollectorOptions& options,
                              Complaints& complaints) {
  SysAttributes sys(fs, "edac", complaints);
  Families families = empty_families(kRows);
  for (const std::string& entry : sys.names(std::string(kDirectory))) {
    const std::string controller = number_after(entry, "mc");
    if (controller.empty()) continue;
    const std::string directory = std::string(kDirectory) + '/' + entry;
    const auto add = [&](Row row, const std::string& file, const std::string& csrow) {
      const auto value = sys.count(directory + '/' + file);
      if (!value) return;
      SampleLabels labels{{"controller", controller}};
      if (!csrow.empty()) labels.emplace_back("csrow", csrow);
      families[row].samples.push_back({std::move(labels), static_cast<double>(*value)});
    };
    add(kCorrectable, "ce_count", "");
    add(kRowCorrectable, "ce_noinfo_count", "unknown");
    add(kUncorrectable, "ue_count", "");
    add(kRowUncorrectable, "ue_noinfo_count", "unknown");
    for (const std::string& row : sys.names(directory)) {
      const std::string csrow = number_after(row, "csrow");
      if (csrow.empty()) continue;
      add(kRowCorrectable, row + "/ce_count", csrow);
      add(kRowUncorrectable, row + "/ue_count", csrow);
      if (!options.compat_1_5) {
        add_channels(sys, directory + '/' + row, controller, csrow, families);
      }
    }
  }
  return families;
}

}  // namespace muster::collector
