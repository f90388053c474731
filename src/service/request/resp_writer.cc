#include "service/request/resp_writer.h"

#include <cstdint>
#include <string>

namespace steward::kv {
namespace {

void write_line(char type, std::string_view text, Bytes& out) {
  out += type;
  for (const char c : text) out += c == '\r' || c == '\n' ? ' ' : c;
  out += "\r\n";
}

void write_number(char type, std::int64_t number, Bytes& out) {
  out += type;
  out += std::to_string(number);
  out += "\r\n";
}

void write_blob(char type, std::string_view prefix, std::string_view text, Bytes& out) {
  write_number(type, static_cast<std::int64_t>(prefix.size() + text.size()), out);
  out += prefix;
  out += text;
  out += "\r\n";
}

void write_all(char type, int size, const Values& values, Protocol protocol, Bytes& out) {
  write_number(type, size, out);
  for (const Value& value : values.values()) write_value(value, protocol, out);
}

void write_nested_pairs(const Values& flat, Bytes& out) {
  write_number('*', flat.values_size() / 2, out);
  for (int i = 1; i < flat.values_size(); i += 2) {
    write_array_header(2, out);
    write_value(flat.values(i - 1), Protocol::kResp3, out);
    write_value(flat.values(i), Protocol::kResp3, out);
  }
}

void write_listed_map(const Values& pairs, Bytes& out) {
  write_number('%', pairs.values_size(), out);
  for (const Value& pair : pairs.values()) {
    for (const Value& part : pair.array().values()) write_value(part, Protocol::kResp3, out);
  }
}

}  // namespace

void write_array_header(std::size_t size, Bytes& out) {
  write_number('*', static_cast<std::int64_t>(size), out);
}

void write_bulk(BytesView text, Bytes& out) { write_blob('$', "", text, out); }

Bytes error_line(std::string_view message) {
  Bytes line;
  write_line('-', message, line);
  return line;
}

void write_value(const Value& value, Protocol protocol, Bytes& out) {
  const bool resp3 = protocol == Protocol::kResp3;
  switch (value.kind_case()) {
    case Value::kSimple:
      return write_line('+', value.simple(), out);
    case Value::kError:
      return write_line('-', value.error(), out);
    case Value::kInteger:
      return write_number(':', value.integer(), out);
    case Value::kBulk:
      return write_blob('$', "", value.bulk(), out);
    case Value::kArray:
      return write_all('*', value.array().values_size(), value.array(), protocol, out);
    case Value::kMap: {
      const int entries = value.map().values_size();
      return write_all(resp3 ? '%' : '*', resp3 ? entries / 2 : entries, value.map(), protocol,
                       out);
    }
    case Value::kSet:
      return write_all(resp3 ? '~' : '*', value.set().values_size(), value.set(), protocol, out);
    case Value::kVerbatim:
      return write_blob(resp3 ? '=' : '$', resp3 ? "txt:" : "", value.verbatim().text(), out);
    case Value::kReal:
      return resp3 ? write_line(',', value.real(), out) : write_bulk(value.real(), out);
    case Value::kPairs:
      if (resp3) return write_nested_pairs(value.pairs(), out);
      return write_all('*', value.pairs().values_size(), value.pairs(), protocol, out);
    case Value::kListedMap:
      if (resp3) return write_listed_map(value.listed_map(), out);
      return write_all('*', value.listed_map().values_size(), value.listed_map(), protocol, out);
    case Value::kNullArray:
      out += resp3 ? "_\r\n" : "*-1\r\n";
      return;
    case Value::kNull:
    case Value::KIND_NOT_SET:
      out += resp3 ? "_\r\n" : "$-1\r\n";
      return;
  }
}

}  // namespace steward::kv
