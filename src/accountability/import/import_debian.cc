#include "accountability/import/import_debian.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <tuple>

#include "accountability/import/alias.h"
#include "accountability/import/debian_paragraph.h"
#include "accountability/import/debian_version.h"
#include "accountability/import/name_limit.h"
#include "accountability/import/plain_text.h"

namespace steward::accountability {
namespace {

// Real ones have kilobytes.
constexpr std::size_t kMaxParagraphBytes = 16 << 20;

// To meet the needs of one release: each may have to be held against each package. A step is a look
// at one with short names.
constexpr std::uint64_t kMaxSteps = 1 << 25;
constexpr std::size_t kBytesOfStep = 32;

struct Package : Paragraph {
  std::size_t file = 0;  // among the draft's notes
  ItemIndex item = 0;

  // What it was built of.
  std::pair<std::string_view, std::string_view> its_source() const {
    if (is_source() || source.empty()) return {package, version};
    std::string_view rest = source;  // NAME, or NAME (VERSION)
    const std::string_view name = trim(take_until(rest, '('));
    return {name, rest.empty() ? version : trim(take_until(rest, ')'))};
  }
};

Status read_packages(const DebianFile& file, Draft& draft, std::deque<Package>& packages) {
  FileNotes& notes = draft.notes.files.emplace_back();
  notes.name = file.name;
  std::string_view last;
  const auto wrong = [&](ErrorCode code, const std::string& what) {
    const std::string place =
        last.empty() ? "the first paragraph" : "the paragraph after package " + clean_name(last);
    return Error{code, fmt::format("{}: {} {}", file.name, place, what)};
  };
  for (std::string_view text = file.text;;) {
    const std::string_view paragraph = take_paragraph(text);
    if (paragraph.empty()) return {};
    if (paragraph.size() > kMaxParagraphBytes) {
      return wrong(
          ErrorCode::kTooLarge,
          fmt::format("is longer than {} MiB; is this a Packages file?", kMaxParagraphBytes >> 20));
    }
    auto one = parse_paragraph(paragraph);
    // A paragraph without a version either is more likely the rest of the one before it.
    const bool is_alone = last.empty() && text.empty();
    if (one && one->package.empty() && !one->version.empty() && !is_alone) {
      one->package = "(no name)";
      ++notes.unknown["an entry without a name"];
    }
    if (!one || one->package.empty() || (one->version.empty() && !one->is_removed())) {
      return wrong(ErrorCode::kBadInput,
                   "has no Package or no Version, or a field twice; is this a Packages file?");
    }
    if (std::max(one->package.size(), one->version.size()) > kMaxNameBytes) {
      return wrong(ErrorCode::kBadInput,
                   fmt::format("has a Package or Version of more than {} bytes", kMaxNameBytes));
    }
    last = one->package;
    notes.format = one->is_source()      ? "Debian Sources"
                   : one->status.empty() ? "Debian Packages"
                                         : "dpkg's status";
    for (std::size_t i = 0; i < one->skipped.size(); ++i) {
      if (one->skipped[i] > 0) notes.skipped[std::string(kSkippedFields[i])] += one->skipped[i];
    }
    if (one->is_removed()) ++notes.skipped["packages that are not installed"];
    if (!one->version.empty()) packages.push_back({*one, draft.notes.files.size() - 1, 0});
  }
}

// The packages of one release, and who can meet a need in it.
class Release {
 public:
  Release(std::deque<Package> packages, std::uint32_t number, std::string suffix, Draft& draft)
      : packages_(std::move(packages)),
        number_(number),
        suffix_(std::move(suffix)),
        draft_(draft) {}

  // `before` may be null.
  Status add(const Release* before) {
    has_binaries_ = !std::ranges::all_of(packages_, &Package::is_source);
    has_several_files_ = !packages_.empty() && packages_.front().file != packages_.back().file;
    for (std::size_t i = 0; i < packages_.size(); ++i) {
      if (Status status = add_item(i); !status) return status;
    }
    link_versions(&Release::binaries_, before);
    link_versions(&Release::sources_, before);
    // The newest version of each package first.
    for (auto& [name, providers] : providers_) {
      std::sort(providers.begin(), providers.end(), [this](const Provider& a, const Provider& b) {
        const Package& left = packages_[a.package];
        const Package& right = packages_[b.package];
        if (left.package != right.package) return left.package < right.package;
        return compare_debian_versions(left.version, right.version) > 0;
      });
    }
    for (const Package& package : packages_) {
      if (Status status = package.is_removed() ? Status() : add_needs(package); !status)
        return status;
    }
    return {};
  }

