#include "sim/gateways/resp_reader.h"

#include <charconv>
#include <cstdint>

namespace steward::sim {
namespace {

// These return false if more bytes are needed.
bool take_resp(BytesView& input, kv::Value& value);

bool take_resp_bulk(BytesView& input, std::size_t size, kv::Value& value) {
  if (input.size() < size + 2) return false;
  value.set_bulk(Bytes(input.substr(0, size)));
  if (input.substr(size, 2) != "\r\n") value.set_error("GARBLED end of a string");
  input.remove_prefix(size + 2);
  return true;
}

bool take_resp_array(BytesView& input, std::int64_t size, kv::Values& array) {
  for (; size > 0; --size) {
    if (!take_resp(input, *array.add_values())) return false;
  }
  return true;
}

bool take_resp(BytesView& input, kv::Value& value) {
  const std::size_t end = input.find("\r\n", 1);
  if (end == BytesView::npos) return false;
  const char type = input[0];
  const Bytes line(input.substr(1, end - 1));
  input.remove_prefix(end + 2);
  std::int64_t number = 0;
  std::from_chars(line.data(), line.data() + line.size(), number);
  if (type == '+') {
    value.set_simple(line);
  } else if (type == ':') {
    value.set_integer(number);
  } else if (type == ',') {
    value.set_bulk(line);
  } else if (type == '_' || number < 0) {
    value.mutable_null();
  } else if (type == '$') {
    return take_resp_bulk(input, static_cast<std::size_t>(number), value);
  } else if (type == '*' || type == '>' || type == '%') {
    return take_resp_array(input, type == '%' ? 2 * number : number, *value.mutable_array());
  } else {
    value.set_error(type == '-' ? line : "GARBLED " + line);
  }
  return true;
}

}  // namespace

std::optional<kv::Value> RespReader::next() {
  BytesView rest = input_;
  kv::Value value;
  if (!take_resp(rest, value)) return std::nullopt;
  input_.erase(0, input_.size() - rest.size());
  return value;
}

}  // namespace steward::sim
