// Requests of any bytes against the store get an answer within the limits, queries
// change nothing, and the pages that it hands out bring it back.
// Inputs that start with an odd byte are such pages themselves.
#include "fuzz/input.h"
#include "fuzz/kv_text.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "wire/limits.h"

using namespace steward;

namespace {

constexpr kv::HashKey kHashKey{1, 2, 3};

void check_answer(const Bytes& answer) {
  kv::Response response;
  STEWARD_CHECK(answer.size() <= limits::kMaxResultBytes);
  STEWARD_CHECK(response.ParseFromString(answer));
}

void run_requests(fuzz::Input in, Rules rules) {
  kv::KvStore store = kv::new_store(rules, kHashKey);
  SavedState saved(rules);
  saved.save(store);
  while (!in.empty()) {
    const std::uint8_t how = in.u8();
    const BytesView bytes = in.framed();
    const Bytes payload =
        (how & 1) != 0 ? fuzz::kv_request_of_text(bytes, (how & 2) != 0) : Bytes(bytes);
    check_answer(store.query_from("key", payload));
    STEWARD_CHECK(store.collect().empty());
    if ((how & 4) != 0) store.set_memory_limit(how >> 3);
    check_answer(store.apply_from({"key", {}, (how & 3) == 2}, payload));
    saved.save(store);
  }
  kv::KvStore copy = kv::new_store(rules, kHashKey);
  STEWARD_CHECK(saved.load_into(copy));
  STEWARD_CHECK(copy.size() == store.size() && copy.collect().empty());
  STEWARD_CHECK(copy.memory().used == store.memory().used);
}

void load_pages(fuzz::Input& in) {
  std::map<PageKey, Bytes> pages;
  while (!in.empty()) {
    const PageKey key = in.u16();
    pages[key] = Bytes(in.framed());
  }
  kv::Keyspace map(kHashKey);
  if (!map.load(pages)) return;
  // The buckets and the page of the limit come out as they went in. Later pages hold no keys.
  pages.erase(pages.upper_bound(kv::Keyspace::kBuckets), pages.end());
  std::vector<std::pair<Bytes, Bytes>> pairs;
  map.scan(0, [&](RecordKey key) {
    pairs.emplace_back(key.name, map.get(key.name).value());
    return true;
  });
  kv::Keyspace filled(kHashKey);
  if (map.memory().limit != 0) filled.set_limit(map.memory().limit);
  for (const auto& [name, value] : pairs) {
    const kv::Keyspace::Pair pair{name, value};
    STEWARD_CHECK(filled.put({&pair, 1}));
  }
  STEWARD_CHECK(filled.size() == map.size());
  PageChanges expected;
  for (auto& [key, content] : pages) expected.emplace(key, std::move(content));
  STEWARD_CHECK(filled.collect() == expected);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  if ((in.u8() & 1) == 0) {
    run_requests(in, Rules::newest());
    run_requests(in, Rules(3));  // the last with buckets
  } else {
    load_pages(in);
  }
  return 0;
}
