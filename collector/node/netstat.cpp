#include "collector/node/netstat.h"

#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "collector/proc_text.h"

namespace muster::collector {
namespace {

constexpr std::string_view kSnmp6 = "/proc/net/snmp6";
constexpr std::size_t kFamiliesMax = 4096;  // many times what any kernel has

// Collects the fields that are kept and sees that none comes twice.
class Kept {
 public:
  Kept(const Source& source, const Filter& filter) : source_(source), filter_(filter) {}

  // `index` and `line` are for the refusal.
  Status add(std::string_view protocol, std::string_view field, std::string_view number,
             std::size_t index, std::string_view line) {
    key_.assign(protocol).append("_").append(field);
    if (!kept(filter_, key_)) return {};      // most: what they hold is nobody's concern
    const auto value = parse_number(number);  // Tcp_MaxConn may be -1
    if (!value || !is_metric_part(protocol) || !is_metric_part(field)) {
      return refuse_line(source_, index, line, "is not made of names and numbers");
    }
    if (names_.size() == kFamiliesMax) return refuse(source_, "has more fields than any kernel");
    if (!names_.insert(key_).second) {
      return refuse_line(source_, index, line, "has a field for the second time");
    }
    std::string help = "Statistic ";
    help.append(protocol).append(field) += '.';
    families_.push_back(
        {"node_netstat_" + key_, std::move(help), MetricType::Untyped, {{{}, *value}}});
    return {};
  }
  Families take() { return std::move(families_); }

 private:
  Source source_;
  const Filter& filter_;
  std::string key_;
  std::set<std::string> names_;
  Families families_;
};

// One protocol: a line of names, which is `index`, and one of numbers.
Status add_pair(const Source& source, std::size_t index, std::string_view names,
                std::string_view numbers, Kept& out, Complaints& complaints) {
  const std::string_view line = names;
  std::string_view protocol = next_field(names);
  protocol.remove_suffix(1);
  (void)next_field(numbers);
  if (split_fields(names).size() != split_fields(numbers).size()) {
    return refuse_line(source, index, line, "and the next have not the same number of fields");
  }
  for (std::string_view name = next_field(names); !name.empty(); name = next_field(names)) {
    const auto added = out.add(protocol, name, next_field(numbers), index, line);
    if (!added) leave_out(added.error(), complaints);
  }
  return {};
}
}  // namespace

Result<Families> parse_netstat(std::string_view path, std::string_view text, const Filter& fields,
                               Complaints& complaints) {
  const Source source{"netstat", path};
  const auto lines = split_lines(source, text, complaints);
  if (!lines) return tl::unexpected(lines.error());
  Kept out(source, fields);
  const auto protocol = [](std::string_view line) { return next_field(line); };
  std::size_t next = 0;  // a line that stands alone does not shift the pairs behind it
  const auto read = [&](std::size_t i, std::string_view line) -> Status {
    if (i < next) return {};
    if (i + 1 == lines->size()) return refuse_line(source, i, line, "has no line of numbers");
    if (!protocol(line).ends_with(':') || protocol((*lines)[i + 1]) != protocol(line)) {
      return refuse_line(source, i, line, "and the next do not begin with one protocol");
    }
    next = i + 2;
    return add_pair(source, i, line, (*lines)[i + 1], out, complaints);
  };
  if (const auto all = read_each(*lines, 0, complaints, read); !all) {
    return tl::unexpected(all.error());
  }
  return out.take();
}

Result<Families> parse_snmp6(std::string_view snmp6_text, const Filter& fields,
                             Complaints& complaints) {
  const Source source{"netstat", kSnmp6};
  const auto lines = split_lines(source, snmp6_text, complaints);
  if (!lines) return tl::unexpected(lines.error());
  Kept out(source, fields);
  const auto read = [&](std::size_t i, std::string_view line) -> Status {
    std::string_view rest = line;
    const std::string_view name = next_field(rest);
    const std::string_view number = next_field(rest);
    if (!parse_number(number)) {
      return refuse_line(source, i, line, "is not made of names and numbers");
    }
    const std::size_t six = name.find('6');
    if (six == std::string_view::npos) return {};
    return out.add(name.substr(0, six + 1), name.substr(six + 1), number, i, line);
  };
  if (const auto all = read_each(*lines, 0, complaints, read); !all) {
    return tl::unexpected(all.error());
  }
  return out.take();
}

Result<Families> collect_netstat(const HostFs& fs, const Filter& fields, Complaints& complaints) {
  Families all;
  for (const std::string_view path :
       {std::string_view("/proc/net/netstat"), std::string_view("/proc/net/snmp"), kSnmp6}) {
    const auto text = fs.read(path);
    if (!text && text.error().code == Code::NotFound && path != kSnmp6) {
      return tl::unexpected(text.error());
    }
    add_part(text.and_then([&](const std::string& content) {
      return path == kSnmp6 ? parse_snmp6(content, fields, complaints)
                            : parse_netstat(path, content, fields, complaints);
    }),
             all, complaints);
  }
  return all;
}

}  // namespace muster::collector
