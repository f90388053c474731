// What the verbs of `steward graph` share: the folder of an imported catalogue.
#pragma once

#include <memory>
#include <string>

#include "accountability/catalogue.h"
#include "accountability/image.h"
#include "cli/command_line.h"
#include "cli/graph_names.h"
#include "cli/graph_progress.h"

namespace steward::cli {

class ArchivedGraph;

void add_graph_import(Verb graph, int& exit_code);
void add_graph_impact(Verb graph, int& exit_code);
void add_graph_blast(Verb graph, int& exit_code);
void add_graph_why(Verb graph, int& exit_code);
void add_graph_path(Verb graph, int& exit_code);
void add_graph_what_if(Verb graph, int& exit_code);
void add_graph_rank(Verb graph, int& exit_code);
void add_graph_cdf(Verb graph, int& exit_code);
void add_graph_export(Verb graph, int& exit_code);
// Of a running cluster:
void add_graph_archive(Verb graph, int& exit_code);
void add_graph_mark(Verb graph, int& exit_code);  // and unmark
void add_graph_affected(Verb graph, int& exit_code);
void add_graph_explain(Verb graph, int& exit_code);
void add_graph_wrote(Verb graph, int& exit_code);
void add_graph_forgive(Verb graph, int& exit_code);
void add_graph_regenerate(Verb graph, int& exit_code);
void add_graph_adopt(Verb graph, int& exit_code);

void add_graph_folder_option(Verb verb, std::string& folder);  // --graph, STEWARD_GRAPH

Status save_catalogue(const accountability::CatalogueImage& image, const std::string& folder);
// Of such a folder, or of one that `steward graph archive` made.
Result<accountability::Catalogue> load_catalogue(const std::string& folder);

// To ask it; says what is missing.
Result<std::unique_ptr<ArchivedGraph>> open_archive(const std::string& folder);

}  // namespace steward::cli
