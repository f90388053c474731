#include "service/audit/order_words.h"

#include "service/audit/account.h"

namespace steward::audit {
namespace {

std::string mark_in_words(const GraphMark& mark, Rules rules) {
  const bool restarted = mark.kind() == MARK_RESTARTED && rules.has(Feature::kExposure);
  if (mark.kind() == MARK_CLIENT_FROM || restarted) {
    const Bytes key = mark.client().substr(0, kClientKeyBytes);
    const Bytes user = mark.client().substr(key.size());
    return (restarted ? "restarted:" : "client:") + to_hex(key) + (user.empty() ? "" : "/") + user +
           "@" + std::to_string(mark.from());
  }
  const char* const kind = mark.kind() == MARK_CORRUPT_UPDATE ? "corrupt:"
                           : mark.kind() == MARK_CLEARED      ? "cleared:"
                                                              : "";
  return kind + std::to_string(mark.update());
}

std::string flag_of(View view, Rules rules) {
  if (view == VIEW_CLEAN_AND_EXPOSED && rules.has(Feature::kExposure)) return " --exposed";
  return view == VIEW_CLEAN_AND_SUSPECT ? " --suspect" : "";
}

}  // namespace

std::string in_words(const Order& order, Rules rules) {
  switch (order.order_case()) {
    case Order::kMark:
      return "mark " + mark_in_words(order.mark(), rules);
    case Order::kWithdraw:
      return "unmark " + mark_in_words(order.withdraw(), rules);
    case Order::kForgive:
      return "forgive";
    case Order::kRegenerate:
      return "regenerate" + flag_of(order.regenerate(), rules);
    case Order::kAdopt:
      return "adopt" + flag_of(order.adopt().view(), rules) + " " +
             to_hex(order.adopt().digest().substr(0, 8));
    case Order::ORDER_NOT_SET:
      break;
  }
  return "nothing";
}

}  // namespace steward::audit
