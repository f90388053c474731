// Sockets that have no thread of their own. They make progress while a thread polls them.
#pragma once

namespace steward::net {

class Pollable {
 public:
  // It sends and receives for a fraction of a millisecond, and returns whether more is ready. With
  // `may_wait` it first waits for an event or for output. Any thread may call it, one at a time.
  virtual bool poll(bool may_wait) = 0;

  // Any thread. It returns whether something has been sent that waits for the next poll.
  virtual bool has_output() const = 0;

  // Any thread. A poll that waits returns, and so do all later ones.
  virtual void stop_polling() = 0;

 protected:
  ~Pollable() = default;
};

}  // namespace steward::net
