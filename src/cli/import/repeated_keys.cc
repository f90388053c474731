#include "cli/import/repeated_keys.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "crypto/secret.h"
#include "service/request/key_hash.h"

namespace steward::cli::importing {
namespace {

constexpr std::size_t kMostSuspects = 1000;

// Collects the lowest hashes from `first` on, as many as fit, and notes those that occur twice.
class HashRange {
 public:
  HashRange(std::uint64_t first, std::size_t capacity, std::set<std::uint64_t>& suspects)
      : first_(first), capacity_(capacity), suspects_(suspects) {
    hashes_.reserve(capacity);
  }

  void add(std::uint64_t hash) {
    if (hash < first_ || hash > last_) return;
    hashes_.push_back(hash);
    if (hashes_.size() < capacity_) return;
    note_suspects();
    hashes_.resize(capacity_ * 3 / 4);
    last_ = hashes_.back();
  }

  // Returns the hash up to which it has seen all.
  std::uint64_t finish() {
    note_suspects();
    return last_;
  }

 private:
  void note_suspects() {
    std::ranges::sort(hashes_);
    for (std::size_t i = 1; i < hashes_.size() && suspects_.size() < kMostSuspects; ++i) {
      if (hashes_[i] == hashes_[i - 1]) suspects_.insert(hashes_[i]);
    }
  }

  const std::uint64_t first_;
  const std::size_t capacity_;
  std::set<std::uint64_t>& suspects_;
  std::uint64_t last_ = UINT64_MAX;
  std::vector<std::uint64_t> hashes_;
};

}  // namespace

Status find_repeated_keys(const std::function<Status(const NameVisitor&)>& list, Findings& findings,
                          std::size_t most_hashes) {
  kv::HashKey seed{};  // It is random, so that no file can crowd out the real suspects.
  std::ranges::copy(crypto::SecretBytes::random(seed.size()).view(), seed.begin());
  std::set<std::uint64_t> suspects;
  std::uint64_t first = 0;
  do {
    HashRange range(first, most_hashes, suspects);
    Status listed = list([&](const Bytes& name) { range.add(kv::hash_of(seed, name)); });
    if (!listed) return listed;
    first = range.finish() + 1;
  } while (first != 0 && suspects.size() < kMostSuspects);
  if (suspects.empty()) return {};
  std::map<Bytes, std::uint64_t> writes;
  return list([&](const Bytes& name) {
    if (suspects.contains(kv::hash_of(seed, name)) && ++writes[name] == 2) {
      findings.add(Finding::kRepeatedKey, in_quotes(name));
    }
  });
}

}  // namespace steward::cli::importing
