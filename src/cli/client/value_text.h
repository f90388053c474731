// Values and commands as text for people. Bytes that clients have chosen are safe for a terminal,
// and nothing is cut.
#pragma once

#include <string>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::cli {

using ByteList = google::protobuf::RepeatedPtrField<Bytes>;

std::string in_quotes(BytesView bytes);
std::string words_text(const ByteList& words);  // Only unusual words are in quotes.
std::string value_text(const kv::Value& value);

}  // namespace steward::cli
