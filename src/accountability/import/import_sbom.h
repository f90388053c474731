// Bills of materials (sbom.h) as a draft of a catalogue.
//
// Items are components, clients who supplied them. An item needs all that it is linked to: SBOMs
// know no alternatives. Within a file, components with equal purls are one item; without purls,
// those of which all else is equal. Each file has items of its own, since one package may have been
// given other dependencies in each product. An item rests on the product of another file that it
// is.
//
// A product rests on all that its file lists, unless that says that its dependencies are not known.
// A link to what no file describes makes an item incomplete.
#pragma once

#include <string>
#include <vector>

#include "accountability/catalogue.h"
#include "accountability/import/format.h"

namespace steward::accountability {

struct SbomFile {
  std::string name;  // for messages
  Format format = Format::kUnknown;
  Bytes text;
};

// Items are called NAME=VERSION or NAME; with #1, #2 where a file has several of these, and with
// @FILE-NUMBER from 1 where there are several files. `are_releases`: each follows the one before
// it, and a package rests on what it was there, the report's rule for consecutive distributions.
Result<Draft> read_sboms(std::vector<SbomFile> files, bool are_releases);

}  // namespace steward::accountability
