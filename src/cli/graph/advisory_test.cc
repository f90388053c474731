#include "cli/graph/advisory.h"

#include <gtest/gtest.h>

#include "accountability/import/plain_text.h"

namespace steward::cli {
namespace {

// The entries that are no guesses. A star follows a range, and "?" is a line not understood.
std::string bad_in(std::string_view text) {
  std::optional<AdvisoryColumns> table;
  std::string out;
  for (const std::string_view line : accountability::parts_of(text, "\n")) {
    const AdvisoryLine read = read_advisory_line(line, false, table);
    if (!read.is_understood) out += " ?";
    for (const AdvisoryEntry& entry : read.entries) {
      if (entry.is_guess) continue;
      if (entry.has_range() || entry.is_bare()) {
        out += " " + entry.package + (entry.has_range() ? "*" : "");
        continue;
      }
      for (const std::string& version : entry.versions) out += " " + entry.package + "=" + version;
    }
  }
  return out.erase(0, 1);
}

TEST(Advisory, LosesNoNameOrVersionOfALine) {
  EXPECT_EQ(bad_in("chalk@5.6.1, debug@4.4.2 ms"), "chalk=5.6.1 debug=4.4.2 ms");
  for (const char* line : {"@c/t@4.1.1, @4.1.2", "@c/t@4.1.1, 4.1.2", "@c/t (4.1.1, 4.1.2)",
                           "- `@c/t` 4.1.1 and 4.1.2", "npm,@c/t,= 4.1.1 || = 4.1.2,CVE-2026-1",
                           "| @c/t | 4.1.1, 4.1.2 |"}) {
    EXPECT_EQ(bad_in(line), "@c/t=4.1.1 @c/t=4.1.2") << line;
  }
  EXPECT_EQ(bad_in("t@5, 7zip-bin@5.2, v8-cache"), "t=5 7zip-bin=5.2 v8-cache");
  EXPECT_EQ(bad_in("t 1.0, through 2.3"), "t* through=2.3");
  EXPECT_EQ(bad_in("0ad 1:0.26-0.2~bpo1\nlog=2.0@1"), "0ad=1:0.26-0.2~bpo1 log=2.0@1");
  EXPECT_EQ(bad_in("pkg:npm/@c/t@4?a=b, 5"), "pkg:npm/@c/t=4 pkg:npm/@c/t=5");
  EXPECT_EQ(bad_in("cpe:2.3:a:x:y:1:*:*"), "cpe:2.3:a:x:y:1:*:*");
}

TEST(Advisory, TakesTheColumnsThatItsHeaderNames) {
  EXPECT_EQ(bad_in("Ecosystem,Namespace,Name,Version\nnpm,@c,t,4\nnpm,,ms,2"), "@c/t=4 ms=2");
  EXPECT_EQ(bad_in("Package;Patched version;Affected version;Note\nms;3;2;see 4"), "ms=2");
  EXPECT_EQ(bad_in("| Package | Versions |\n|---|---|\n| ms | 2, 3 |"), "ms=2 ms=3");
}

TEST(Advisory, ReadsTheUsualWaysToWriteAVersion) {
  for (const char* line : {"t:5.6", "t: 5.6", "npm:t:5.6", "npm:t@5.6", "npm: t 5.6", "'t@5.6',",
                           "1. t 5.6", "- **t** 5.6.", "t==5.6 https://example.org/1"}) {
    EXPECT_EQ(bad_in(line), "t=5.6") << line;
  }
  EXPECT_EQ(bad_in("org.x:3d:jar:1.0:compile\nsrc:389-ds\nis-purl\nlib:1:2.0"),
            "org.x:3d:jar=1.0 src:389-ds is-purl lib=1:2.0");
}

TEST(Advisory, TakesAnEcosystemOnlyFromWhereItPlainlyStands) {
  const auto ecosystem_in = [](std::string_view text) {
    std::optional<AdvisoryColumns> table;
    AdvisoryLine last;
    for (const std::string_view line : accountability::parts_of(text, "\n")) {
      last = read_advisory_line(line, false, table);
    }
    return last.entries.at(last.entries.size() - 1).ecosystem;
  };
  for (const char* text : {"pip:t==1", "PyPI: t 1", "7,pypi,t,1", "pkg:pypi/t@1",
                           "Package,Version,Ecosystem\nt,1,PyPI"}) {
    EXPECT_EQ(ecosystem_in(text), "pypi") << text;
  }
  for (const char* text : {"pip 1", "pip:1", "pip:u==1, t==1", "npm worm in t 1",
                           "Package,Version,Also on\nt,1,PyPI"}) {
    EXPECT_EQ(ecosystem_in(text), "") << text;
  }
  EXPECT_EQ(bad_in("npm:v8-cache@2.0, npm:10.2.0-pre"), "v8-cache=2.0 npm=10.2.0-pre");
}

TEST(Advisory, DoesNotUnderstandWhatCannotBeAName) {
  for (const char* line : {"5.6.1", "v5.6.1", "These are affected:", "“t@5.6”", "<td>t</td>", "{t}",
                           "https://example.org/t", "[t](https://example.org)", "t\u200b@5.6",
                           "t® 5.6", "✅t@5.6", "cpe:2.3:a:x:*:*"}) {
    EXPECT_EQ(bad_in(line), "?") << line;
  }
}

TEST(Advisory, ChoosesAmongColumnsOrTakesAll) {
  EXPECT_EQ(bad_in("Package,Fixed version,SHA256\nt,5.7,"), "t");
  EXPECT_EQ(bad_in("Package,First affected version,Last affected version\nt,5.1,5.7"), "t*");
  EXPECT_EQ(bad_in("Package,Version\n\"t, u\",5"), "t=5 u=5 t, u=5");
  EXPECT_EQ(bad_in("Package,Version,Old version\nt,5,4"), "t=5 t=4");
  EXPECT_EQ(bad_in("Package,Artifact,Version\nt,u,5"), "t=5 u=5 t u=5");
}

TEST(Advisory, TakesNoRowForAHeader) {
  EXPECT_EQ(bad_in("t, is-module, fast-patch"), "t is-module fast-patch");
  EXPECT_EQ(bad_in("Package,Version,Note\nt,all versions,malicious package"), "t*");
  EXPECT_EQ(bad_in("Package,Version\nt,5\nPackage,Version\nu,6"), "t=5 u=6");
  EXPECT_EQ(bad_in("Package,Version,Note\nt,5,\nu,,bad package,no fix\nw,6,"), "t=5 u* w=6");
}

TEST(Advisory, TakesNoColumnForWhatItsTitleResembles) {
  for (const char* table :
       {"Package,Released,Affected\nt,2025-09-08,5.6",
        "Package,Affected,Resolved version\nt,5.6,5.7", "Package,Version,purl\nt,5.6,N/A",
        "packageName,packageVersion\nt,5.6"}) {
    EXPECT_EQ(bad_in(table), "t=5.6") << table;
  }
  EXPECT_EQ(bad_in("Package,Version,Status\nt,5.6,5.7,removed"), "t=5.6 t=5.7");
  EXPECT_EQ(bad_in("Product,Component,Version\nShop,t,5.6"), "t=5.6");
}

TEST(Advisory, TakesAllVersionsForARange) {
  for (const char* range : {",\"[2.0,2.15.0)\"",
                            " (2.0,2.15)",
                            ",2.0-2.14.1",
                            ",2.0 – 2.15",
                            ",2.0 - 2.15",
                            ",≤ 2.15",
                            ",2.0+",
                            " before 2.15.0",
                            " 2.0 through 2.15",
                            " 2.14 and earlier",
                            "@2.x",
                            "@~2.14.0",
                            "~=2.14.0",
                            "<2.15",
                            ", >=2.0 <2.15",
                            "@*",
                            ":<2.15",
                            ":2.x",
                            " 2.0/2.1",
                            " 2.0..2.2",
                            " 2.0—2.2",
                            " 2.0-beta9-2.14.1",
                            ",2025-09-08",
                            " 2.15 and lower"}) {
    EXPECT_EQ(bad_in(std::string("log") + range), "log*") << range;
  }
  EXPECT_EQ(bad_in("pkg:npm/log@2.*"), "pkg:npm/log*");
}

}  // namespace
}  // namespace steward::cli
