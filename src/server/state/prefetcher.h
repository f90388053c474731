// Has the records that requests will need read in the background, while the disk is cold
// (docs/protocols/storage.md#reading-ahead). It changes no replicated state, and its credit is full
// whenever the server is opened. Not thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "service/built_in.h"
#include "storage/records/forest.h"
#include "wire/batch.h"

namespace steward::state {

class Prefetcher {
 public:
  // The bounds for one batch or query, and for the credit.
  static constexpr std::size_t kMostRecords = 4096;
  static constexpr std::size_t kMostBytes = 1 << 20;
  // An update may be seen when it arrives, when it is forwarded, and in several proposals.
  static constexpr std::size_t kCreditFactor = 4;

  // Both outlive this object. Without a service, it does nothing.
  Prefetcher(BuiltInService* service, const records::Forest& forest)
      : service_(service), forest_(forest) {}

  // An update that may never be ordered spends a credit, which only executed batches earn. A faulty
  // sender can therefore add only a fixed multiple to the work for those.
  bool has_credit(std::size_t bytes = 0) const { return is_active() && credit_.covers(bytes); }
  void expect(BytesView signed_update);

  void before_batch(const wire::Batch& batch);
  // The reading ends when the result is released. A query may be refused or cut short, and its
  // client is charged only for the time that it runs. `is_batch` means a client-side batch.
  [[nodiscard]] std::shared_ptr<const void> before_query(BytesView payload, bool is_batch) const;

 private:
  struct Allowance {
    std::size_t records = kMostRecords;
    std::size_t bytes = kMostBytes;  // to be parsed

    bool covers(std::size_t size) const { return records > 0 && size <= bytes; }
  };

  bool is_active() const { return service_ != nullptr && forest_.is_cold(); }
  void add_update_of_batch(BytesView signed_update, Allowance& left);
  void add_update(BytesView signed_update, Allowance& left) const;
  void add_requests(BytesView payload, bool is_batch, Allowance& left,
                    const records::Asker& asker = {}) const;

  BuiltInService* const service_;
  const records::Forest& forest_;
  Allowance credit_;
  // The updates that were read ahead and have not run yet, each with the number of its records.
  std::map<crypto::Digest, std::size_t> expected_;
};

}  // namespace steward::state
