#include "alerting/node/rules_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "base/base64.h"

namespace muster::alerting {
namespace {

constexpr std::string_view kHead = "muster-rules-1";
// The year 2255, near the limit of 64-bit nanoseconds.
constexpr std::int64_t kMsMax = 9'000'000'000'000;
constexpr Duration kTimeMax = std::chrono::hours(24 * 365 * 10);

// Writer and Reader have the same call operators, so one function defines the fields of a line.
class Writer {
 public:
  template <class Number>
  void operator()(const Number& number) {
    std::array<char, 32> digits{};
    text.append(1, ' ').append(digits.data(),
                               std::to_chars(digits.begin(), digits.end(), number).ptr);
  }
  void operator()(const bool& flag) { (*this)(flag ? 1 : 0); }
  void operator()(const Duration& time) { (*this)(time.count()); }
  void operator()(const WallTime& at) { (*this)(at.time_since_epoch().count()); }
  void operator()(const std::string& any) { text.append(" :").append(base64(any)); }
  void operator()(const Labels& labels) {
    (*this)(labels.size());
    for (const auto& [name, value] : labels.to_map()) (*this)(name), (*this)(value);
  }
  std::string text{kHead};
};

class Reader {
 public:
  explicit Reader(std::string_view text) : rest_(text) {}
  std::string_view word() {
    const std::string_view first = rest_.substr(0, rest_.find_first_of(" \n"));
    rest_.remove_prefix(std::min(rest_.size(), first.size() + 1));
    good = good && !first.empty();
    return first;
  }
  template <class Number>
  void operator()(Number& number) {
    const std::string_view digits = word();
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number);
    good = good && error == std::errc() && end == digits.end();
  }
  void operator()(bool& flag) { flag = within(1) == 1; }
  void operator()(Duration& time) { time = Duration(within(kTimeMax.count())); }
  void operator()(WallTime& at) { at = WallTime(WallTime::duration(within(kMsMax))); }
  void operator()(std::string& any) {
    const std::string_view written = word();
    const auto bytes = written.starts_with(':') ? from_base64(written.substr(1)) : std::nullopt;
    good = good && bytes;
    any = bytes.value_or("");
  }
  void operator()(Labels& labels) {
    std::map<std::string, std::string> all;
    for (auto count = within(kMsMax); good && count > 0; --count) {
      std::string name;
      (*this)(name);
      (*this)(all[name]);
    }
    labels = Labels::of(all);
  }
  std::int64_t within(std::int64_t most) {
    std::int64_t number = 0;
    (*this)(number);
    good = good && number >= 0 && number <= most;
    return good ? number : 0;
  }
  bool good = true;

 private:
  std::string_view rest_;
};

template <class Visit, class... Each>
void each(Visit& visit, Each&... values) {
  (visit(values), ...);
}
template <class Visit, class Entry>
void progress_line(Visit& visit, Entry& one) {
  auto& [labels, holds, firing, held, cleared_for, unseen, starts_at, annotations, rendered_at] =
      one;
  each(visit, labels, holds, firing, held, cleared_for, unseen, starts_at, annotations,
       rendered_at);
}

void read_window(Reader& read, Window& window) {
  each(read, window.last_at, window.last);
  window.parts.resize(static_cast<std::size_t>(read.within(4 * Window::kParts)));
  for (Window::Part& part : window.parts) {
    part.begin_ms = read.within(kMsMax);
    each(read, part.middle_s, part.seconds, part.value);
    const auto fits = [](float time) { return time >= 0 && time <= seconds(kTimeMax); };
    read.good = read.good && fits(part.middle_s) && fits(part.seconds);
  }
}

}  // namespace

std::string write_rules_file(const std::string& rules, const EvaluatorState& state) {
  Writer write;
  each(write, state.at, rules);
  for (const auto& [rule, devices] : state.progress) {
    for (const auto& [device, progress] : devices) {
      write.text += "\nprogress";
      each(write, rule, device);
      progress_line(write, progress);
    }
  }
  for (const auto& [key, window] : state.windows) {
    write.text += "\nwindow";
    each(write, key, window.last_at, window.last);
    write(window.parts.size());
    for (const Window::Part& part : window.parts)
      each(write, part.begin_ms, part.middle_s, part.seconds, part.value);
  }
  return std::move(write.text) + "\nend\n";
}

Result<RulesFile> read_rules_file(std::string_view text) {
  RulesFile file;
  Reader read(text);
  read.good = read.word() == kHead;
  each(read, file.state.at, file.rules);
  while (read.good) {
    const std::string_view kind = read.word();
    if (kind == "end") return file;
    std::uint64_t key = 0;
    std::uint64_t device = 0;
    read(key);
    if (kind == "window") {
      read_window(read, file.state.windows[key]);
    } else {
      read.good = read.good && kind == "progress";
      read(device);
      progress_line(read, file.state.progress[key][device]);
    }
  }
  return fail(Code::DataLoss, "the file is malformed or truncated");
}

}  // namespace muster::alerting
