#include "gateway/connection/reply_slots.h"

#include <utility>

#include "gateway/commands/replies.h"

namespace steward::gateway {

void ReplySlots::add(Slot slot) {
  ready_bytes_ += slot.text.size();
  slots_.push_back(std::move(slot));
}

void ReplySlots::add_ready(Bytes text) {
  ready_bytes_ += text.size();
  if (slots_.empty() || slots_.back().kind != Slot::Kind::kReady)
    return slots_.push_back({.text = std::move(text)});
  slots_.back().text += text;
}

void ReplySlots::note_settings(const kv::Response& response) {
  memory_ = response.has_memory() ? std::optional(response.memory()) : std::nullopt;
  if (memory_) keyspace_events_ = response.keyspace_events();
}

void ReplySlots::fill(const google::protobuf::RepeatedPtrField<kv::Value>& values) {
  int used = 0;
  std::size_t done = 0;
  for (; done < slots_.size(); ++done) {
    const bool ready = slots_[done].kind == Slot::Kind::kReady;
    if (!ready && used == values.size()) break;
    write(slots_[done], used, ready ? kv::Value::default_instance() : values[used]);
    if (!ready) ++used;
  }
  slots_.erase(slots_.begin(), slots_.begin() + static_cast<std::ptrdiff_t>(done));
}

void ReplySlots::fill_all(const kv::Value& error) {
  for (int command = 0; const Slot& slot : slots_) {
    write(slot, slot.kind == Slot::Kind::kReady ? 0 : command++, error);
  }
}

void ReplySlots::clear() {
  slots_ = std::vector<Slot>();  // This frees the memory.
  ready_bytes_ = 0;
}

// Appends one reply to the output. `command` is the number of the slot's command, if it has one.
void ReplySlots::write(const Slot& slot, int command, const kv::Value& value) {
  switch (slot.kind) {
    case Slot::Kind::kReady:
      output_ += slot.text;
      return;
    case Slot::Kind::kCheck:
    case Slot::Kind::kWithheld:
      return;
    case Slot::Kind::kService:
      return write_value(value, slot.protocol, output_);
    case Slot::Kind::kWatch:
      return write_value(watched_.take(exchange_.request().commands(command), value), slot.protocol,
                         output_);
    case Slot::Kind::kConfig:
      return write_value(
          value.has_error() ? value : completed_settings(slot.text, memory_, keyspace_events_),
          slot.protocol, output_);
    case Slot::Kind::kInfo:
      return write_value(completed_info({slot.text, slot.keyspace, slot.memory}, value, memory_),
                         slot.protocol, output_);
  }
}

}  // namespace steward::gateway
