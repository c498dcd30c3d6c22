#include <gtest/gtest.h>

#include "tests/unit/alerting/gotemplate/rendering.h"

namespace muster::alerting::gotemplate::example {
namespace {

TEST(GoParser, TrimMarkersAndCommentsLeaveNoText) {
  EXPECT_EQ(rendered("a \n{{- 1 -}}\t b {{-2}} {{/* }} */}}c {{- /* x */ -}} d"), "a1b -2 cd");
}

TEST(GoParser, ReadsEveryKindOfLiteral) {
  EXPECT_EQ(rendered("{{ print 0x1F 0o17 017 0b11 1_000 -4 'a' '\\n' }}"),
            "31 15 15 3 1000 -4 97 10");
  EXPECT_EQ(rendered("{{ print 1e3 .5 0x1p-2 1e6 1+2i true nil }}"),
            "1000 0.5 0.25 1e+06 (1+2i) true <nil>");
  EXPECT_EQ(rendered(R"({{ "\u00e9\x41\101\"}}" }}{{ `\n` }})"), "éAA\"}}\\n");
}

TEST(GoParser, AnErrorHasItsLineAndColumn) {
  EXPECT_EQ(fault_in("a\né {{ sprig 1 }}"), "t:2:6: the function \"sprig\" is not defined");
  EXPECT_EQ(fault_in("{{ if 1 }}\n"), "t:1:4: if has no {{ end }}");
  EXPECT_EQ(fault_in("{{ end }}"), "t:1:4: unexpected {{ end }}");
  EXPECT_EQ(fault_in("a {{ .Status"), "t:1:3: the action has no }}");
  EXPECT_EQ(fault_in("{{ \"a }}"), "t:1:4: the closing \" is missing");
  EXPECT_EQ(fault_in("{{ 08 }}"), "t:1:4: \"08\" is not a valid number");
  EXPECT_EQ(fault_in("{{ break }}"), "t:1:4: break is outside of a range");
  EXPECT_EQ(fault_in("{{ 1 | 2 }}"), "t:1:8: a function or a method must follow |");
  EXPECT_EQ(fault_in("{{ if $a := 1 }}{{ end }}{{ $a }}"),
            "t:1:29: the variable \"$a\" is not defined");
}

TEST(GoParser, RefusesATextThatExceedsALimit) {
  EXPECT_EQ(fault_in(std::string(kSourceBytesMax, 'a')), "");
  EXPECT_EQ(fault_in(std::string(kSourceBytesMax + 1, 'a')),
            "t:1:1: the text has more than 1048576 bytes");
  EXPECT_EQ(fault_in("{{" + repeated("(", 100'000)),
            "t:1:104: the text nests more than 100 levels deep");
  EXPECT_EQ(fault_in(repeated("{{if 1}}", 100'000)),
            "t:1:806: the text nests more than 100 levels deep");
  EXPECT_TRUE(fault_in(repeated("{{1}}", 70'000)).ends_with("more than 200000 tokens"));
  EXPECT_TRUE(fault_in(repeated("{{$a := 1}}", 1001)).ends_with("more than 1000 variables"));
}

TEST(GoParser, AChainOfElseIfDoesNotCountAsNesting) {
  EXPECT_EQ(rendered("{{ if 0 }}" + repeated("{{ else if 0 }}", 500) + "{{ else }}last{{ end }}"),
            "last");
}

}  // namespace
}  // namespace muster::alerting::gotemplate::example
