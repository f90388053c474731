// The limits of a request (docs/protocols/clients.md#limits-on-results-and-work). The results of
// updates depend on them, so they change only with a feature.
#pragma once

#include <cstddef>
#include <cstdint>

#include "wire/limits.h"

namespace steward::kv {

// More commands in one request are refused: the shortest replies of all must fit into one result.
inline constexpr int kMaxRequestCommands = 1 << 16;

// Work is counted in units of about a nanosecond; the handlers have the prices.
// No further search or metered command begins in a pipeline that has cost so much.
inline constexpr std::uint64_t kMaxRequestWork = 4'000'000;
// The same for a transaction, and for all updates of one client key in one batch. It is also the
// most that one KEYS may cost in a request with a reservation.
inline constexpr std::uint64_t kMaxBatchWork = 16'000'000;
// One command on collections, and a transaction before such a command, may cost so much.
inline constexpr std::uint64_t kMaxCollectionWork = 128'000'000;
// Operators can multiply the budgets of a command, a script and a transaction by up to so much. One
// command on collections then holds up the cluster for about a second.
inline constexpr std::uint32_t kMaxWorkFactor = 8;

// The provenance log keeps the source of each script that writes in place of its digest. No further
// script of a request begins beyond this many such bytes, which only a raised budget can reach.
inline constexpr std::size_t kMaxKeptSourceBytes = 1 << 20;
// The rest is for the request's last script and its context.
inline constexpr std::size_t kMaxKeptRequestBytes =
    limits::kMaxUpdateBytes + kMaxKeptSourceBytes + (768 << 10);

// These writes may exceed maxmemory by so many bytes (docs/protocols/collections.md#a-full-store).
// Each reserve includes the smaller ones, so that using up one leaves room for the next.
inline constexpr std::uint64_t kReserveForWorkers = 8 << 20;
inline constexpr std::uint64_t kReserveForMoves = 16 << 20;
inline constexpr std::uint64_t kReserveForReturns = 32 << 20;

}  // namespace steward::kv
