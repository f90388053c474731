#include "steward/records.h"

#include "storage/records/tree.h"

namespace steward {

RecordKey RecordKey::of(BytesView name) { return {read_u64(crypto::sha256(name).view(), 0), name}; }

Records Records::in_memory() { return Records(records::Tree(std::make_shared<records::Forest>())); }
Records::Records(const records::Tree& tree) : tree_(std::make_unique<records::Tree>(tree)) {}
Records::Records(const Records& other) : Records(*other.tree_) {}
Records::~Records() = default;

Records& Records::operator=(const Records& other) {
  *tree_ = *other.tree_;
  return *this;
}

std::optional<Bytes> Records::get(RecordKey key) const { return tree_->get(key); }
std::optional<Bytes> Records::get(RecordKey key, std::size_t offset, std::size_t count) const {
  return tree_->get(key, offset, count);
}
std::optional<std::size_t> Records::length(RecordKey key) const { return tree_->length(key); }

void Records::scan(std::uint64_t from, const std::function<bool(RecordKey)>& visit) const {
  tree_->scan(from, visit);
}

void Records::put(RecordKey key, BytesView value) { tree_->put(key, value); }
void Records::append(RecordKey key, BytesView suffix) { tree_->append(key, suffix); }
bool Records::erase(RecordKey key) { return tree_->erase(key); }
std::uint64_t Records::tag(RecordKey key) const { return tree_->tag(key); }
bool Records::set_tag(RecordKey key, std::uint64_t tag) { return tree_->set_tag(key, tag); }
void Records::clear() { tree_->become({}); }

std::uint64_t Records::size() const { return tree_->size(); }
std::uint64_t Records::bytes() const { return tree_->bytes(); }
Bytes Records::digest() const { return tree_->write().link.digest.str(); }

}  // namespace steward