 private:
  struct Provider {
    std::size_t package;
    std::string_view version;  // empty: none, which satisfies no relation
  };
  using Versions = std::map<std::string_view, std::vector<std::size_t>>;  // sorted: oldest first
  using Offers = std::map<std::size_t, Need>;  // the alternatives of a need, by file
  using NameAndVersion = std::pair<std::string_view, std::string_view>;

  FileNotes& notes_of(const Package& package) { return draft_.notes.files[package.file]; }
  Facts& facts_of(ItemIndex item) { return draft_.entries[item].facts; }

  ItemIndex new_item(const std::string& name, std::string_view version,
                     std::string_view maintainer) {
    const ItemIndex item =
        draft_.add_package(name, version, suffix_, maintainer, "maintainer", number_);
    facts_of(item).ecosystem = "deb";
    if (maintainer.size() > kMaxNameBytes) {  // It is shortened, which limit_names() counts.
      add_alias(facts_of(item).aliases,
                {"client:" + std::string(maintainer.substr(0, kMaxNameBytes)), ""});
    }
    return item;
  }

  // One that comes again, as for another architecture, adds what it needs and provides.
  Status add_item(std::size_t index) {
    Package& package = packages_[index];
    const bool is_source = package.is_source();
    const auto [known, is_new] =
        items_.try_emplace({is_source, package.package, package.version}, Known{});
    if (is_new) {
      const std::string name =
          (is_source && has_binaries_ ? "src:" : "") + std::string(package.package);
      known->second.item = new_item(name, package.version, package.maintainer);
      ++notes_of(package).items;
    } else {
      ++draft_.notes.duplicates;
    }
    package.item = known->second.item;
    Facts& facts = facts_of(package.item);
    const auto [source, source_version] = package.its_source();
    if (is_new)
      add_alias(facts.aliases, {"src:" + std::string(source), std::string(source_version)});
    if (const auto sum = parse_checksum(package.sha256)) add_alias(facts.aliases, *sum);
    for (const std::string_view uploader : parts_of(package.uploaders, ",")) {
      add_alias(facts.aliases, {"client:" + std::string(uploader), ""});
    }
    if (package.is_removed()) return {};
    if (!is_source && package.architecture != "all") architectures_.insert(package.architecture);
    facts.is_essential |= is_same_word(package.essential, "yes");
    if (is_source != has_binaries_) offered_[package.package].push_back(index);
    if (!std::exchange(known->second.is_there, true)) {
      (is_source ? sources_ : binaries_)[package.package].push_back(index);
      built_of_[package.its_source()].push_back(index);
    }
    return add_provides(index);
  }

  // Without binaries, a source stands for those that it makes.
  Status add_provides(std::size_t index) {
    const Package& package = packages_[index];
    for (const std::string_view name : parts_of(package.binary, ",")) {
      if (!has_binaries_) providers_[name].push_back({index, package.version});
      add_alias(
          facts_of(package.item).aliases,
          {(has_binaries_ ? "makes:" : "") + std::string(name), std::string(package.version)});
    }
    for (const std::string_view part : parts_of(package.provides, ",")) {
      const auto relation = parse_relation(part);
      if (!relation) return unreadable(package, "Provides", part);
      providers_[relation->name].push_back({index, relation->version});
    }
    return {};
  }

  void link_versions(Versions Release::*all, const Release* before) {
    for (auto& [name, versions] : this->*all) {
      std::sort(versions.begin(), versions.end(), [this](std::size_t a, std::size_t b) {
        return compare_debian_versions(packages_[a].version, packages_[b].version) < 0;
      });
      for (std::size_t i = 1; i < versions.size(); ++i) {
        add_need(packages_[versions[i]], {packages_[versions[i - 1]].item});
      }
      if (before == nullptr) continue;
      const auto older = (before->*all).find(name);
      if (older == (before->*all).end()) continue;
      add_need(packages_[versions.front()], {before->packages_[older->second.back()].item});
    }
  }

  Error unreadable(const Package& package, const char* field, std::string_view part) {
    return bad_input(fmt::format("{}: the {} of {} cannot be read at \"{}\"",
                                 notes_of(package).name, field, clean_name(package.package),
                                 clean_name(part.substr(0, 60))));
  }

  Status check_steps(const Package& package) const {
    if (steps_ <= kMaxSteps) return {};
    return Error{ErrorCode::kTooLarge,
                 fmt::format("too many packages need and provide the same: given up at {} after {} "
                             "steps; import fewer files as one release",
                             clean_name(package.package), kMaxSteps)};
  }

