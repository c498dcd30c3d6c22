#include "agent/runtime/workloads/asio_images.h"

#include <algorithm>
#include <utility>

#include "agent/runtime/host/spdlog_journal.h"
#include "base/percent.h"
#include "workloads/podman/registry_login.h"
#include "workloads/process/posix_machine.h"

namespace muster::agent {
namespace {

constexpr Duration kPullMax = std::chrono::hours(2);
// A prefetched image is inspected again after this time: it may have been removed, or the cause of
// a failed pull may have been fixed.
constexpr Duration kImageInspectInterval = std::chrono::minutes(5);

std::string path_of(const std::string& image) {
  return "/images/" + url_component(image) + "/json";
}

Result<workloads::Image> image_in(const PodmanAnswer& found) {
  if (found.good()) return workloads::read_image(found.body);
  return fail(found.status == 0 ? Code::Internal : Code::NotFound, found.error);
}

std::string other_build_text(const std::string& id) {
  constexpr std::size_t kShortIdLength = 12;
  return "its revision runs the build " + id.substr(0, kShortIdLength) +
         ", which this node neither has nor can pull: copy that here, or let `muster restart` "
         "choose the build again";
}

}  // namespace

void AsioImages::need(const std::string& image, const std::string& secret,
                      const DownloadSecrets& secrets, const ImageBuilds& builds, Found then) {
  const auto pinned = std::ranges::find(builds, workloads::machine(), &ImageBuild::machine);
  Wanted wanted{image};
  std::vector<std::string> references{image};
  if (pinned == builds.end()) {
    wanted.is_latest =
        workloads::names_latest(image) && std::ranges::contains(builds, kOneBuildMark);
  } else if (wanted.id = pinned->id; !pinned->digest.empty()) {
    references.push_back(std::string(workloads::repository_of(image)) + "@" + pinned->digest);
  } else if (!wanted.id.empty()) {
    references.clear();
  }
  search(wanted, std::move(references), secret, secrets, std::move(then));
}

void AsioImages::inspect(const std::string& name, Found then) {
  podman_.ask({.path = path_of(name)},
              [then = std::move(then)](const PodmanAnswer& found) { then(image_in(found)); });
}

void AsioImages::search(const Wanted& wanted, std::vector<std::string> references,
                        const std::string& secret, const DownloadSecrets& secrets, Found then) {
  const auto [at, is_new] =
      searches_.try_emplace(wanted, Search{std::move(references), std::string()});
  if (!secret.empty()) at->second.login = workloads::registry_login(wanted.image, secret, secrets);
  at->second.waiting.push_back(std::move(then));
  if (is_new) look(wanted);
}

void AsioImages::look(const Wanted& wanted) {
  const std::string path = path_of(wanted.id.empty() ? wanted.image : wanted.id);
  podman_.ask({.path = path}, [this, wanted](const PodmanAnswer& found) {
    const Search& search = searches_.at(wanted);
    const Result<workloads::Image> image = image_in(found);
    const bool may_be_outdated = image && wanted.is_latest && !image->digest.empty();
    if ((found.status == 404 || may_be_outdated) && !search.references.empty()) return pull(wanted);
    if (found.status == 404 && !search.pulled)
      return answer(wanted, tl::unexpected(search.pulled.error()));
    if (found.status == 404 && !wanted.id.empty())
      return answer(wanted, fail(Code::NotFound, other_build_text(wanted.id)));
    const std::string machine = workloads::machine();
    if (!image || workloads::runs_on(image->architecture, machine)) return answer(wanted, image);
    answer(wanted, fail(Code::InvalidArgument, "it is for " + image->architecture +
                                                   " CPUs, and this node's is " + machine));
  });
}

void AsioImages::pull(const Wanted& wanted) {
  Search& search = searches_.at(wanted);
  const std::string reference = std::move(search.references.back());
  search.references.pop_back();
  if (!search.login) {
    search.pulled = tl::unexpected(search.login.error());
    return look(wanted);
  }
  PodmanQuestion question{"POST", "/images/pull?quiet=true&reference=" + url_component(reference)};
  question.timeout = kPullMax;
  question.registry_login = *search.login;
  say(Level::Info, "pulls image " + reference);
  pulls_(wanted.image);
  podman_.ask(std::move(question), [this, wanted](const PodmanAnswer& pulled) {
    if (pulled.status == 0) return answer(wanted, fail(Code::Internal, pulled.error));
    Status got = pulled.good() ? workloads::read_pull(pulled.body)
                               : tl::unexpected(workloads::pull_error(pulled.error));
    if (!got) got.error().text = "it cannot be pulled: " + got.error().text;
    searches_.at(wanted).pulled = std::move(got);
    look(wanted);
  });
}

void AsioImages::answer(const Wanted& wanted, const Result<workloads::Image>& image) {
  const auto search = searches_.extract(wanted);
  if (on_outcome_) on_outcome_(wanted.image, image.has_value());
  Result<workloads::Image> named = image;
  if (!named && named.error().code != Code::Internal)
    named.error().text = "image " + wanted.image + ": " + named.error().text;
  for (const Found& then : search.mapped().waiting) then(named);
}

void AsioImages::prefetch(const std::vector<std::string>& images, std::vector<Prefetch> wanted,
                          Instant now) {
  for (const std::string& image : images) wanted.push_back({.image = image});
  std::map<std::string, Instant> inspected_at;
  for (const Prefetch& one : wanted) {
    if (one.image.empty()) continue;
    std::string key = one.image;
    for (const ImageBuild& build : one.image_builds) key.append(" ").append(build.id);
    const auto before = inspected_at_.find(key);
    const bool due = before == inspected_at_.end() || now - before->second >= kImageInspectInterval;
    inspected_at[key] = due ? now : before->second;
    if (!due) continue;
    need_build(one.image, one.image_pull_secret, one.image_builds, [](const auto& got) {
      if (!got) say(Level::Warning, "prefetch failed: " + got.error().text);
    });
  }
  inspected_at_ = std::move(inspected_at);
}

}  // namespace muster::agent
