// Runs the real Quarantine, StartConditions and epoch store of single servers for a search. Their
// ordering is a stand-in, whose knowledge the caller supplies. Every site has four PBFT servers.
//
// A number stands for one state of a server's process and disk. Each transition runs the product's
// code once, and is remembered. It is not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "../search.h"

namespace steward::schedules::quarantine {

struct Answer {
  bool has_heard = false;
  bool has_ended = false;
  bool is_intact = false;
};

struct Input {
  enum class Kind : std::uint8_t {
    // These begin a process. For the first two, `number` is the last epoch in its chain file.
    kWipe,
    kRestore,
    kRestart,

    kEnter,         // The server learns the links up to epoch `number`.
    kWitness,       // It notes the change that will end its epoch.
    kVote,          // Its ordering votes.
    kContradict,    // Its ordering finds that its site has lost state.
    kGone,          // An operator declares site `number` gone.
    kSiteAnswers,   // A quorum of site `number` gives `answer`.
    kPeerAnswers,   // Server `number` of its own site gives `answer`.
    kStaleAnswers,  // All servers give the most favourable answer, but to an earlier run.
  };

  Kind kind = Kind::kRestart;
  unsigned number = 0;
  Answer answer{};
};

struct Machine {
  unsigned epoch = 0;
  bool runs = false;            // It is not in quarantine.
  unsigned answered_sites = 0;  // One bit stands for each site that has answered this run.
  std::string description;
};

class Machines {
 public:
  // `sites` has the number of sites in each epoch, which never falls.
  explicit Machines(const std::vector<unsigned>& sites);
  ~Machines();

  // Returns a server at its first start. One of a later site has witnessed the change that adds it.
  Id first(unsigned site, unsigned server);
  Id after(Id machine, Input input);
  // The flags say what the machine's ordering knows, if that runs.
  Answer answer(Id machine, bool has_heard, bool has_ended) const;
  const Machine& operator[](Id machine) const;

 private:
  struct Tables;
  std::unique_ptr<Tables> tables_;
};

}  // namespace steward::schedules::quarantine
