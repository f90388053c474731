#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>
#include <nghttp2/nghttp2.h>

#include <map>
#include <utility>

#include "common/check.h"
#include "peers/speaker.h"
#include "peers/values.h"

namespace steward::bench {
namespace {

using Byte = std::uint8_t;

nghttp2_nv header(BytesView name, BytesView value) {
  const auto raw = [](BytesView text) {
    return reinterpret_cast<Byte*>(const_cast<char*>(text.data()));
  };
  return {raw(name), raw(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// A PutRequest or a RangeRequest.
void encode(const Request& request, bool serializable, Bytes& into) {
  using Format = google::protobuf::internal::WireFormatLite;
  enum { kKey = 1, kValue = 2, kSerializable = 7 };
  google::protobuf::io::StringOutputStream stream(&into);
  google::protobuf::io::CodedOutputStream out(&stream);
  Format::WriteBytes(kKey, request.key, &out);
  if (!request.value.empty()) Format::WriteBytes(kValue, request.value, &out);
  if (serializable) Format::WriteBool(kSerializable, true, &out);
}

class Etcd final : public Speaker {
 public:
  explicit Etcd(const Plan& plan) : serializable_(!plan.linearizable) {
    nghttp2_session_callbacks* callbacks = nullptr;
    STEWARD_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    STEWARD_CHECK(nghttp2_session_client_new(&session_, callbacks, this) == 0);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  }
  ~Etcd() override { nghttp2_session_del(session_); }

  void ask(const Request& request, Bytes& out) override {
    const bool writes = !request.value.empty();
    const nghttp2_nv headers[] = {
        header(":method", "POST"),
        header(":scheme", "http"),
        header(":authority", "localhost"),
        header(":path", writes ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Range"),
        header("content-type", "application/grpc"),
        header("te", "trailers")};
    const nghttp2_data_provider body{{}, give_body};
    const int stream =
        nghttp2_submit_request(session_, nullptr, headers, std::size(headers), &body, nullptr);
    STEWARD_CHECK(stream > 0);
    Bytes message;
    encode(request, serializable_ && !writes, message);
    calls_[stream].writes = writes;
    calls_[stream].due = request.due;
    append_u8(calls_[stream].body, 0);  // not compressed
    append_framed(calls_[stream].body, message);
    drain(out);
  }

  std::vector<double> hear(BytesView in, Bytes& out) override {
    STEWARD_CHECK(nghttp2_session_mem_recv(session_, reinterpret_cast<const Byte*>(in.data()),
                                           in.size()) >= 0);
    drain(out);
    return std::exchange(answered_, {});
  }

 private:
  struct Call {
    Bytes body;  // yet to be sent
    std::size_t heard = 0;
    double due = 0;
    bool writes = false;
  };

  void drain(Bytes& out) {
    const Byte* data = nullptr;
    for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &data)) > 0;) {
      out.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
    }
  }

  static ssize_t give_body(nghttp2_session*, int stream, Byte* into, std::size_t room,
                           std::uint32_t* flags, nghttp2_data_source*, void* self) {
    Bytes& body = static_cast<Etcd*>(self)->calls_.at(stream).body;
    const std::size_t size = body.copy(reinterpret_cast<char*>(into), room);
    if (body.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }

  static int on_data(nghttp2_session*, Byte, int stream, const Byte*, std::size_t size,
                     void* self) {
    static_cast<Etcd*>(self)->calls_.at(stream).heard += size;
    return 0;
  }

  // A call that has failed has no message.
  static int on_close(nghttp2_session*, int stream, std::uint32_t, void* self) {
    Etcd& etcd = *static_cast<Etcd*>(self);
    const Call call = std::move(etcd.calls_.extract(stream).mapped());
    STEWARD_CHECK(call.heard > (call.writes ? 0 : kValueBytes));
    etcd.answered_.push_back(call.due);
    return 0;
  }

  const bool serializable_;
  nghttp2_session* session_ = nullptr;
  std::map<int, Call> calls_;
  std::vector<double> answered_;
};

}  // namespace

std::unique_ptr<Speaker> speak_etcd(const Plan& plan) { return std::make_unique<Etcd>(plan); }

}  // namespace steward::bench
