#include "sim/cluster/network.h"

#include <algorithm>

#include "common/probe.h"
#include "wire/bulk.h"
#include "wire/envelope.pb.h"

namespace steward::sim {
namespace {

constexpr std::size_t kFramingBytes = 4;            // the length before each frame
constexpr std::size_t kMaxBacklogBytes = 32 << 20;  // waiting on one link; more is dropped
constexpr SiteId kNoSite = ~SiteId{0};              // in the names of a testbed's links
// A reset loses about this many frames, so it is that much rarer than the loss of a single one.
constexpr std::uint32_t kFramesLostInReset = 16;
constexpr Duration kLongestRedial = 100ms;

bool is_site_data(const Frame& frame) {
  wire::Envelope envelope;
  return envelope.ParseFromString(*frame) && envelope.kind() == wire::KIND_SITE_DATA;
}

}  // namespace

Network::Network(const ClusterConfig& config, EventQueue& events, Random random, Deliver deliver,
                 Deliver deliver_damaged)
    : config_(config),
      events_(events),
      random_(random),
      transport_(
          config, events,
          [this](ServerId from, const bodies::Output::Send& send) {
            const std::size_t saved = transport_.saved_bytes(from, send.to, send.frame);
            // The size before compression decides, as in net/peer.cc.
            const bool is_bulk = send.frame->size() >= wire::kBulkBytes;
            carry({from, send.to, send.frame, send.stays_behind || is_bulk, saved});
          },
          std::move(deliver)),
      deliver_damaged_(std::move(deliver_damaged)),
      first_of_site_(1, 0) {
  for (const SiteConfig& site : config.sites) {
    first_of_site_.push_back(first_of_site_.back() + site.members());
  }
  link_of_pair_.resize(first_of_site_.back() * first_of_site_.back());
}

std::size_t Network::link_bytes(const Carried& carried) {
  return carried.frame->size() - carried.saved_bytes + kFramingBytes;
}

bool Network::is_wide(ServerId from, ServerId to) const {
  return testbed_ ? testbed_->place_of(from) != testbed_->place_of(to) : from.site != to.site;
}

// The routes that share a link of a testbed differ in their latency, so the link itself has none.
std::pair<Network::LinkName, LinkConfig> Network::describe_link(ServerId from, ServerId to) const {
  if (!is_wide(from, to)) return {{from, to}, config_.topology.local};
  if (!testbed_) {
    return {{{from.site, 0}, {to.site, 0}},
            wide_links_.value_or(config_.topology.between(from.site, to.site))};
  }
  const std::size_t link = testbed_->route(from, to).link;
  const ServerId nobody{kNoSite, static_cast<ServerIndex>(link)};
  return {{nobody, nobody}, wide_links_.value_or(LinkConfig{0s, testbed_->link_rates[link], 0})};
}

void Network::set_wide_links(const LinkConfig& link) {
  wide_links_ = link;
  for (auto& [name, one] : links_) {
    const bool is_local = name.first.site == name.second.site && name.first.site != kNoSite;
    if (is_local || (testbed_ && name.first.site != kNoSite)) continue;
    one.config = link;
    one.shaper.set_link(link);
    one.with_bulk.set_link(link);
  }
}

Duration Network::route_latency(ServerId from, ServerId to) const {
  return testbed_ && !wide_links_ && is_wide(from, to) ? testbed_->route(from, to).latency
                                                       : Duration(0);
}

Network::Link& Network::link_between(ServerId from, ServerId to) {
  const auto is_first = [&sites = config_.sites](ServerId id) {
    return id.site < sites.size() && id.server < sites[id.site].members();
  };
  const auto number = [this](ServerId id) { return first_of_site_[id.site] + id.server; };
  Link* of_added_server = nullptr;
  Link*& known = is_first(from) && is_first(to)
                     ? link_of_pair_.at(number(from) * first_of_site_.back() + number(to))
                     : of_added_server;
  if (known != nullptr) return *known;
  const auto [name, link] = describe_link(from, to);
  auto found = links_.find(name);
  if (found == links_.end()) {
    const net::Shaper shaper(link, net::Shaper::Loss::kDrop, random_.next());
    found = links_.emplace(name, Link{shaper, shaper, link, 0, 0, {}}).first;
  }
  return *(known = &found->second);
}

Network::BusyTimes Network::link_busy() const {
  BusyTimes times;
  for (const auto& [name, link] : links_) {
    const std::uint64_t rate = link.config.rate_bits_per_s;
    if (link.wide_bytes == 0 || rate == 0) continue;
    const double sending_s = 8 * static_cast<double>(link.wide_bytes) / static_cast<double>(rate);
    const Duration ahead = std::max(link.with_bulk.free_at() - events_.now(), Duration(0));
    times[name] = Duration(static_cast<std::int64_t>(sending_s * 1e6)) - ahead;
  }
  return times;
}

void Network::count(Link& link, ServerId from, ServerId to, std::size_t bytes) {
  if (!is_wide(from, to)) return;
  link.wide_bytes += bytes;
  ++wide_traffic_.messages;
  wide_traffic_.bytes += bytes;
}

std::optional<Duration> Network::carry_for_client(ServerId from, ServerId to, std::size_t bytes) {
  if (is_cut_off(from.site, to.site)) return std::nullopt;
  if (!is_wide(from, to)) return events_.now() + config_.topology.local.latency;
  Link& link = link_between(from, to);
  count(link, from, to, bytes + kFramingBytes);
  return occupy(link, from, to, bytes + kFramingBytes, 1, false);
}

std::optional<Duration> Network::carry_question(ServerId from, ServerId to, std::size_t bytes) {
  const bool is_lost =
      is_cut(from, to) || (!spares(from, to) && random_.below(1'000'000) < faults_.loss_ppm);
  return is_lost ? std::nullopt : carry_for_client(from, to, bytes);
}

bool Network::is_cut_off(SiteId from, SiteId to) const {
  return from != to && (cut_sites_.contains(from) || cut_sites_.contains(to));
}

bool Network::is_cut(ServerId from, ServerId to) const {
  if (is_cut_off(from.site, to.site)) return true;
  if (cut_servers_.empty() && blocked_.empty()) return false;
  if (spares(from, to)) return false;
  return cut_servers_.contains(from) || cut_servers_.contains(to) || blocked_.contains({from, to});
}

bool Network::spares(ServerId from, ServerId to) const {
  return spared_.contains(from) && spared_.contains(to);
}

std::uint32_t Network::times_slower(ServerId server) const {
  const auto found = slow_.find(server);
  return found == slow_.end() ? 1 : found->second;
}

void Network::block(ServerId from, ServerId to, bool blocked) {
  if (from == to) return;
  if (blocked) {
    ++blocked_[{from, to}];
    return;
  }
  const auto found = blocked_.find({from, to});
  if (found != blocked_.end() && --found->second == 0) blocked_.erase(found);
}

void Network::slow_links(ServerId server, std::uint32_t times) {
  if (times > 1) {
    slow_[server] = times;
  } else {
    slow_.erase(server);
  }
  change_pace();
}

void Network::spare(std::set<ServerId> servers) {
  spared_ = std::move(servers);
  change_pace();
}

// Whatever has not left yet is handed over anew; of the message that was just leaving, all of it.
void Network::change_pace() {
  for (auto& [ends, connection] : connections_) {
    connection.small_held_until = connection.large_held_until = Duration(0);
  }
  for (auto& [ends, link] : links_) {
    if (link.waiting.empty()) continue;
    link.shaper.set_cut(false);
    link.with_bulk.set_cut(false);
    for (auto next = link.waiting.begin(); next != link.waiting.end();) {
      const auto one = next++;
      const Carried& carried = one->second.carried;
      if (one->second.leaves <= events_.now()) continue;
      events_.cancel(one->second.arrives);
      const auto arrival = pass(link, carried);
      if (arrival) {
        wait(link, one->first, *arrival);
      } else {
        ++dropped_;
        link.backlog_bytes -= link_bytes(carried);
        link.waiting.erase(one);
      }
    }
  }
}

void Network::wait(Link& link, std::uint64_t number, Duration arrival) {
  Waiting& one = link.waiting.at(number);
  one.leaves = arrival - link.config.latency - route_latency(one.carried.from, one.carried.to);
  one.arrives = events_.at(arrival, [this, &link, number] {
    const auto arrived = link.waiting.extract(number);
    land(link, arrived.mapped().carried);
  });
}

void Network::cut_site(SiteId site, bool cut) {
  if (cut) {
    cut_sites_.insert(site);
  } else {
    cut_sites_.erase(site);
  }
}

void Network::cut_server(ServerId server, bool cut) {
  if (cut) {
    cut_servers_.insert(server);
  } else {
    cut_servers_.erase(server);
  }
}

void Network::heal() {
  faults_ = {};
  cut_sites_.clear();
  cut_servers_.clear();
  blocked_.clear();
  slow_.clear();
  spared_.clear();
  change_pace();
}

// A slow link is one on which everything is longer.
std::optional<Duration> Network::pass(Link& link, const Carried& carried) {
  const ServerId from = carried.from;
  const ServerId to = carried.to;
  const bool slow = !slow_.empty() && !spares(from, to);
  const std::size_t times = slow ? std::max(times_slower(from), times_slower(to)) : 1;
  return occupy(link, from, to, link_bytes(carried), times, carried.stays_behind);
}

std::optional<Duration> Network::occupy(Link& link, ServerId from, ServerId to, std::size_t bytes,
                                        std::size_t times, bool stays_behind) {
  auto arrival = link.with_bulk.pass(events_.now(), bytes * times);
  if (bytes < wire::kBulkBytes && !stays_behind) {
    arrival = link.shaper.pass(events_.now(), bytes * times);
  }
  if (arrival) *arrival += route_latency(from, to);
  return arrival;
}

void Network::send(ServerId from, ServerId to, const Frame& frame) {
  link_between(from, to);  // Its seed does not depend on which messages are lost.
  if (lost_ && lost_(from, to, *frame)) {
    ++dropped_;
    return;
  }
  // The protocols that send several copies have no exchange of bodies.
  if (testbed_ && testbed_->copies > 1) return carry({from, to, frame});
  transport_.send(from, to, frame);
}

void Network::carry(const Carried& carried) {
  const ServerId from = carried.from;
  const ServerId to = carried.to;
  Link& link = link_between(from, to);
  const std::size_t bytes = link_bytes(carried);
  if (is_cut(from, to) || link.backlog_bytes + bytes > kMaxBacklogBytes) {
    ++dropped_;
    return;
  }
  if (from.site != to.site) wide_bytes_[{from.site, to.site}] += bytes;
  count(link, from, to, bytes);
  const bool spared = spares(from, to);
  const auto arrival = pass(link, carried);
  const bool is_repeated =
      testbed_ && testbed_->copies > 1 && is_wide(from, to) && is_site_data(carried.frame);
  for (std::uint32_t copy = 1; is_repeated && copy < testbed_->copies; ++copy) {
    count(link, from, to, bytes);
    pass(link, carried);
  }
  if (arrival && uses_connections_) return carry_on_connection(link, carried, *arrival);
  if (!arrival || (!spared && random_.chance(faults_.loss_ppm))) {
    ++dropped_;
    return;
  }
  arrive_with_faults(link, carried, *arrival);
  if (!spared && random_.chance(faults_.duplicate_ppm)) arrive_with_faults(link, carried, *arrival);
}

void Network::carry_on_connection(Link& link, Carried carried, Duration when) {
  Connection& connection = connections_[{carried.from, carried.to}];
  const bool spared = spares(carried.from, carried.to);
  const bool is_open = connection.opens_at <= events_.now();
  const std::uint32_t reset_ppm = (faults_.loss_ppm + faults_.corrupt_ppm) / kFramesLostInReset;
  if (is_open && !spared && random_.chance(reset_ppm)) {
    probe<"connection between servers is reset">();
    ++connection.resets;
    // TCP and TLS take a round trip each.
    connection.opens_at =
        events_.now() + 4 * link.config.latency + random_.between(1us, kLongestRedial);
    connection.small_held_until = connection.large_held_until = Duration(0);
  }
  if (connection.opens_at > events_.now()) {
    ++dropped_;
    return;
  }
  carried.resets = connection.resets;
  Duration& held = carried.stays_behind ? connection.large_held_until : connection.small_held_until;
  if (const Duration delay = spared ? Duration(0) : draw_delay(); delay > Duration(0)) {
    held = std::max(held, when + delay);
  }
  arrive(link, std::move(carried), std::max({when, held, connection.small_held_until}));
}

Duration Network::draw_delay() {
  Duration delay{0};
  if (faults_.jitter > Duration(0)) delay += random_.between(Duration(0), faults_.jitter);
  if (random_.chance(faults_.spike_ppm)) delay += random_.between(Duration(0), faults_.spike);
  return delay;
}

// Some bits of one byte turned over.
Frame Network::damage(const Frame& frame) {
  auto copy = std::make_shared<Bytes>(*frame);
  if (!copy->empty()) {
    char& byte = (*copy)[random_.below(copy->size())];
    byte = static_cast<char>(byte ^ static_cast<char>(1 + random_.below(255)));
  }
  ++damaged_;
  return copy;
}

void Network::arrive_with_faults(Link& link, Carried carried, Duration when) {
  if (!spares(carried.from, carried.to)) {
    when += draw_delay();
    carried.damaged = random_.chance(faults_.corrupt_ppm);
  }
  arrive(link, std::move(carried), when);
}

void Network::arrive(Link& link, Carried carried, Duration when) {
  link.backlog_bytes += link_bytes(carried);
  max_backlog_bytes_ = std::max(max_backlog_bytes_, link.backlog_bytes);
  if (carried.damaged) carried.frame = damage(carried.frame);
  if (slow_.empty() && link.waiting.empty()) {
    events_.at(when, [this, &link, carried = std::move(carried)] { land(link, carried); });
    return;
  }
  link.waiting[++last_waiting_].carried = std::move(carried);
  wait(link, last_waiting_, when);
}

void Network::land(Link& link, const Carried& carried) {
  link.backlog_bytes -= link_bytes(carried);
  const bool is_reset =
      uses_connections_ && connections_[{carried.from, carried.to}].resets != carried.resets;
  if (is_reset || is_cut(carried.from, carried.to)) {
    ++dropped_;
    return;
  }
  if (carried.damaged) {
    if (deliver_damaged_) deliver_damaged_(carried.from, carried.to, carried.frame);
    return;
  }
  ++delivered_;
  transport_.arrive(carried.from, carried.to, carried.frame);
}

}  // namespace steward::sim
