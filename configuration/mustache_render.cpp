#include "configuration/mustache_render.h"

#include <algorithm>
#include <optional>

#include <kainjow/mustache.hpp>

#include "base/hosts.h"
#include "configuration/template_scan.h"

namespace muster::configuration {
namespace {

namespace library = kainjow::mustache;
using library::data;

Error too_large() { return {Code::Exhausted, "it would have more than 4 MiB"}; }

// Resolves the tags of a template. The library's own context needs a map for each instance, and
// building those maps takes longer than all the rest of the rendering.
class RenderContext : public library::basic_context<std::string> {
 public:
  RenderContext(const Sources& sources, const Scan& scan) : sources_(sources), scan_(scan) {}

  // Returns false if repeating the service sections for all instances would be too much work.
  bool fetch_services() {
    std::size_t work = 0;
    for (const std::string& name : scan_.names.services) {
      ListedService& listed = services_[name];
      listed.instances = sources_.service(name);
      std::sort(listed.instances.begin(), listed.instances.end());
      listed.list = data(library::list(listed.instances.size(), data(true)));
      const auto each = scan_.repeated.find(name);
      if (each != scan_.repeated.end()) work += each->second * listed.instances.size();
    }
    return work <= 4 * kRenderedBytesMax;
  }

  void push(const data* one) override {
    ++depth_;
    if (current_service_ != nullptr || last_service_ == nullptr || last_service_->instances.empty())
      return;
    const library::list& items = last_service_->list.list_value();
    if (std::less<>()(one, items.data()) || std::less<>()(&items.back(), one)) return;
    current_service_ = last_service_;
    position_ = static_cast<std::size_t>(one - items.data());
    service_depth_ = depth_;
  }
  void pop() override {
    if (depth_-- == service_depth_) current_service_ = nullptr;
  }

  const data* get(const std::string& name) const override {
    if (error) return nullptr;
    const Piece& piece = scan_.pieces[std::stoul(name)];
    piece_ = &piece;
    if (piece.keyword.empty()) return text(piece.argument);
    if (piece.argument.empty()) return instance_field(piece.keyword);
    const std::string which(piece.argument);
    if (piece.keyword == "service") return service(which);
    if (piece.keyword == "port") return named_port(which);
    const bool is_local = piece.keyword == "node" || piece.keyword == "env";
    const auto& local = piece.keyword == "node" ? sources_.node : sources_.variables;
    const auto found = local.find(which);
    const Blob stored = piece.keyword == "key"      ? sources_.key(which)
                        : piece.keyword == "secret" ? sources_.secret(which)
                                                    : nullptr;
    const std::string* value = is_local && found != local.end() ? &found->second : stored.get();
    if (piece.section) return value != nullptr ? &true_value_ : nullptr;
    if (value != nullptr) return text(*value);
    return missing((piece.keyword == "node"  ? "this node has no "
                    : piece.keyword == "env" ? "this instance has no "
                                             : "there is no " + std::string(piece.keyword) + " ") +
                   which);
  }
  const data* get_partial(const std::string& /*name*/) const override { return nullptr; }

  mutable std::optional<Error> error;

 private:
  struct ListedService {
    std::vector<ServiceInstance> instances;
    data list;
  };

  // The result is valid until the next call. The library does not need it for longer.
  const data* text(std::string_view value) const {
    Result<std::string> escaped =
        piece_->escape.empty() ? std::string(value) : escaped_for(piece_->escape, value);
    if (!escaped) {
      error = {escaped.error().code, std::string(piece_->keyword) + " " +
                                         std::string(piece_->argument) + " " +
                                         escaped.error().text};
      return nullptr;
    }
    spent_ += escaped->size();
    if (spent_ > kRenderedBytesMax) error = too_large();
    return &text_.emplace(std::move(*escaped));
  }

  const data* missing(std::string what) const {
    error = {Code::NotFound, std::move(what)};
    return nullptr;
  }

  const data* named_port(const std::string& name) const {
    CHECK(current_service_ != nullptr);  // guaranteed by scan_template()
    const ServiceInstance& endpoint = current_service_->instances[position_];
    if (const NamedPort* found = find_port(endpoint.ports, name))
      return text(std::to_string(found->port));
    return missing("an instance of " + endpoint.workload + " has no port named " + name);
  }

  const data* service(const std::string& name) const {
    const ListedService& listed = services_.at(name);
    if (listed.instances.empty() && !sources_.allow_empty) {
      error = {Code::Unavailable,
               "service " + name + " has no instance that is ready (allowEmpty)"};
    }
    if (current_service_ == nullptr) last_service_ = &listed;
    return &listed.list;
  }

  const data* instance_field(std::string_view keyword) const {
    CHECK(current_service_ != nullptr);  // guaranteed by scan_template()
    const ServiceInstance& endpoint = current_service_->instances[position_];
    const std::string& host = endpoint.address.host;
    if (keyword == "address") return text(is_ipv6(host) ? "[" + host + "]" : host);
    if (keyword == "port") return text(std::to_string(endpoint.address.port));
    if (keyword == "ip") return text(host);
    if (keyword == "node") return text(endpoint.node);
    if (keyword == "workload") return text(endpoint.workload);
    if (keyword == "weight") return text(std::to_string(endpoint.weight));
    if (keyword == "instance") return text(std::to_string(endpoint.instance));
    if (keyword == "index") {
      return endpoint.index ? text(std::to_string(*endpoint.index))
                            : missing("an instance of " + endpoint.workload + " has no index");
    }
    return position_ == (keyword == "first" ? 0 : current_service_->instances.size() - 1)
               ? &true_value_
               : nullptr;
  }

  const Sources& sources_;
  const Scan& scan_;
  std::map<std::string, ListedService> services_;
  mutable const ListedService* last_service_ =
      nullptr;  // the last service looked up outside a service section
  const ListedService* current_service_ = nullptr;
  std::size_t position_ = 0;
  std::size_t depth_ = 0;
  std::size_t service_depth_ = 0;
  mutable std::optional<data> text_;
  mutable const Piece* piece_ = nullptr;  // the piece being rendered
  mutable std::size_t spent_ = 0;
  const data true_value_{true};
};

}  // namespace

Result<std::string> render_template(std::string_view text, const Sources& sources) {
  const Scan scan = scan_template(text);
  if (!scan.names.flaw.empty()) return fail(Code::InvalidArgument, "line " + scan.names.flaw);
  RenderContext names(sources, scan);
  if (!names.fetch_services()) return tl::unexpected(too_large());
  // The library drops a template that has only sections and white space. The dot prevents that, and
  // is removed afterwards.
  library::mustache parsed{scan.outline + "."};
  if (!parsed.is_valid()) return fail(Code::Internal, parsed.error_message());
  parsed.set_custom_escape([](const std::string& same) { return same; });
  std::string rendered = parsed.render(names);
  rendered.pop_back();
  if (names.error) return tl::unexpected(*names.error);
  return rendered;
}

}  // namespace muster::configuration
