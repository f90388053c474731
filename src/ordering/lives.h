// What a server does for its readmission (readmission.h), whatever its protocol. Not thread-safe.
#pragma once

#include "ordering/readmission.h"
#include "step/outbox.h"

namespace steward::ordering {

// Where `out` is a durable step: counts it, and has the records of lives written with it.
void write_lives(Readmission& readmission, step::Output& out);

// Messages, the timer and durability; the rest is for the server's protocol. `signs`: peers may
// lie.
void perform(const Readmission::Actions& actions, bool signs, step::Outbox& box);

}  // namespace steward::ordering