  Status add_needs(const Package& package) {
    for (const std::string_view field :
         {package.pre_depends, package.depends, package.build_depends, package.build_depends_arch,
          package.build_depends_indep}) {
      for (const std::string_view group : parts_of(field, ",")) {
        if (Status status = add_group(package, group); !status) return status;
      }
    }
    for (const std::string_view field : {package.built_using, package.static_built_using}) {
      for (const std::string_view part : parts_of(field, ",")) {
        const auto source = parse_relation(part);
        if (!source) return unreadable(package, "Built-Using", part);
        add_built_using(package, *source);
        if (Status status = check_steps(package); !status) return status;
      }
    }
    if (package.is_source() || sources_.empty()) return {};
    const auto [name, version] = package.its_source();
    const auto source = items_.find({true, name, version});
    if (source == items_.end()) {
      give_up(package, "its source");
    } else {
      add_need(package, {source->second.item});
      ++notes_of(package).followed;
    }
    return {};
  }

  Status add_group(const Package& package, std::string_view group) {
    Offers offers;
    for (const std::string_view part : parts_of(group, "|")) {
      const auto relation = parse_relation(part);
      if (!relation) return unreadable(package, "dependencies", part);
      // The version of a binary need not be that of its source.
      meet(has_binaries_ ? *relation : Relation{relation->name, {}, {}}, offers);
      if (Status status = check_steps(package); !status) return status;
    }
    if (!offers.empty()) {
      ++notes_of(package).followed;
      add_offers(package, std::move(offers));
    } else if (may_apply(group)) {
      give_up(package, group);
    } else {
      ++notes_of(package).skipped["needs on other architectures"];
    }
    return {};
  }

  // One more file must not clear a package. So the offers of each file are a need of their own, to
  // which only the package's own file adds alternatives.
  void add_offers(const Package& package, Offers offers) {
    const auto own = offers.find(package.file);
    std::set<Need> needs;
    for (auto& [file, need] : offers) {
      if (package.is_source()) {
        for (const ItemIndex item : need) needs.insert({item});
        continue;
      }
      if (own != offers.end()) std::ranges::copy(Need(own->second), std::back_inserter(need));
      std::ranges::sort(need);
      need.erase(std::unique(need.begin(), need.end()), need.end());
      needs.insert(need);
    }
    for (const Need& need : needs) add_need(package, need);
  }

  // Unless each alternative is for other architectures than the release has binaries of.
  bool may_apply(std::string_view group) const {
    for (std::string_view part : parts_of(group, "|")) {
      (void)take_until(part, '[');
      const std::vector<std::string_view> listed = parts_of(take_until(part, ']'), " ");
      if (listed.empty() || architectures_.empty() || listed[0].starts_with('!')) return true;
      for (std::string_view one : listed) {
        if (one.starts_with("any-") || one.starts_with("linux-")) (void)take_until(one, '-');
        if (one == "any" || architectures_.contains(one)) return true;
      }
    }
    return false;
  }

  void give_up(const Package& package, std::string_view what) {
    facts_of(package.item).is_incomplete = true;
    ++notes_of(package).unknown["met by nothing in the files"];
    if (draft_.notes.unresolved++ > 0) return;
    draft_.notes.unresolved_example =
        clean_name(fmt::format("{} needs {}", package.package, what.substr(0, 100)));
  }

  void add_built_using(const Package& package, const Relation& source) {
    ++notes_of(package).followed;
    const auto [known, is_new] = built_in_.try_emplace({source.name, source.version});
    if (is_new) known->second = items_built_in(package, source);
    steps_ += known->second.size();
    for (const ItemIndex item : known->second) add_need(package, {item});
  }

  // The source and its binaries of that version. One further item stands for those that are gone.
  std::vector<ItemIndex> items_built_in(const Package& user, const Relation& source) {
    std::vector<ItemIndex> items;
    std::set<std::string_view> gone;
    std::set<std::string_view> there;
    std::string_view maintainer;
    for (auto other = built_of_.lower_bound({source.name, {}});
         other != built_of_.end() && other->first.first == source.name; ++other) {
      const bool is_that_version = other->first.second == source.version;
      for (const std::size_t index : other->second) {
        const Package& package = packages_[index];
        steps_ += 1 + package.package.size() / kBytesOfStep;
        maintainer = package.maintainer;
        if (is_that_version) items.push_back(package.item);
        if (!package.is_source()) (is_that_version ? there : gone).insert(package.package);
      }
    }
    std::erase_if(gone, [&there](std::string_view name) { return there.contains(name); });
    if (!items.empty() && gone.empty()) return items;
    if (items.empty()) gone.insert(source.name);
    const std::string version(source.version);
    const std::string kind = items.empty() ? "src:" : "binaries:";
    items.push_back(new_item(kind + std::string(source.name), version, maintainer));
    for (const std::string_view name : gone) {
      add_alias(facts_of(items.back()).aliases, {std::string(name), version});
    }
    ++notes_of(user).items;
    return items;
  }

