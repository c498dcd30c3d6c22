// Families as a test wants to compare them.
#pragma once

#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/sample.h"
#include "collector/exposition/exposition.h"
#include "tests/unit/collector/complaints.h"

namespace muster::collector {

// One line a sample, as it is scraped, without HELP and TYPE; the error's text for an error.
inline std::string samples_text(const Result<Families>& families) {
  if (!families) return families.error().text;
  std::istringstream text(exposition_text(*families));
  std::string out;
  for (std::string line; std::getline(text, line);) {
    if (!line.starts_with('#')) (out += line) += '\n';
  }
  return out;
}

// That something is refused by the collector's name and with the reason: all of it, or one entry,
// of which the last call then complained.
template <class T>
void expect_refusal(const Result<T>& result, const std::string& collector, const std::string& why) {
  if (!result) {
    EXPECT_EQ(result.error().code, Code::DataLoss);
  }
  const std::string failure = result ? "" : result.error().text;
  const std::string said = failure.find(why) != std::string::npos ? failure : complained();
  EXPECT_EQ(said.find("collector " + collector + ": "), 0U) << said;
  EXPECT_NE(said.find(why), std::string::npos) << said;
}

}  // namespace muster::collector
