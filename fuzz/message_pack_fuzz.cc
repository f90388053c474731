// A script unpacks any bytes with `cmsgpack`. The sanitizers see a script's arena as one block, so
// the script itself checks that the library stays within its input.
#include <array>
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "service/script/interpreter.h"

using namespace steward;

namespace {

// Packing replaces deep tables by nil, which cannot be unpacked as a key.
constexpr BytesView kScript = R"(
  local input, offset, all = ARGV[1], 0, {}
  while offset >= 0 and #input > 0 do
    local ok, next_offset, value = pcall(cmsgpack.unpack_one, input, offset)
    if not ok then break end
    assert(next_offset == -1 or (next_offset > offset and next_offset < #input))
    local shortened = input:sub(offset + 1, next_offset - 1)
    assert(shortened == '' or not pcall(cmsgpack.unpack, shortened))
    all[#all + 1] = cmsgpack.pack(value)
    local has_returned, again = pcall(cmsgpack.unpack, all[#all])
    assert(has_returned or again == 'table index is nil')
    assert(again == value or value ~= value or type(value) == 'table')
    offset = next_offset
  end
  assert(offset == -1 or input == '' or not pcall(cmsgpack.unpack, input))
  return table.concat(all))";

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static std::array<script::Interpreter, 2> servers;  // Their arenas have different addresses.
  const std::array arguments = {BytesView(reinterpret_cast<const char*>(data), size)};
  const script::Outcome one = servers[0].run(Rules::newest(), kScript, {}, arguments, {});
  const script::Outcome other = servers[1].run(Rules::newest(), kScript, {}, arguments, {});
  STEWARD_CHECK(one.reply.kind == script::Reply::Kind::kBulk ||
                one.end == script::Outcome::End::kOverLimit);
  STEWARD_CHECK(one.reply.text == other.reply.text && one.work == other.work);
  return 0;
}
