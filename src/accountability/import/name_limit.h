// The limit on the names of imported items. A name that was cut would no longer match the one that
// a user asks for, so an import refuses it.
#pragma once

#include <string_view>

#include "accountability/catalogue.h"
#include "common/result.h"

namespace steward::accountability {

// kTooLarge if the name has more than kMaxNameBytes. The message does not name the file.
Status check_name_length(std::string_view name);

// Checks the names and aliases of the entries from `first` on, of which Draft::add_package() and
// add_alias() keep one byte more than the limit. A long supplier is usually a list of authors, and
// is no reason to refuse a file. It is shortened, and counted as skipped in `notes`.
Status limit_names(Draft& draft, ItemIndex first, FileNotes& notes);

}  // namespace steward::accountability
