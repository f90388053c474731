// A picture of an impact, as SVG.
#pragma once

#include <string>
#include <vector>

#include "accountability/impact.h"
#include "cli/graph/graph_names.h"

namespace steward::cli {

const char* colour_of(accountability::Label label);

// A column for each level of rebuilding, with the items on these ways; the first ways that fit.
std::string draw_impact(const accountability::Catalogue& catalogue, const ItemNames& names,
                        const accountability::Verdicts& verdicts,
                        const accountability::Impact& impact,
                        const std::vector<accountability::Impact::Way>& ways,
                        const std::string& title);

bool begins_impact(BytesView text);

}  // namespace steward::cli
