#include "gateway/socket/asio_host.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "crypto/password_hash.h"
#include "crypto/secret.h"

namespace steward::gateway {

std::uint64_t AsioHost::random() { return read_u64(crypto::SecretBytes::random(8).view(), 0); }

void AsioHost::post(Task task) { boost::asio::post(context_, std::move(task)); }

// Asio reports no error for a timer that was already due when it was cancelled.
Host::Timer AsioHost::after(Duration delay, Task task) {
  auto timer = std::make_shared<boost::asio::steady_timer>(context_, delay);
  timer->async_wait([weak = std::weak_ptr(timer), task = std::move(task)](const auto& /*error*/) {
    if (!weak.expired()) task();
  });
  return timer;
}

void AsioHost::find_hash(Bytes password, std::vector<Bytes> hashes,
                         std::function<void(const Bytes&)> done) {
  if (!worker_) worker_.emplace(1);
  boost::asio::post(*worker_, [&context = context_, password = std::move(password),
                               hashes = std::move(hashes), done = std::move(done)] {
    const auto right = std::ranges::find_if(
        hashes, [&password](const Bytes& hash) { return crypto::is_password_of(hash, password); });
    boost::asio::post(context, std::bind_front(done, right == hashes.end() ? Bytes() : *right));
  });
}

}  // namespace steward::gateway
