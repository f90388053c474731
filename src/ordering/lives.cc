#include "ordering/lives.h"

#include "ordering/promises.h"
#include "step/store_layout.h"

namespace steward::ordering {

void write_lives(Readmission& readmission, step::Output& out) {
  if (!out.sync) return;
  readmission.count_step();
  step::layout::put_own_life(readmission.own_record(), out.write);
  for (const auto& [peer, life] : readmission.take_dirty()) {
    step::layout::put_life(peer, life, out.write);
    const auto said = readmission.said().find(peer);
    if (said != readmission.said().end()) step::layout::put_said(peer, said->second, out.write);
  }
}

void perform(const Readmission::Actions& actions, bool signs, step::Outbox& box) {
  step::Output& out = box.output();
  if (actions.durable) out.sync = true;
  for (const auto& [to, message] : actions.sends) {
    box.send({box.in_site(to)}, wire::KIND_INTRODUCTION, message);
    out.sends.back().promise = binds(message);
    out.sends.back().sign = signs && message.has_hello();
  }
  if (actions.timer) box.set_timer(step::timer_id(step::TimerClass::kIntroduce), *actions.timer);
}

}  // namespace steward::ordering
