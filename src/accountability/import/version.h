// Versions, compared by the rules of their ecosystem, which is a type of package URLs:
//
//   deb                                   Debian Policy
//   rpm                                   rpmvercmp, with epoch and release
//   npm, cargo, golang, nuget, hex, pub   Semantic Versioning
//   pypi, maven, gem, apk, all others     numbers, and the words for what comes before a release
//                                         (dev, alpha, beta, milestone, rc, snapshot) or after it
#pragma once

#include <string_view>

namespace steward::accountability {

// Negative, zero or positive, as `a` is older than, the same as, or newer than `b`. Any text has a
// place in the order.
int compare_versions(std::string_view ecosystem, std::string_view a, std::string_view b);

// One version: no range, pattern or word such as "latest".
bool is_plain_version(std::string_view text);

// Whether it stands for several versions, like ^2.0 or 2.x. A word such as "main" does not.
bool is_range(std::string_view text);

// Whether it looks like the hash of a commit, which says nothing about a release.
bool is_commit(std::string_view text);

// Whether `tag` may stand for `version` where the ecosystem has moving tags: v45 for 45.0.7.
bool is_moving_tag_of(std::string_view ecosystem, std::string_view tag, std::string_view version);

// Whether `version` is newer than `first` and older than `last`, whatever their epochs.
bool is_between(std::string_view ecosystem, std::string_view version, std::string_view first,
                std::string_view last);

// Whether they differ only in a suffix that may name a build: 2.1.0+cpu and 2.1.0, or 1.9.redhat-1
// and 1.9.RELEASE. Suffixes that differ in a counter, such as 1.9-1 and 1.9-2, are two versions.
bool are_builds_of_one_version(std::string_view a, std::string_view b);

// Whether `version` is a distribution's packaging of `upstream`: 1:5.6.0-2+b1 of 5.6.0, or of
// 5.6.0-2. 5.6.1+really5.4.5-1 is one of 5.4.5.
bool is_packaging_of(std::string_view ecosystem, std::string_view version,
                     std::string_view upstream);

}  // namespace steward::accountability
