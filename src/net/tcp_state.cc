#include "net/tcp_state.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>

namespace steward::net {
namespace {

// This is Linux's tcp_info, whose layout is fixed. The C library's declaration lacks the later
// fields, and the kernel's header cannot be included beside it.
struct KernelTcpInfo {
  std::array<char, 68> before_rtt;
  std::uint32_t rtt;
  std::array<char, 72> before_notsent_bytes;
  std::uint32_t notsent_bytes;
  std::uint32_t min_rtt;
  std::array<char, 24> before_rwnd_limited;
  std::uint64_t rwnd_limited;
};
static_assert(offsetof(KernelTcpInfo, rtt) == offsetof(tcp_info, tcpi_rtt));
static_assert(offsetof(KernelTcpInfo, rwnd_limited) == 176);

}  // namespace

TcpState read_tcp_state(int socket) {
  KernelTcpInfo info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || size < sizeof info) {
    return {};
  }
  return {Duration(std::min(info.min_rtt, info.rtt)), Duration(info.rtt), info.notsent_bytes,
          Duration(static_cast<Duration::rep>(info.rwnd_limited))};
}

}  // namespace steward::net
