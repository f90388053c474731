// service/audit: whatever users and operators ask, also in the wrong order and about updates that
// are not there, gets an answer within the limits; queries change nothing; and the pages that the
// service hands out bring back the same account.
// Inputs that start with an odd byte are such pages themselves.
#include "fuzz/input.h"
#include "fuzz/kv_text.h"
#include "service/audit/audited_service.h"
#include "service/exchange/provenance.h"
#include "service/store/kv_store.h"
#include "service/testing/as_a_server.h"
#include "wire/limits.h"

using namespace steward;

namespace {

constexpr std::uint64_t kHistory = 4;         // so few that the base moves
constexpr std::uint64_t kMemoryBytes = 8192;  // and the graph forgets
constexpr PageKey kPart = 1 << 20;            // as in audited_service.cc
const std::vector<Bytes> kClients{Bytes(32, 'e'), Bytes(32, 'a'), Bytes(32, 'b'),
                                  Bytes(32, 'o')};  // the last gives orders

std::unique_ptr<audit::AuditedService> fresh() {
  auto service =
      std::make_unique<audit::AuditedService>(std::make_unique<kv::KvStore>(kv::HashKey{1, 2, 3}),
                                              audit::AuditOptions{kHistory, kMemoryBytes});
  service->set_roles({.inspectors = {kClients.back()}});
  follow_rules(*service);
  return service;
}

class Run {
 public:
  void step(fuzz::Input& in) {
    const Bytes client = kClients[in.u8() % kClients.size()];
    const std::uint8_t what = in.u8() % 8;
    if (what == 6) return reload();
    const Bytes payload = what == 7 ? Bytes(in.framed()) : request(what, in).SerializeAsString();
    saved_.save(*service_);
    check(service_->query_from(client, payload));
    STEWARD_CHECK(service_->collect().empty());
    check(service_->apply_from({client, payload, client == kClients.back()}, payload));
  }

  void reload() {
    auto copy = fresh();
    saved_.save(*service_);
    STEWARD_CHECK(saved_.load_into(*copy));
    STEWARD_CHECK(copy->account()->digest == service_->account()->digest);
    STEWARD_CHECK(copy->collect().empty());
    service_ = std::move(copy);
  }

 private:
  audit::Request request(std::uint8_t what, fuzz::Input& in) {
    audit::Request out;
    switch (what) {
      case 0:
        out.set_service(fuzz::kv_request_of_text(in.framed(), false));
        for (const char update : in.framed()) {
          if (update < 0) out.set_read_before(static_cast<std::uint8_t>(update) % 64);
          if (update < -64) out.set_adoptions(static_cast<std::uint8_t>(update) % 4);
          *out.add_any_of()->add_all_of() = dependency(static_cast<std::uint8_t>(update));
        }
        break;
      case 1:
        *out.mutable_order()->mutable_mark() = mark(in);
        break;
      case 2:
        *out.mutable_order()->mutable_withdraw() = mark(in);
        break;
      case 3:
        out.mutable_order()->set_regenerate(static_cast<audit::View>(in.u8() % 4));
        break;
      case 4:
        *out.mutable_order()->mutable_adopt() = adoption(in);
        break;
      default:
        *out.mutable_question() = question(in);
    }
    return out;
  }

  audit::Dependency dependency(std::uint8_t update) const {
    const audit::Account& account = service_->graph();
    if (update < account.graph().end()) return account.dependency(update);
    audit::Dependency out;
    out.set_update(update);
    return out;
  }

  static audit::GraphMark mark(fuzz::Input& in) {
    audit::GraphMark out;
    out.set_kind(static_cast<audit::MarkKind>(in.u8() % 5));
    out.set_update(in.u8());
    out.set_client(kClients[in.u8() % kClients.size()]);
    out.set_from(in.u8());
    return out;
  }

  static audit::Question question(fuzz::Input& in) {
    audit::Question out;
    const std::uint8_t what = in.u8() % 4;
    const std::uint8_t update = in.u8();
    if (what == 0) out.set_overview(true);
    if (what == 1) out.set_affected_from(update);
    if (what == 2) out.set_explain(update);
    if (what == 3) out.set_export_from(update);
    return out;
  }

  // Of what the service says that it has regenerated, unless the input wants another digest.
  audit::Adoption adoption(fuzz::Input& in) const {
    audit::Request ask;
    ask.mutable_question()->set_overview(true);
    audit::Response seen;
    STEWARD_CHECK(
        seen.ParseFromString(service_->query_from(kClients.back(), ask.SerializeAsString())));
    audit::Adoption out;
    out.set_view(static_cast<audit::View>(in.u8() % 4));
    for (const audit::Regenerated& one : seen.answer().overview().regenerated()) {
      if (one.view() != out.view()) continue;
      out.set_upto(one.upto());
      out.set_digest(one.digest());
    }
    if (in.u8() % 4 == 3) out.set_digest("another");
    return out;
  }

  // As a gateway takes it, too.
  void check(const Bytes& answer) {
    audit::Response response;
    STEWARD_CHECK(answer.size() <= limits::kMaxResultBytes && response.ParseFromString(answer));
    (void)provenance_.result(answer);
    STEWARD_CHECK(provenance_.size() <= limits::kMaxDependencies);
  }

  std::unique_ptr<audit::AuditedService> service_ = fresh();
  SavedState saved_;
  audit::Provenance provenance_;
};

// Pages count only when a quorum certified them, so what was taken is not run from there.
void load_pages(fuzz::Input& in) {
  std::map<PageKey, Bytes> pages;
  while (!in.empty()) {
    const PageKey part = in.u8() % 15 * kPart;
    pages[part + in.u16()] = Bytes(in.framed());
  }
  const auto service = fresh();
  if (!service->load(pages)) return;
  STEWARD_CHECK(service->collect().empty() && service->account().has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  if ((in.u8() & 1) != 0) {
    load_pages(in);
    return 0;
  }
  Run run;
  while (!in.empty()) run.step(in);
  run.reload();
  return 0;
}
