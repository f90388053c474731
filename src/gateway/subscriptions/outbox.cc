#include "gateway/subscriptions/outbox.h"

#include <algorithm>

namespace steward::gateway {
namespace {

constexpr std::size_t kOutboxEntryBytes = 24;

}  // namespace

Push::Push(Bytes text, std::size_t& total, BytesView source)
    : text_(std::move(text)), total_(total) {
  total_ += weight();
  if (!source.empty() && !source_.emplace().ParseFromString(Bytes(source))) source_.reset();
}

void Outbox::add_message(std::shared_ptr<const Push> message) {
  weight_ += message->weight();
  total_ += kOutboxEntryBytes;
  queue_.push_back(std::move(message));
}

void Outbox::add_replies(Bytes text) {
  add_message(std::make_shared<const Push>(std::move(text), total_));
  due_ = queue_.size();
}

std::shared_ptr<const Push> Outbox::take_first() {
  std::shared_ptr<const Push> first = std::move(queue_.front());
  queue_.pop_front();
  weight_ -= first->weight();
  total_ -= kOutboxEntryBytes;
  written_ = 0;
  if (due_ > 0) --due_;
  return first;
}

bool Outbox::write(Protocol protocol, bool has_commands, const OnSource& on_source, Bytes& out) {
  if (due_ == 0 && (!has_commands || !had_turn_)) due_ = queue_.size();
  had_turn_ = due_ > 0;
  for (std::size_t room = kPieceBytes; due_ > 0 && room > 0;) {
    const Push& push = *queue_.front();
    const BytesView piece = BytesView(push.text()).substr(written_, room);
    out += piece;
    if (written_ == 0) {
      if (protocol == Protocol::kResp3 && piece.starts_with('*'))
        out[out.size() - piece.size()] = '>';
      if (push.source()) on_source(*push.source());
    }
    room -= piece.size();
    written_ += piece.size();
    if (written_ == push.text().size()) take_first();
  }
  return had_turn_;
}

void Outbox::truncate(std::size_t size) {
  for (; queue_.size() > size; queue_.pop_back()) {
    weight_ -= queue_.back()->weight();
    total_ -= kOutboxEntryBytes;
  }
  due_ = std::min(due_, size);
  if (size == 0) written_ = 0;
}

}  // namespace steward::gateway
