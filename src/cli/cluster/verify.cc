// `steward verify`: checks the data directory of a stopped server, or a proof.
#include <fmt/core.h>
#include <unistd.h>

#include <memory>

#include "cli/cluster/stopped_server.h"
#include "cli/commands.h"
#include "cli/proofs/proofs.h"
#include "process/exit_code.h"
#include "process/output.h"
#include "server/ordering/executor/page_image.h"
#include "server/state/backup/stored_records.h"
#include "server/step/store_layout.h"

namespace steward::cli {
namespace {

struct VerifyFlags {
  std::string data;
  OperatorOptions connection;
  ProofFlags proof;
};

using Findings = state::StoredRecords::Findings;

double mebibytes(std::uint64_t bytes) { return static_cast<double>(bytes) / (1 << 20); }

int report_damaged_log(Error error) {
  if (error.code == ErrorCode::kCorrupt) {
    error.message += "; the server will not start without --repair: see docs/recovery.md";
  }
  return process::report(error);
}

// A trusted node computes the digest of its snapshot in its own way, so a match also shows the
// role.
bool holds_snapshot_of_trusted_node(const storage::Store& store) {
  const auto stored = step::layout::load(store);
  return stored && stored->snapshot > 0 &&
         delivery::PageImage(stored->pages).digest() == stored->snapshot_digest;
}

int verify_data(const std::string& data) {
  const auto store = open_stopped_store(data);
  if (!store) return report_damaged_log(store.error());
  const auto records = state::StoredRecords::open(**store);
  if (!records && holds_snapshot_of_trusted_node(**store)) {
    fmt::print("The write-ahead log and the snapshot are intact. A trusted node has no records.\n");
    return process::kExitOk;
  }
  if (!records) return report_damaged_log(records.error());
  fmt::print("The write-ahead log and the state pages are intact.\n");
  process::flush_answer();
  const bool watched = isatty(STDERR_FILENO) != 0;
  const auto found = records->verify([watched](const Findings& so_far) {
    if (watched) process::remark("\r{:.0f} MiB of records checked", mebibytes(so_far.bytes));
  });
  if (watched) process::remark("\r\x1b[K");
  if (!found) return process::report(found.error());
  if (found->holes == 0) {
    fmt::print("All {} records of checkpoint {} are intact ({:.1f} MiB).\n", found->records,
               records->sequence(), mebibytes(found->bytes));
    return process::kExitOk;
  }
  return process::report(
      {ErrorCode::kCorrupt,
       fmt::format("the records in {} are damaged in {} range{}; check the disk, then "
                   "start the server as usual: it fetches them from other servers",
                   data, found->holes, found->holes == 1 ? "" : "s")});
}

int run_verify(const VerifyFlags& flags) {
  if (!flags.proof.file.empty()) {
    const Status holds = verify_proof_file(flags.connection, flags.proof);
    return holds ? process::kExitOk : process::report(holds.error());
  }
  if (!flags.data.empty()) return verify_data(flags.data);
  process::remark("--data is required, or else --proof\nRun with --help for more information.\n");
  return process::kExitBadArguments;
}

}  // namespace

void add_verify(process::Verb app, int& exit_code) {
  auto flags = std::make_shared<VerifyFlags>();
  const process::Verb verb = app.add_subcommand(
      "verify",
      "Check the data directory of a stopped server, or a proof.\n"
      "With --data, it reads the log and the newest snapshot, changes nothing, and needs\n"
      "no keys. A running server checks its records by itself; `steward status` shows when.\n"
      "With --proof, it checks the output of `steward prove` or PROVE against your own\n"
      "cluster file and cluster.pub, asks no server, and says what is proved.\n"
      "The exit code is 0 if all is intact, and 1 if something is damaged or unreadable.\n"
      "It is 3 if the data has a newer format, which needs the program that wrote it.");
  verb.add_option("--data", flags->data, "The server's data directory").envname("STEWARD_DATA");
  const process::Option proof =
      verb.add_option("--proof", flags->proof.file, "The file with the proof").not_empty();
  proof.needs(
      verb.add_option("--nonce", flags->proof.nonce, "The nonce that you have chosen for it")
          .not_empty()
          .needs(proof));
  verb.add_option("read", flags->proof.read, "The key or the command that it must be about")
      .needs(proof);
  add_operator_options(verb, flags->connection);
  for (const char* option : {"--cluster", "--keys"}) verb.get_option(option).required(false);
  verb.callback([flags, &exit_code] { exit_code = run_verify(*flags); });
}

}  // namespace steward::cli
