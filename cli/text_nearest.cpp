#include "cli/text_nearest.h"

#include <algorithm>

namespace muster::agent {

std::size_t distance(std::string_view a, std::string_view b) {
  // The last three rows of the table: [2] is the current row, [1] and [0] precede it.
  std::vector<std::vector<std::size_t>> rows(3, std::vector<std::size_t>(b.size() + 1));
  for (std::size_t j = 0; j <= b.size(); ++j) rows[2][j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::rotate(rows.begin(), rows.begin() + 1, rows.end());
    rows[2][0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = a[i - 1] == b[j - 1] ? 0 : 1;
      rows[2][j] = std::min({rows[1][j] + 1, rows[2][j - 1] + 1, rows[1][j - 1] + change});
      const bool exchanged = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (exchanged) rows[2][j] = std::min(rows[2][j], rows[0][j - 2] + 1);
    }
  }
  return rows[2][b.size()];
}

std::string nearest(std::string_view typed, const std::vector<std::string>& known) {
  constexpr std::size_t kTypedMax = 64;  // longer input is not a typo
  if (typed.size() > kTypedMax) return "";
  std::string best;
  // A third of the letters may be wrong, or one letter in a short word.
  std::size_t least = std::max<std::size_t>(1, typed.size() / 3) + 1;
  for (const std::string& word : known) {
    const bool begun = typed.size() >= 3 && word.starts_with(typed);
    const std::size_t wrong = begun ? 1 : distance(typed, word);
    if (wrong >= least || wrong >= word.size()) continue;
    least = wrong;
    best = word;
  }
  return best;
}

}  // namespace muster::agent
