#include "cli/graph/graph_picture.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/graph/xml_text.h"
#include "common/text.h"

namespace steward::cli {

using namespace accountability;

namespace {

constexpr BytesView kImpactStart =
    R"(<svg xmlns="http://www.w3.org/2000/svg" class="steward-impact")";

constexpr std::size_t kMostRows = 24;
constexpr std::size_t kMostColumns = 16;
constexpr std::size_t kMostLetters = 28;
constexpr std::size_t kBoxWidth = 210;
constexpr std::size_t kBoxHeight = 38;
constexpr std::size_t kColumnStep = kBoxWidth + 70;
constexpr std::size_t kRowStep = kBoxHeight + 14;
constexpr std::size_t kEdge = 24;
constexpr std::size_t kFirstRow = 116;

// Its end tells more than its middle. A letter of three bytes or more is usually twice as wide.
std::string fitted(std::string_view text) {
  std::vector<std::size_t> columns;  // the offset of the letter in each
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t bytes = std::max<std::size_t>(character_bytes(text.substr(at)), 1);
    columns.insert(columns.end(), bytes > 2 ? 2 : 1, at);
    at += bytes;
  }
  if (columns.size() <= kMostLetters) return xml_text(text);
  return xml_text(text.substr(0, columns[kMostLetters / 2])) + "…" +
         xml_text(text.substr(columns[columns.size() - kMostLetters / 2 + 1]));
}

class ImpactPicture {
 public:
  ImpactPicture(const Catalogue& catalogue, const Verdicts& verdicts, const Impact& impact)
      : catalogue_(catalogue),
        verdicts_(verdicts),
        impact_(impact),
        level_of_(catalogue.items.size()) {
    for (std::size_t level = 0; level < impact.levels().size(); ++level) {
      for (const ItemIndex item : impact.levels()[level]) level_of_[item] = level;
    }
  }

  // From a product on; unless there is no room for all of it.
  void add(const std::vector<ItemIndex>& way) {
    auto columns = columns_;
    for (const ItemIndex item : way) {
      std::vector<ItemIndex>& column = columns[level_of_[item]];
      if (std::ranges::count(column, item) == 0) column.push_back(item);
      if (column.size() > kMostRows || (columns.size() > kMostColumns && !columns_.empty())) return;
    }
    columns_ = std::move(columns);
    products_.insert(way[0]);
    for (std::size_t i = 1; i < way.size(); ++i) steps_.emplace(way[i], way[i - 1]);
  }

  std::string draw(const std::string& title) {
    std::size_t rows = 0;
    std::size_t x = kEdge;
    for (const auto& [level, items] : columns_) {
      for (std::size_t row = 0; row < items.size(); ++row)
        places_[items[row]] = {x, kFirstRow + row * kRowStep};
      rows = std::max(rows, items.size());
      x += kColumnStep;
    }
    const std::size_t width = std::max<std::size_t>(x, 900);
    const std::size_t height = kFirstRow + rows * kRowStep + kEdge;
    write(
        R"({0} width="{1}" height="{2}" viewBox="0 0 {1} {2}" font-family="sans-serif" font-size="12">)",
        kImpactStart, width, height);
    write(R"(<rect width="100%" height="100%" fill="white"/>)");
    write(R"(<text x="{}" y="32" font-size="17" font-weight="bold">{}</text>)", kEdge,
          xml_text(title));
    draw_legend();
    for (const auto& [from, to] : steps_) draw_step(places_.at(from), places_.at(to));
    for (const auto& [level, items] : columns_) {
      const std::size_t all = impact_.levels()[level].size();
      write(R"(<text x="{}" y="{}" fill="#444">level {}: {}{}</text>)", places_.at(items[0]).x,
            kFirstRow - 12, level, items.size() < all ? fmt::format("{} of ", items.size()) : "",
            all);
      for (const ItemIndex item : items) draw_item(item);
    }
    return out_ + "</svg>\n";
  }

 private:
  struct Place {
    std::size_t x = 0;
    std::size_t y = 0;
  };

  template <class... Args>
  void write(fmt::format_string<Args...> format, Args&&... args) {
    out_ += fmt::format(format, std::forward<Args>(args)...) + "\n";
  }

