#include "configuration/mustache_render.h"

#include <gtest/gtest.h>

#include "configuration/copy_files.h"

namespace muster::configuration {
namespace {

std::string made_of(const std::string& text, bool allow_empty = false) {
  const auto value = [](const std::string& name) -> Blob {
    if (name == "none") return nullptr;
    return std::make_shared<const std::string>(
        name == "large" ? std::string(kSmallFileBytesMax, 'x') : "<&{{key " + name + "}}");
  };
  const auto copies = [](const std::string& name) -> std::vector<ServiceCopy> {
    if (name == "none") return {};
    return {{{"fd00::1", 81}, "n2", "canary", 1, 9}, {{"10.0.0.1", 80}, "n1", "web", 10, 8}};
  };
  const auto made = render_template(text, {value, value, copies, {{"zone", "a"}}, allow_empty});
  return made ? *made : "! " + made.error().text;
}

TEST(Rendering, ValuesStayText) {
  EXPECT_EQ(made_of("{{key a}} {{ secret b }} {{node zone}}\r\n"), "<&{{key a}} <&{{key b}} a\r\n");
  EXPECT_EQ(made_of("{{=<% %>=}}{{ .Values }}<%node zone%>"), "{{ .Values }}a");
}

TEST(Rendering, CopiesComeSorted) {
  EXPECT_EQ(made_of("{{#service web}}{{#first}}({{/first}}{{address}}:{{port}} {{ip}} {{node}} "
                    "{{workload}} {{weight}} {{instance}}{{^last}}, {{/last}}{{/service web}}"),
            "(10.0.0.1:80 10.0.0.1 n1 web 10 8, [fd00::1]:81 fd00::1 n2 canary 1 9");
  EXPECT_EQ(made_of("a\n{{#service web}}\n {{port}}\n{{/service web}}\nb\n"), "a\n 80\n 81\nb\n");
}

TEST(Rendering, ALineWithATagThatPrintsNothingGoes) {
  EXPECT_EQ(made_of("{{=<% %>=}}\n#!/bin/sh\n"), "#!/bin/sh\n");
  EXPECT_EQ(made_of("\xef\xbb\xbf{{! why }}\r\n\t{{#key none}} \r\nb\r\n {{/key none}}\r\n \r\n"),
            "\xef\xbb\xbf \r\n");
  EXPECT_EQ(made_of("a {{! why }}\n{{node zone}}\n{{! last }}"), "a \na\n");
}

TEST(Rendering, GosTemplatesAreKnownAsThat) {
  for (const char* text : {"{{ key \"a\" }}", "{{key a | toUpper}}", "{{ .Values.x }}",
                           "{{- key a -}}", "{{ range service \"web\" }}"}) {
    EXPECT_NE(made_of(text).find("is of Go's templates"), std::string::npos) << text;
  }
}

TEST(Rendering, WhatIsMissingIsNotTakenForEmptyUnlessTheTemplateAsks) {
  EXPECT_EQ(made_of("{{key none}}"), "! there is no key none");
  EXPECT_EQ(made_of("{{^key none}}{{/key none}}{{key none}}"), "! there is no key none");
  EXPECT_EQ(made_of("{{secret none}}"), "! there is no secret none");
  EXPECT_EQ(made_of("{{node rack}}"), "! this node has no rack");
  EXPECT_EQ(made_of("{{#key none}}{{key none}}{{/key none}}{{^key none}}7{{/key none}}"), "7");
  const std::string fallback = "{{^service none}}down{{/service none}}";
  EXPECT_EQ(made_of(fallback), "! service none has no instance that is ready (allowEmpty)");
  EXPECT_EQ(made_of(fallback, true), "down");
}

TEST(Rendering, NestingAndSizeHaveTheirLimits) {
  const auto times = [](int count, const std::string& text) {
    std::string all;
    for (int i = 0; i < count; ++i) all += text;
    return all;
  };
  EXPECT_EQ(made_of(times(16, "{{#key a}}") + "x" + times(16, "{{/key a}}")), "x");
  EXPECT_EQ(made_of(times(17, "{{#key a}}")), "! line 1: sections are nested beyond 16 levels");
  EXPECT_EQ(made_of(times(8, "{{key large}}")).size(), kRenderedBytesMax);
  EXPECT_EQ(made_of(times(50, "{{#key large}}y{{/key large}}")), times(50, "y"));
  EXPECT_EQ(made_of(times(10'001, "{{!}}")), "! line 1: it has more than 10,000 tags");
  EXPECT_EQ(made_of(times(10'000, "{{key large}}")), "! it would have more than 4 MiB");
}

TEST(Rendering, TheTemplatesOfOneCopyHaveALimitTogether) {
  ConfigCache stock;
  const Pin pin{FileSource::Template, "a/b", 1, "digest"};
  stock.supplies.put(supply_name(pin),
                     {1, std::make_shared<const std::string>(kSmallFileBytesMax, '\n')});
  std::map<std::string, FileSpec> files;
  for (int i = 10; i < 74; ++i) files[std::to_string(i)] = {pin.source, pin.name};
  const std::vector<Composed> made = compose(files, {pin}, stock, {}, render_template);
  EXPECT_TRUE(made[15].bytes);
  EXPECT_EQ(made[16].bytes.error().code, Code::Exhausted);
}

}  // namespace
}  // namespace muster::configuration
