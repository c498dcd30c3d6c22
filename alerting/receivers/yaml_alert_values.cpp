#include "alerting/receivers/yaml_alert_values.h"

#include <algorithm>

#include "alerting/gotemplate/re2_environment.h"
#include "alerting/receivers/re2_message_texts.h"
#include "alerting/receivers/urls.h"
#include "alerting/receivers/wording.h"
#include "base/problem.h"
#include "base/quantity.h"

namespace muster::alerting {
namespace {

// Guesses whether a text that is not valid Mustache was meant as a Go template. This decides which
// template language the error message refers to.
bool looks_like_go_template(std::string_view text) {
  bool has_go = false;
  for (std::size_t at = text.find("{{"); at != text.npos; at = text.find("{{", at + 2)) {
    const std::string_view rest = text.substr(at + 2);
    const std::string tag =
        trimmed_text(rest.substr(0, std::min(rest.find("}}"), rest.find("{{"))));
    if (tag.starts_with('#') || tag.starts_with('^')) return false;
    if (tag.find_first_of("!&>={") == 0) continue;
    has_go = has_go || tag.find_first_of(".$-\"`(") == 0 || tag.starts_with("/*") ||
             tag.find(' ') != tag.npos;
  }
  return has_go;
}

}  // namespace

void require_secret(const YamlNode& from, const std::string& key, bool has) {
  if (!has) from.key(key).as_absent().require("write it, or " + key + "_file");
}

void require_value(const YamlNode& from, std::string_view key, std::string_view how) {
  const YamlNode node = from.key(key);
  (node.is_blank() ? node.as_absent() : node).require(how);
}

bool read_between(const YamlNode& from, Duration& out, Duration least, Duration most) {
  Duration value{0};
  // Alertmanager accepts 0 without a unit.
  if (from.json() != "0" && !from.read_duration(value)) return false;
  if (value < least || value > most) {
    from.wrong(duration_text(value) + " is not between " + duration_text(least) + " and " +
               duration_text(most));
    return false;
  }
  out = value;
  return true;
}

void read_details(const YamlNode& from, AlertValues& values, Integration& out) {
  for (const auto& [name, node] : from.entries(kListItemsMax)) values.text(node, out.details[name]);
}

void read_list(const YamlNode& from, const char* key, std::initializer_list<const char*> keys,
               AlertValues& values, Integration& out,
               const std::function<void(const YamlNode&, Texts&)>& more) {
  for (const YamlNode& item : from.key(key).items(kListItemsMax, "a list")) {
    Texts& texts = out.lists[key].emplace_back();
    values.texts(item, keys, texts);
    if (more) more(item, texts);
  }
}

void read_key(const YamlNode& from, const std::string& key, AlertValues& values, Secret& out) {
  if (values.secret(from, key, out)) values.secret_template(from.key(key), out);
  require_secret(from, key, out.given());
}

void AlertValues::read_attachment(const YamlNode& templates, const YamlNode& attachment) {
  constexpr std::size_t kFilesMax = 256;
  std::string pattern;
  for (const YamlNode& item : templates.items(kFilesMax, "a list of paths")) {
    if (!item.is_blank() && item.read(pattern) && !attachment.present())
      item.wrong(
          "the masters do not read template files: send the configuration with `muster alerts "
          "apply`");
  }
  if (const YamlNode directory = attachment.key("directory");
      directory.read(directory_) && !directory_.starts_with('/'))
    directory.wrong("expected an absolute path");
  const auto files = attachment.key("template_files").entries(kFilesMax);
  if (files.empty()) return;
  const auto parsed = std::make_shared<gotemplate::Templates>();
  for (const auto& [name, node] : files) {
    std::string source;
    if (!node.read(source)) continue;
    const Status added = parsed->add(name.substr(name.rfind('/') + 1), source);  // npos + 1 is 0
    if (!added) templates.wrong(added.error().text);
    redefined_.add_file(source);
    templates_.digest = fnv1a64(source, templates_.digest + 1);
  }
  templates_.parsed = parsed;
}

void AlertValues::add_template_files(std::span<const DefaultText> defaults, Integration& to) const {
  to.templates = templates_;
  redefined_.apply(defaults, to);
}

void AlertValues::warn(const YamlNode& at, std::string_view what) {
  if (reading_.wants_advice) config_.advice.push_back(at.remark(what));
}

YamlNode AlertValues::given(const YamlNode& from, std::string_view key) {
  const YamlNode node = from.key(key);
  return node.is_blank() ? node.as_absent() : node;
}

bool AlertValues::path(const YamlNode& from, std::string& out) {
  if (!from.read(out)) return false;
  if (!out.starts_with('/') && !directory_.empty()) {
    out = directory_ + "/" + out;
    warn(from, "the masters read this file as " + out);
  }
  if (!out.starts_with('/') || !one_line_text(out))
    from.wrong("expected an absolute path, on the masters");
  return true;
}

bool AlertValues::secret_value(const YamlNode& from, Secret& out) {
  if (from.is_mapping() && from.key("secret").is_text()) {
    from.key("secret").read(out.name);
    if (!valid_name(out.name))
      from.key("secret").wrong("expected the name of a secret, as in `muster secret list`");
    return true;
  }
  from.conceal();
  if (!from.read(out.text)) return from.present();
  if (out.text.ends_with('\n')) {  // a YAML block scalar ends with a newline
    out.text = trimmed_text(out.text);
  }
  if (out.text == YamlNode::kConcealed)
    from.wrong("this is the placeholder for a hidden secret: write the secret itself");
  if (!one_line_text(out.text)) from.wrong("expected one line of text");
  return true;
}

bool AlertValues::secret(const YamlNode& from, const std::string& key, Secret& out) {
  const YamlNode value = given(from, key);
  const YamlNode file = given(from, key + "_file");
  if (value.present() && file.present()) file.wrong("write either this or " + key);
  if (!value.present() && !file.present()) return false;
  out = {};
  path(file, out.file);
  secret_value(value, out);
  return true;
}

void AlertValues::check_url(const YamlNode& at, std::string& url) {
  for (std::size_t blank = url.find(' '); blank != url.npos; blank = url.find(' ', blank)) {
    url.replace(blank, 1, "%20");
  }
  if (!is_http_url(url)) return at.wrong("expected a URL that begins with http:// or https://");
  if (const std::string why = url_problem(url); !why.empty()) at.wrong(why);
}

bool AlertValues::url(const YamlNode& from, const std::string& key, Secret& out) {
  if (!secret(from, key, out)) return false;
  if (!out.text.empty()) check_url(from.key(key), out.text);
  return true;
}

Status AlertValues::examine(const std::string& text, Format format) const {
  if (!reading_.wants_advice) return {};
  const gotemplate::Templates files =
      templates_.parsed ? *templates_.parsed : gotemplate::Templates();
  return files.check("text", text, gotemplate::environment_at({}), format);
}

bool AlertValues::text(const YamlNode& from, std::string& out, Format format) {
  if ((from.is_blank() && !from.is_text()) || !from.read(out)) return false;
  const Status mustache = check_template(out);
  if (mustache) return true;
  const bool has_tags = out.find("{{") != std::string::npos;
  if (has_tags && !looks_like_go_template(out)) {
    from.wrong(mustache.error().text);
  } else if (const Status good = examine(out, format); !good) {
    warn(from, "this template fails, and the default is then used: " + good.error().text);
  }
  return true;
}

void AlertValues::texts(const YamlNode& from, std::initializer_list<const char*> keys, Texts& out,
                        Format format) {
  for (const char* key : keys) {
    if (std::string one; text(from.key(key), one, format)) out[key] = std::move(one);
  }
}

void AlertValues::flag(const YamlNode& from, const char* key, Texts& out) {
  if (bool on = false; given(from, key).read(on) && on) out[key] = "true";
}

bool AlertValues::secret_template(const YamlNode& at, const Secret& secret) {
  if (!is_go_template(secret.text)) return false;
  if (!examine(secret.text, Format::Text))
    warn(at, "this template fails, and is then used as it is written");
  return true;
}

}  // namespace muster::alerting
