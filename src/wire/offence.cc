#include "wire/offence.h"

namespace steward::wire {

const char* to_string(Offence offence) {
  switch (static_cast<int>(offence)) {
    case OFFENCE_WRONG_SHARE:
      return "gave a wrong share of a signature";
    case OFFENCE_TWO_SHARES:
      return "gave two different shares of one signature";
    case OFFENCE_WRONG_DEAL:
      return "dealt a wrong subshare when the site's key shares were renewed";
    case OFFENCE_FALSE_ACCUSATION:
      return "accused a server whose share was right";
    case OFFENCE_TWO_PROPOSALS:
      return "signed two different batches for one place in the order";
    case OFFENCE_WRONG_STATE:
      return "reported another state than the other executors at a checkpoint";
    default:
      return "did wrong in a way that is not known here";
  }
}

}  // namespace steward::wire
