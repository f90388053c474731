// UpdateIntake takes the updates of a server's own clients, and answers their inquiries about them
// (docs/protocols/repeats.md#clients). It is not thread-safe.
#pragma once

#include "server/ordering/ordering.h"
#include "server/state/client_answers.h"
#include "server/state/execution.h"

namespace steward::replica {

class UpdateIntake {
 public:
  // All references outlive this object.
  UpdateIntake(state::Execution& execution, state::ClientAnswers& answers, step::Outbox& box)
      : execution_(execution), answers_(answers), box_(box) {}

  void on_update(step::ConnectionId connection, const verify::CheckedUpdate& update,
                 ordering::Ordering& ordering);
  void on_inquiry(step::ConnectionId connection, const wire::Inquiry& inquiry,
                  ordering::Ordering& ordering);

 private:
  state::Execution& execution_;
  state::ClientAnswers& answers_;
  step::Outbox& box_;
};

}  // namespace steward::replica
