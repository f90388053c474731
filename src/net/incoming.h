// Private to net/: the connections over which one other server reaches us, and whether it is still
// there. Includes Asio.
//
// There is one connection. A newer one of the same process takes its place at once: its link broke,
// and the old connection is what is left of that. One of another process, while the old connection
// is open, comes from a server that was started again after its machine vanished without a word,
// or from a second server with the same key (a twin). So the old one is asked: when nobody answers
// there, the newer one takes its place; else both stay, and one is heard and the other is not. Were
// either closed, it would come back at once, and the two would push each other out for ever.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>

#include "common/time.h"
#include "net/connection.h"
#include "net/link_word.h"

namespace steward::net {

// On the net thread, except what says otherwise.
class Incoming final : private Connection::Owner {
 public:
  class Owner {
   public:
    virtual void on_incoming_frame(Bytes frame) = 0;
    virtual void on_word(const wire::LinkWord& word) = 0;
    // Two servers are there, connected from these addresses.
    virtual void on_twins(const std::string& heard, const std::string& other) = 0;

   protected:
    ~Owner() = default;
  };

  // `hello`: the first word to whoever is accepted. `patience`: who says nothing for so long is not
  // heard any more.
  Incoming(std::shared_ptr<Traffic> traffic, FramePtr hello, Duration patience, Owner& owner);
  ~Incoming();

  // Takes the connection over and greets it, at once or once it is clear that it may take the place
  // of another one.
  void accept(ConnectionPtr connection);

  // Every so often, several times in `patience`: asks who is there whether they are.
  void tick();

  // The process that answers at the address of this server: of twins it is the one to be heard.
  void prefer(std::uint64_t process);

  // Over a cut link nothing is heard, and nobody is asked.
  void set_cut(bool cut) { cut_ = cut; }

  // Any thread.
  bool connected() const { return connected_; }
  bool hears() const { return connected_ && !cut_ && silence() < patience_; }
  Duration silence() const;  // since something was heard, or since the start
  Duration round_trip() const { return round_trip_; }  // of a recent call; 0 before any answer
  bool twins() const { return twins_; }
  std::uint64_t times_twins() const { return times_twins_; }  // that they were found
  std::uint64_t refused() const { return refused_; }

 private:
  using Clock = std::chrono::steady_clock;

  void greet(Connection& connection);
  void call(Connection& connection);
  void found_twins();
  void exchange();
  void drop_other();
  void promote_other();
  void note_heard();
  void note_answer(std::uint64_t call);
  bool is_silent(const Connection& connection) const;

  void on_ready(Connection&) override {}
  void on_frame(Connection& connection, Bytes frame) override;
  void on_written(Connection&, std::size_t) override {}
  void on_closed(Connection& connection, const std::string& reason) override;

  const std::shared_ptr<Traffic> traffic_;
  const FramePtr hello_;
  const Duration patience_;
  Owner& owner_;

  ConnectionPtr heard_;
  ConnectionPtr other_;  // of another process: a twin, or it waits until it is clear who is there
  std::uint64_t calls_ = 0;
  std::uint64_t asked_ =
      0;  // the call by which `heard_` is to show that it is there beside `other_`
  Clock::time_point asked_at_;
  std::uint64_t preferred_ = 0;
  std::uint64_t timed_call_ = 0;  // 0: the next call is timed
  Clock::time_point timed_call_at_;

  std::atomic<bool> connected_ = false;
  std::atomic<bool> twins_ = false;
  std::atomic<std::uint64_t> times_twins_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
  std::atomic<bool> cut_ = false;
  std::atomic<Duration> round_trip_ = Duration(0);
  std::atomic<Clock::time_point> heard_at_ = Clock::now();
};

}  // namespace steward::net