  void draw_legend() {
    std::size_t x = kEdge;
    for (const Label label : {Label::kCorrupt, Label::kSuspect, Label::kExposed}) {
      if (label == Label::kExposed && catalogue_.origin != Origin::kCluster) continue;
      write(R"(<rect x="{}" y="48" width="14" height="14" fill="{}" stroke="#666"/>)", x,
            colour_of(label));
      write(R"(<text x="{}" y="60">{}</text>)", x + 20, to_string(label));
      x += 90;
    }
    write(
        R"(<text x="{}" y="60">Taint goes from left to right, and so does rebuilding. Bold frames: where it ends.</text>)",
        x);
  }

  // Past other columns it runs between two rows. Within a circle both ends are in one column.
  void draw_step(Place from, Place to) {
    constexpr std::size_t kGap = kColumnStep - kBoxWidth;
    std::size_t x = from.x + kBoxWidth;
    std::size_t y = from.y + kBoxHeight / 2;
    std::string path = fmt::format("M{} {}", x, y);
    const auto bend_to = [&](std::size_t end, std::size_t height) {
      path += fmt::format(" C{0} {1} {0} {3} {2} {3}", x + kGap / 2, y, end, height);
      y = height;
    };
    if (to.x > from.x + kColumnStep) {
      bend_to(x + kGap, from.y + kBoxHeight + 3 + from.x / kColumnStep % 3 * 4);
      x = to.x - kGap;
      path += fmt::format(" H{}", x);
    }
    bend_to(to.x > from.x ? to.x : x, to.y + kBoxHeight / 2);
    write(R"(<path d="{}" fill="none" stroke="#778" stroke-opacity="0.7"/>)", path);
  }

  void draw_item(ItemIndex item) {
    const auto [x, y] = places_.at(item);
    const std::string& name = catalogue_.items[item].name;
    const std::string_view client = catalogue_.client_of(item);
    write(R"(<g><title>{}&#10;{}</title>)", xml_text(name), xml_text(client));
    write(
        R"(<rect x="{}" y="{}" width="{}" height="{}" rx="4" fill="{}" stroke="#333" stroke-width="{}"/>)",
        x, y, kBoxWidth, kBoxHeight, colour_of(verdicts_.of_item(item)),
        products_.contains(item) ? 2.5 : 0.5);
    write(R"(<text x="{}" y="{}">{}</text>)", x + 7, y + (client.empty() ? 23 : 16), fitted(name));
    write(R"(<text x="{}" y="{}" font-size="10" fill="#333">{}</text></g>)", x + 7, y + 31,
          fitted(client.substr(0, client.find(" <"))));
  }

  const Catalogue& catalogue_;
  const Verdicts& verdicts_;
  const Impact& impact_;
  std::vector<std::size_t> level_of_;
  std::map<std::size_t, std::vector<ItemIndex>> columns_;  // by level
  std::set<ItemIndex> products_;
  std::set<std::pair<ItemIndex, ItemIndex>> steps_;  // as the taint goes
  std::map<ItemIndex, Place> places_;
  std::string out_;
};

}  // namespace

const char* colour_of(Label label) {
  constexpr const char* kColours[] = {"#ffffff", "#f0d080", "#e08070", "#f8f0c8", "#d0d4dc"};
  return kColours[static_cast<std::size_t>(label)];
}

std::string draw_impact(const Catalogue& catalogue, const ItemNames& names,
                        const Verdicts& verdicts, const Impact& impact,
                        const std::vector<Impact::Way>& ways, const std::string& title) {
  ImpactPicture picture(catalogue, verdicts, impact);
  for (const Impact::Way& way : ways) {
    std::vector<ItemIndex> items;
    for (const Node node : way) {
      const auto item = names.item_of(node);
      if (item && is_affected(verdicts.of_item(*item))) items.push_back(*item);
    }
    // Of a long one both ends.
    if (items.size() > kMostColumns)
      items.erase(items.begin() + kMostColumns / 2, items.end() - kMostColumns / 2);
    picture.add(items);
  }
  return picture.draw(title);
}

bool begins_impact(BytesView text) { return text.starts_with(kImpactStart); }

}  // namespace steward::cli
