// Debian's indices (Packages, Sources, dpkg's status) as a draft of a catalogue.
//
// Items are versions of packages, clients their maintainers. What a package has under Depends and
// Pre-Depends are its needs; "a | b" is one need with two alternatives. A virtual package is
// whatever provides it. A need is met by the newest version that the same release has and that
// satisfies it. Alternatives from different files do not stand in for each other, unless one is
// from the package's own file. As in the report's study of Red Hat, a version also rests on the
// next older one of the same release, and the oldest on the newest of the release before.
//
// What is built rests on what it was built of: a binary package on its source; a source on each
// alternative of its Build-Depends, since nobody knows which was taken; and Built-Using names a
// source with all its binaries. What is gone of these becomes an item, which answers to their
// names.
//
// A need that nothing in its release meets makes the package incomplete. A package that dpkg has
// removed meets no need, and has none. Relations that cannot be read are refused.
#pragma once

#include <span>
#include <string>

#include "accountability/catalogue.h"

namespace steward::accountability {

struct DebianFile {
  std::string name;           // for messages
  std::uint32_t release = 0;  // from 0; files of one release stand together, the oldest first
  Bytes text;                 // from decode_text()
};

// Items are called NAME=VERSION, with more than one release NAME=VERSION@RELEASE, counted from 1.
// Beside binary packages, sources are called src:NAME=VERSION.
Result<Draft> read_debian(std::span<const DebianFile> files);

}  // namespace steward::accountability
