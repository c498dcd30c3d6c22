#include "workloads/spec/yaml_files.h"

#include <array>
#include <charconv>

#include "base/model/config_set.h"
#include "base/text.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::array kForeignVariable{ForeignKey{"valueFrom", "write value: {secret: NAME}"}};
constexpr std::array kForeignFile{
    ForeignKey{"configMap", "write config: SET/FILE"},
    ForeignKey{"source", "write config, template or secret"},
    ForeignKey{"data",
               "put it into a config set with `muster config put`, and write template: SET/FILE"},
    ForeignKey{"perms", "write mode"},
    ForeignKey{"defaultMode", "write mode"},
    ForeignKey{"change_mode", "write onFileChange beside files"}};

// A mode is always octal, with or without a leading zero, because nobody means decimal 644.
void read_mode(const YamlNode& from, std::uint32_t& out) {
  std::string written;
  if (!from.read(written)) return;
  const std::string_view digits =
      std::string_view(written).substr(written.starts_with("0o") ? 2 : 0);
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), out, 8);
  // Reject modes that are probably decimal, such as Kubernetes' 420 for 0644.
  const bool odd = (out & 0400) == 0 || ((out & 0022) != 0 && !written.starts_with('0'));
  if (error == std::errc{} && end == digits.end() && out <= 0777 && !odd) return;
  from.wrong("expected an octal mode from \"0400\" to \"0777\", found " + in_quotes(written));
}

void read_file_spec(const YamlNode& from, FileSpec& out) {
  constexpr std::string_view kHow =
      "write one of {config: SET/FILE}, {template: SET/FILE} and {secret: NAME}";
  if (!from.is_mapping()) return from.wrong(kHow);
  from.foreign(kForeignFile);
  int sources = 0;
  for (const FileSource source : {FileSource::Config, FileSource::Template, FileSource::Secret}) {
    const YamlNode at = from.key(to_text(source));
    if (!at.present()) continue;
    ++sources;
    out.source = source;
    at.read(out.from);
  }
  if (sources != 1) from.wrong(kHow);
  read_mode(from.key("mode"), out.mode);
  from.key("allowEmpty").read(out.allow_empty);
}

}  // namespace

void read_env(const YamlNode& from, std::map<std::string, std::string>& out,
              std::map<std::string, std::string>& secrets,
              std::map<std::string, std::string>* templates) {
  const auto count = [&] {
    return out.size() + secrets.size() + (templates != nullptr ? templates->size() : 0);
  };
  const auto read_value = [&](const std::string& name, const YamlNode& value) {
    if (!value.is_mapping()) return void(value.read(out[name]));
    if (templates != nullptr && value.has("template"))
      return void(value.key("template").read((*templates)[name]));
    const YamlNode secret = value.key("secret");
    if (secret.require("a variable is text, or {secret: NAME}")) secret.read(secrets[name]);
  };
  if (!from.is_list()) {
    for (const auto& [name, value] : from.entries(kEnvMax)) read_value(name, value);
    return;
  }
  for (const YamlNode& item : from.items(kEnvMax, "a mapping of names to text")) {
    std::string name;
    const std::size_t before = count();
    if (!item.is_text()) {
      item.foreign(kForeignVariable);
      if (!item.key("name").read(name)) item.wrong("has no name: write {name: A, value: b}");
      read_value(name, item.key("value"));
    } else if (std::string both; item.read(both) && both.find('=') == both.npos) {
      item.wrong(in_quotes(both) + " has no value: write NAME=VALUE");
      continue;
    } else {
      name = both.substr(0, both.find('='));
      out[name] = both.substr(name.size() + 1);
    }
    if (count() == before) item.wrong(in_quotes(name) + " is there twice");
  }
}

void read_secret_name(const YamlNode& from, std::string& out) {
  if (!from.present()) return;
  if (!from.is_mapping()) return from.wrong("write {secret: NAME}");
  const YamlNode secret = from.key("secret");
  if (secret.require("write {secret: NAME}") && secret.read(out) && out.empty())
    secret.wrong("is empty");
}

void read_signal(const YamlNode& from, std::string& out) {
  if (!from.read(out)) return;
  out = upper_case(out);
  if (!out.starts_with("SIG")) out.insert(0, "SIG");
}

void read_files(const YamlNode& from, std::map<std::string, FileSpec>& out) {
  for (const auto& [name, file] : from.entries(kFilesMax)) read_file_spec(file, out[name]);
}

void read_reaction(const YamlNode& from, OnFileChange& out) {
  if (from.is_mapping()) {
    out.reaction = Reaction::Signal;
    const YamlNode signal = from.key("signal");
    if (signal.require("write one such as SIGHUP")) read_signal(signal, out.signal);
    return;
  }
  std::string written;
  if (!from.read(written)) return;
  const std::string word = lower_case(written);
  if (word == "none" || word == "noop") {
    out.reaction = Reaction::None;
  } else if (word != "restart") {
    from.wrong("expected restart, none or {signal: SIGHUP}, found " + in_quotes(written));
  }
}

}  // namespace muster::workloads
