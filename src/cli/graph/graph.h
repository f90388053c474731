// What the verbs of `steward graph` share: the folder of an imported catalogue.
#pragma once

#include <memory>
#include <string>

#include "accountability/catalogue.h"
#include "accountability/image.h"
#include "cli/graph/graph_names.h"
#include "cli/graph/graph_progress.h"
#include "process/command_line.h"

namespace steward::cli {

class ArchivedGraph;

void add_graph_import(process::Verb graph, int& exit_code);
void add_graph_impact(process::Verb graph, int& exit_code);
void add_graph_blast(process::Verb graph, int& exit_code);
void add_graph_why(process::Verb graph, int& exit_code);
void add_graph_path(process::Verb graph, int& exit_code);
void add_graph_what_if(process::Verb graph, int& exit_code);
void add_graph_rank(process::Verb graph, int& exit_code);
void add_graph_cdf(process::Verb graph, int& exit_code);
void add_graph_export(process::Verb graph, int& exit_code);
// Of a running cluster:
void add_graph_archive(process::Verb graph, int& exit_code);
void add_graph_mark(process::Verb graph, int& exit_code);  // and unmark
void add_graph_affected(process::Verb graph, int& exit_code);
void add_graph_explain(process::Verb graph, int& exit_code);
void add_graph_wrote(process::Verb graph, int& exit_code);
void add_graph_forgive(process::Verb graph, int& exit_code);
void add_graph_regenerate(process::Verb graph, int& exit_code);
void add_graph_adopt(process::Verb graph, int& exit_code);

void add_graph_folder_option(process::Verb verb, std::string& folder);  // --graph, STEWARD_GRAPH

Status save_catalogue(const accountability::CatalogueImage& image, const std::string& folder);
// Of such a folder, or of one that `steward graph archive` made.
Result<accountability::Catalogue> load_catalogue(const std::string& folder);

// To ask it; says what is missing.
Result<std::unique_ptr<ArchivedGraph>> open_archive(const std::string& folder);

}  // namespace steward::cli
