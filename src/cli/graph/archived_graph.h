// A folder in which the graph of a running cluster is kept for longer than the cluster remembers
// it: a DurableGraph, and beside it what people call its updates and clients.
//
// After a crash it ends at some earlier update, and next() says where to go on. Names are written
// before the nodes that they belong to, so that there may be too many, never too few.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/durable_graph.h"
#include "cli/graph/exported_updates.h"
#include "cli/graph/graph_names.h"

namespace steward::cli {

class ArchivedGraph {
 public:
  enum class Use { kArchive, kAsk };  // who asks changes nothing on disk

  // Whether the folder holds something that can only be an archive, sound or not.
  static bool is_at(const std::string& folder);

  // Makes a new one where there is none. Reads and checks all of it. kCorrupt for one that is
  // damaged, kUnavailable for one that another program has open.
  static Result<std::unique_ptr<ArchivedGraph>> open(
      const std::string& folder, Use use, const accountability::ImportProgress& progress = {});

  // From now on it is that cluster's, and no other's.
  Status claim(BytesView cluster_id);

  // Durable when it returns. As ExportedUpdates::take().
  Status add(const audit::Answer& answer, const std::vector<std::string>& names);

  accountability::Node next() const { return updates_.next(); }
  std::uint32_t start_epoch() const { return updates_.start().epoch; }
  Status check_same_graph(const audit::Overview& overview) const {
    return updates_.check_same_graph(overview);
  }
  const std::vector<ExportedUpdates::Missing>& missing() const { return updates_.missing(); }

  // If all of `marks`, as ItemNames reads them, is so together. Takes little memory, however long
  // the archive is, unless adoptions have amended it. Lists at most so many items of each kind.
  // Once.
  Result<WhatIf> what_if(const std::vector<std::string>& marks, std::size_t most);

  // All of it in memory, for the verbs that ask other questions.
  Result<accountability::Catalogue> catalogue(const accountability::ImportProgress& progress = {});

 private:
  ArchivedGraph(std::string folder, std::unique_ptr<accountability::Archive> records)
      : folder_(std::move(folder)), records_(std::move(records)) {}

  Status restore(const accountability::ImportProgress& progress);
  Result<std::vector<std::string>> names_from(accountability::Node first) const;
  Status for_each_item(
      const std::function<void(accountability::Node, const std::string& name)>& visit) const;
  Result<std::vector<accountability::Mark>> find_marks(const std::vector<std::string>& texts) const;
  Result<std::vector<bool>> find_exposed(const std::set<accountability::Mark>& marks);  // by node
  Error damaged(const std::string& what) const;

  const std::string folder_;
  const std::unique_ptr<accountability::Archive> records_;
  std::unique_ptr<accountability::DurableGraph> graph_;
  std::string cluster_;  // its id in hexadecimal; empty: nobody's yet
  ExportedUpdates updates_;
  std::vector<std::string> names_;  // of the nodes in the last part, which is not full
};

}  // namespace steward::cli