  void add_need(const Package& package, Need need) {
    draft_.entries[package.item].needs.push_back(std::move(need));
  }

  // Adds the newest version that satisfies the relation, of the package itself and of each that
  // provides it. It is an offer of each file that has any such version.
  void meet(const Relation& relation, Offers& offers) {
    ++steps_;
    if (const Package* named = newest_for(relation)) {
      offers[named->file].push_back(named->item);
      if (has_several_files_) add_other_offers(relation, named->item, offers);
    }
    const auto provided = providers_.find(relation.name);
    if (provided == providers_.end()) return;
    const Package* newest = nullptr;
    for (const Provider& provider : provided->second) {
      const Package& package = packages_[provider.package];
      steps_ += 1 + package.package.size() / kBytesOfStep;
      const bool is_versioned = !provider.version.empty();
      if (!relation.relation.empty() && (!is_versioned || !satisfies(provider.version, relation))) {
        continue;
      }
      if (newest == nullptr || newest->package != package.package) newest = &package;
      offers[package.file].push_back(newest->item);
    }
  }

  void add_other_offers(const Relation& relation, ItemIndex newest, Offers& offers) {
    for (const std::size_t index : offered_.at(relation.name)) {
      ++steps_;
      if (satisfies(packages_[index].version, relation))
        offers[packages_[index].file].push_back(newest);
    }
  }

  // It is the newest of all, of those up to the relation's version, or of those before that.
  const Package* newest_for(const Relation& relation) {
    const Versions& all = has_binaries_ ? binaries_ : sources_;
    const auto named = all.find(relation.name);
    if (named == all.end()) return nullptr;
    for (const std::string_view bound : {"", "<=", "<<"}) {
      const auto end = std::ranges::partition_point(named->second, [&](std::size_t i) {
        return satisfies(packages_[i].version, {relation.name, bound, relation.version});
      });
      if (end == named->second.begin()) break;
      const Package& newest = packages_[*(end - 1)];
      if (satisfies(newest.version, relation)) return &newest;
    }
    return nullptr;
  }

  bool satisfies(std::string_view version, const Relation& relation) {
    if (relation.relation.empty()) return true;
    steps_ += 1 + (version.size() + relation.version.size()) / kBytesOfStep;
    return debian_version_satisfies(version, relation.relation, relation.version);
  }

  struct Known {
    ItemIndex item = 0;
    bool is_there = false;  // not only as a removed one
  };

  std::deque<Package> packages_;
  std::uint32_t number_;
  std::string suffix_;
  Draft& draft_;
  bool has_binaries_ = false;
  bool has_several_files_ = false;
  std::uint64_t steps_ = 0;
  // By whether it is a source, name and version.
  std::map<std::tuple<bool, std::string_view, std::string_view>, Known> items_;
  std::set<std::string_view> architectures_;
  Versions binaries_;
  Versions sources_;
  Versions offered_;  // all that can meet a need, unsorted and with those that come again
  std::map<std::string_view, std::vector<Provider>> providers_;
  std::map<NameAndVersion, std::vector<std::size_t>> built_of_;  // by source; with that itself
  std::map<NameAndVersion, std::vector<ItemIndex>> built_in_;    // by the source that is named
};

}  // namespace

Result<Draft> read_debian(std::span<const DebianFile> files) {
  Draft draft;
  std::unique_ptr<Release> before;
  for (std::size_t i = 0; i < files.size();) {
    const std::uint32_t number = files[i].release;
    std::deque<Package> packages;
    for (; i < files.size() && files[i].release == number; ++i) {
      if (Status status = read_packages(files[i], draft, packages); !status) return status.error();
    }
    // A mirror has empty lists. An empty release would cut the next one off from the one before.
    if (packages.empty() && files.back().release > 0) {
      return bad_input(fmt::format(
          "{} holds nothing, so release {} is empty: check that it is the right file, or leave "
          "it out",
          files[i - 1].name, number + 1));
    }
    const std::string suffix = files.back().release > 0 ? fmt::format("@{}", number + 1) : "";
    auto release = std::make_unique<Release>(std::move(packages), number, suffix, draft);
    const auto first = static_cast<ItemIndex>(draft.entries.size());
    if (Status status = release->add(before.get()); !status) return status.error();
    if (const Status fits = limit_names(draft, first, draft.notes.files.back()); !fits) {
      return Error{fits.error().code, "in the Debian lists, " + fits.error().message};
    }
    before = std::move(release);
  }
  return draft;
}

}  // namespace steward::accountability
