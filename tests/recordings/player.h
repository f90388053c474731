// Executes batches as a server of the recorded cluster does. The recorder and the test both use it,
// so it is also compiled against earlier releases. The stored logs contain these members' keys.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "crypto/key_directory.h"
#include "crypto/signature.h"
#include "recordings/recording.h"
#include "server/state/execution.h"
#include "server/state/page_set.h"

namespace steward::recordings {

// The keys are derived from these names, under which access rules know the clients.
inline constexpr std::string_view kOperator = "operator";
inline constexpr std::string_view kSecondOperator = "second-operator";
inline constexpr std::string_view kGateway = "gateway";
inline constexpr std::string_view kOtherGateway = "other-gateway";
inline constexpr std::string_view kServer = "server";

const crypto::Signer& signer_of(std::string_view member);

class Player {
 public:
  Player(Rules version, const Settings& settings);

  Outcome play(const std::vector<Bytes>& updates);
  // Drops all but the last checkpoint, and loads that. It returns false if the state is refused.
  [[nodiscard]] bool restart();

  const crypto::KeyDirectory& keys() const { return *keys_; }
  const state::Execution& execution() const { return *execution_; }

 private:
  void start();

  const Settings settings_;
  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  state::PageSet pages_;
  std::optional<state::Execution> execution_;
};

}  // namespace steward::recordings
