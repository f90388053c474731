// What a server says about a request to the store that it has executed, in either of its forms
// (request_form.h). Both functions are pure.
#pragma once

#include "common/bytes.h"
#include "common/time.h"

namespace steward::audit {

// These two are as BuiltInService::error_in and BuiltInService::claim_of.
Bytes first_error_in(BytesView payload, BytesView result);
Bytes make_claim(BytesView nonce, UnixMs time, BytesView payload, BytesView result);

}  // namespace steward::audit
