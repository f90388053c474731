#include "accountability/import/name_limit.h"

#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "accountability/catalogue.h"
#include "accountability/import/alias.h"
#include "common/result.h"

namespace steward::accountability {
namespace {

Status limit_aliases(std::string& aliases, FileNotes& notes) {
  if (aliases.size() <= kMaxNameBytes) return {};
  std::string kept;
  for (std::string_view rest = aliases; !rest.empty();) {
    AliasView alias = take_alias(rest);
    if (alias.name.starts_with("client:") && alias.name.size() > kMaxNameBytes) {
      alias.name = alias.name.substr(0, kMaxNameBytes);
      ++notes.skipped[fmt::format("ends of suppliers' names beyond {} bytes", kMaxNameBytes)];
    }
    if (Status fits = check_name_length(alias.name); !fits) return fits;
    if (Status fits = check_name_length(alias.version); !fits) return fits;
    add_alias(kept, {std::string(alias.name), std::string(alias.version)});
  }
  aliases = std::move(kept);
  return {};
}

}  // namespace

Status check_name_length(std::string_view name) {
  constexpr std::size_t kShownBytes = 60;
  if (name.size() <= kMaxNameBytes) return {};
  return Error{ErrorCode::kTooLarge,
               fmt::format("the name that begins with \"{}\" has more than {} bytes, including any "
                           "version: shorten it in the file",
                           clean_name(name.substr(0, kShownBytes)), kMaxNameBytes)};
}

Status limit_names(Draft& draft, ItemIndex first, FileNotes& notes) {
  for (std::size_t item = first; item < draft.entries.size(); ++item) {
    Draft::Entry& entry = draft.entries[item];
    if (Status fits = check_name_length(entry.name); !fits) return fits;
    if (Status fits = limit_aliases(entry.facts.aliases, notes); !fits) return fits;
  }
  return {};
}

}  // namespace steward::accountability
