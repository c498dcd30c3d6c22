#include "collector/odd_entries.h"

#include <iterator>
#include <utility>

namespace muster::collector {

void leave_out(const Error& why, Complaints& complaints) {
  if (complaints.size() < kNamedMax) {
    complaints.push_back(why.text);
  } else if (complaints.size() == kNamedMax) {
    complaints.emplace_back("further entries were skipped and are not listed");
  }
}

void add_part(Result<Families> part, Families& all, Complaints& complaints) {
  if (part) {
    std::move(part->begin(), part->end(), std::back_inserter(all));
  } else if (part.error().code != Code::NotFound) {
    leave_out(part.error(), complaints);
  }
}

}  // namespace muster::collector
