#include "base/model/config_set.h"

#include <algorithm>

#include "base/problem.h"

namespace muster {

Status check_file_name(std::string_view name) {
  const auto wrong = [&](const std::string& why) {
    return fail(Code::InvalidArgument, in_quotes(name) + " is no name of a file: " + why);
  };
  if (name.empty() || name.size() > kFileNameBytesMax || !one_line_text(name)) {
    return wrong("write one line of 1 to " + std::to_string(kFileNameBytesMax) + " bytes");
  }
  if (name.starts_with('/')) return wrong("it begins with /");
  const std::string parts = "/" + std::string(name) + "/";
  if (parts.find("/../") != parts.npos) return wrong("it has .. in it");
  if (parts.find("/./") != parts.npos || parts.find("//") != parts.npos) {
    return wrong("a part of it is empty or a dot");
  }
  return {};
}

const Pin* find_pin(const Pins& pins, FileSource source, std::string_view name) {
  const Pin least{source, std::string(name)};
  const auto found = std::lower_bound(pins.begin(), pins.end(), least);
  return found != pins.end() && found->source == source && found->name == name ? &*found : nullptr;
}

std::uint32_t SetVersion::mode_of(std::string_view file) const {
  const auto found = std::ranges::lower_bound(modes, file, {}, &FileMode::name);
  return found != modes.end() && found->name == file ? found->mode : 0;
}

std::uint64_t digest_of(const Pins& pins) {
  std::uint64_t digest = kFnvOffset;
  for (const Pin& pin : pins) {
    const std::uint64_t number = pin.source == FileSource::Secret ? pin.version : pin.mode;
    digest = fnv1a64(pin.name + "\n" + pin.sha256 + "\n" + std::to_string(number) + "\n", digest);
  }
  return digest | 1;
}

// A directory's name sorts before the names below it, so the more specific entry is applied last.
std::map<std::string, FileSpec> single_files(const std::map<std::string, FileSpec>& files,
                                             const Pins& pins) {
  std::map<std::string, FileSpec> all;
  const auto add = [&](const std::string& name, const FileSpec& file) {
    const std::string directory = file.directory();
    if (directory.empty()) return void(all[name] = file);
    bool has_files = false;
    for (auto pin = std::ranges::lower_bound(pins, Pin{file.source, directory});
         pin != pins.end() && pin->source == file.source && pin->name.starts_with(directory);
         ++pin) {
      if (pin->version == 0) continue;
      has_files = true;
      FileSpec& one = all[(name == "." ? "" : name + "/") + pin->name.substr(directory.size())];
      one = file;
      one.from = pin->name;
    }
    if (!has_files) all[name] = file;
  };
  if (const auto top = files.find("."); top != files.end()) add(top->first, top->second);
  for (const auto& [name, file] : files) {
    if (name != ".") add(name, file);
  }
  return all;
}

std::string_view to_text(Stage stage) {
  switch (stage) {
    case Stage::None: break;
    case Stage::Canary: return "canary";
    case Stage::Tenth: return "tenth";
    case Stage::All: return "all";
    case Stage::Done: return "done";
    case Stage::Reverted: return "reverted";
  }
  return "none";
}

}  // namespace muster
