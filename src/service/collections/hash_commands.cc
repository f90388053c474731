// These commands set the fields of a hash.

#include <string>

#include "service/collections/handlers.h"
#include "service/kv/command_table.h"
#include "service/kv/long_float.h"

namespace steward::kv {
namespace {

// A missing field counts as 0. A value that is too long for a number is not read.
BytesView number_in_field(const Collection& hash, BytesView name) {
  const auto field = hash.find(name);
  if (!field) return "0";
  return field->value_length() <= kLongestNumber ? field->value() : BytesView();
}

}  // namespace

void run_hset(CollectionCall& call, Value& reply) {
  if (call.words() % 2 == 1) call.fail("ERR " + arity_error(call.spec()));
  Collection& hash = call.open();
  if (call.name() == "hsetnx" && hash.find(call.text(2))) return set_count(reply, 0);
  std::uint64_t added = 0;
  for (int i = 2; i < call.words() && call.goes_on(); i += 2) {
    call.allow_descent(hash, call.text(i).size() + call.text(i + 1).size());
    if (hash.put(call.text(i), call.text(i + 1))) ++added;
  }
  call.changed(1, "hset");
  call.name() == "hmset" ? set_ok(reply) : set_count(reply, added);
}

void run_hincrby(CollectionCall& call, Value& reply) {
  const std::int64_t change = call.integer(3);
  Collection& hash = call.open();
  const auto before = parse_integer(number_in_field(hash, call.text(2)));
  if (!before) return call.fail("ERR hash value is not an integer");
  std::int64_t sum = 0;
  if (__builtin_add_overflow(*before, change, &sum)) {
    return call.fail("ERR increment or decrement would overflow");
  }
  hash.put(call.text(2), std::to_string(sum));
  call.changed(1, "hincrby");
  set_integer(reply, sum);
}

void run_hincrbyfloat(CollectionCall& call, Value& reply) {
  call.charge(kPricePerSum);
  if (!is_float(call.text(3))) return call.fail(kNotAFloat);
  if (is_infinity(call.text(3))) return call.fail("ERR value is NaN or Infinity");
  Collection& hash = call.open();
  const BytesView before = number_in_field(hash, call.text(2));
  if (!is_float(before)) return call.fail("ERR hash value is not a float");
  const auto sum = add_floats(before, call.text(3));
  if (!sum) return call.fail(kSumNotFinite);
  hash.put(call.text(2), *sum);
  call.changed(1, "hincrbyfloat");
  reply.set_bulk(*sum);
}

}  // namespace steward::kv
