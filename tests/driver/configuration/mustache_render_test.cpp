#include "configuration/mustache_render.h"

#include <gtest/gtest.h>

#include "configuration/composed_files.h"

namespace muster::configuration {
namespace {

std::string rendered_text(const std::string& text, bool allow_empty = false) {
  const auto value = [](const std::string& name) -> Blob {
    if (name == "none") return nullptr;
    return std::make_shared<const std::string>(
        name == "large" ? std::string(kSmallFileBytesMax, 'x') : "<&{{key " + name + "}}");
  };
  const auto instances = [](const std::string& name) -> std::vector<ServiceInstance> {
    if (name == "none") return {};
    return {{{"fd00::1", 81}, "n2", "canary", 1, 9}, {{"10.0.0.1", 80}, "n1", "web", 10, 8}};
  };
  const auto result =
      render_template(text, {value, value, instances, {{"zone", "a"}}, allow_empty});
  return result ? *result : "! " + result.error().text;
}

TEST(Rendering, ValuesAreNeitherEscapedNorExpanded) {
  EXPECT_EQ(rendered_text("{{key a}} {{ secret b }} {{node zone}}\r\n"),
            "<&{{key a}} <&{{key b}} a\r\n");
  EXPECT_EQ(rendered_text("{{=<% %>=}}{{ .Values }}<%node zone%>"), "{{ .Values }}a");
}

TEST(Rendering, InstancesAreSortedByAddress) {
  EXPECT_EQ(
      rendered_text("{{#service web}}{{#first}}({{/first}}{{address}}:{{port}} {{ip}} {{node}} "
                    "{{workload}} {{weight}} {{instance}}{{^last}}, {{/last}}{{/service web}}"),
      "(10.0.0.1:80 10.0.0.1 n1 web 10 8, [fd00::1]:81 fd00::1 n2 canary 1 9");
  EXPECT_EQ(rendered_text("a\n{{#service web}}\n {{port}}\n{{/service web}}\nb\n"),
            "a\n 80\n 81\nb\n");
}

TEST(Rendering, ALineWithOnlyANonPrintingTagIsRemoved) {
  EXPECT_EQ(rendered_text("{{=<% %>=}}\n#!/bin/sh\n"), "#!/bin/sh\n");
  EXPECT_EQ(
      rendered_text("\xef\xbb\xbf{{! why }}\r\n\t{{#key none}} \r\nb\r\n {{/key none}}\r\n \r\n"),
      "\xef\xbb\xbf \r\n");
  EXPECT_EQ(rendered_text("a {{! why }}\n{{node zone}}\n{{! last }}"), "a \na\n");
}

TEST(Rendering, GoTemplateSyntaxIsRecognizedInErrors) {
  for (const char* text : {"{{ key \"a\" }}", "{{key a | toUpper}}", "{{ .Values.x }}",
                           "{{- key a -}}", "{{ range service \"web\" }}"}) {
    EXPECT_NE(rendered_text(text).find("is of Go's templates"), std::string::npos) << text;
  }
}

TEST(Rendering, AMissingValueIsAnErrorUnlessASectionTestsForIt) {
  EXPECT_EQ(rendered_text("{{key none}}"), "! there is no key none");
  EXPECT_EQ(rendered_text("{{^key none}}{{/key none}}{{key none}}"), "! there is no key none");
  EXPECT_EQ(rendered_text("{{secret none}}"), "! there is no secret none");
  EXPECT_EQ(rendered_text("{{node rack}}"), "! this node has no rack");
  EXPECT_EQ(rendered_text("{{#key none}}{{key none}}{{/key none}}{{^key none}}7{{/key none}}"),
            "7");
  const std::string fallback = "{{^service none}}down{{/service none}}";
  EXPECT_EQ(rendered_text(fallback), "! service none has no instance that is ready (allowEmpty)");
  EXPECT_EQ(rendered_text(fallback, true), "down");
}

TEST(Rendering, NestingAndSizeAreLimited) {
  const auto times = [](int count, const std::string& text) {
    std::string all;
    for (int i = 0; i < count; ++i) all += text;
    return all;
  };
  EXPECT_EQ(rendered_text(times(16, "{{#key a}}") + "x" + times(16, "{{/key a}}")), "x");
  EXPECT_EQ(rendered_text(times(17, "{{#key a}}")),
            "! line 1: sections are nested beyond 16 levels");
  EXPECT_EQ(rendered_text(times(8, "{{key large}}")).size(), kRenderedBytesMax);
  EXPECT_EQ(rendered_text(times(50, "{{#key large}}y{{/key large}}")), times(50, "y"));
  EXPECT_EQ(rendered_text(times(10'001, "{{!}}")), "! line 1: it has more than 10,000 tags");
  EXPECT_EQ(rendered_text(times(10'000, "{{key large}}")), "! it would have more than 4 MiB");
}

TEST(Rendering, TheTemplatesOfOneInstanceShareASizeLimit) {
  ConfigCache cache;
  const Pin pin{FileSource::Template, "a/b", 1, "digest"};
  cache.items.put(config_item_name(pin),
                  {1, std::make_shared<const std::string>(kSmallFileBytesMax, '\n')});
  std::map<std::string, FileSpec> files;
  for (int i = 10; i < 74; ++i) files[std::to_string(i)] = {pin.source, pin.name};
  const std::vector<ComposedFile> result = compose(files, {pin}, cache, {}, render_template);
  EXPECT_TRUE(result[15].bytes);
  EXPECT_EQ(result[16].bytes.error().code, Code::Exhausted);
}

}  // namespace
}  // namespace muster::configuration
