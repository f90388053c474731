#include "sim/testing/violations.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <sstream>
#include <utility>
#include <vector>

#include "common/check.h"
#include "sim/checks/violation_observer.h"

namespace steward::sim {
namespace {

class ViolationListener final : public testing::EmptyTestEventListener {
 public:
  ViolationListener() { STEWARD_CHECK(::fcntl(file_, F_SETFL, O_APPEND) == 0); }
  ~ViolationListener() override { ::close(file_); }
  ViolationListener(const ViolationListener&) = delete;
  ViolationListener& operator=(const ViolationListener&) = delete;

  void declare(std::string prefix, bool is_required) {
    judge_forked_runs();  // A declaration excuses nothing that came before it.
    declared_.push_back({std::move(prefix), is_required});
  }

  void observe(const std::string& what) {
    if (::getpid() == test_process_) return judge(what);
    // A forked process cannot fail the test, so it leaves the violation to the test's process.
    const std::string record = what + '\0';
    STEWARD_CHECK(::write(file_, record.data(), record.size()) == std::ssize(record));
  }

  void OnTestEnd(const testing::TestInfo& /*test*/) override {
    judge_forked_runs();
    for (const Declared& one : declared_) {
      if (!one.is_missing) continue;
      ADD_FAILURE() << "The test expects a violation that begins with \"" << one.prefix
                    << "\", but no checker has found one.";
    }
    declared_.clear();
    failures_ = 0;
  }

 private:
  static constexpr int kMaxFailures = 20;  // Later violations mostly follow from the first.

  struct Declared {
    std::string prefix;
    bool is_missing = false;
  };

  void judge(const std::string& what) {
    bool is_declared = false;
    for (Declared& one : declared_) {
      if (!what.starts_with(one.prefix)) continue;
      one.is_missing = false;
      is_declared = true;
    }
    if (is_declared || ++failures_ > kMaxFailures) return;
    ADD_FAILURE() << "VIOLATION " << what
                  << "\nA test that provokes this must declare it (sim/testing/violations.h).";
  }

  void judge_forked_runs() {
    std::string bytes(static_cast<std::size_t>(::lseek(file_, 0, SEEK_END) - judged_), '\0');
    STEWARD_CHECK(::pread(file_, bytes.data(), bytes.size(), judged_) == std::ssize(bytes));
    judged_ += std::ssize(bytes);
    std::istringstream records(bytes);
    for (std::string what; std::getline(records, what, '\0');) judge(what);
  }

  const pid_t test_process_ = ::getpid();
  const int file_ = ::memfd_create("violations of forked runs", MFD_CLOEXEC);
  off_t judged_ = 0;  // The file has been read up to this offset.
  std::vector<Declared> declared_;
  int failures_ = 0;
};

ViolationListener* install_violation_listener();

ViolationListener* const kViolationListener = install_violation_listener();

ViolationListener* install_violation_listener() {
  auto* listener = new ViolationListener;
  testing::UnitTest::GetInstance()->listeners().Append(listener);  // GoogleTest owns it.
  observe_violations([](const std::string& what) { kViolationListener->observe(what); });
  return listener;
}

}  // namespace

void expect_violation(std::string prefix) { kViolationListener->declare(std::move(prefix), true); }

void allow_violation(std::string prefix) { kViolationListener->declare(std::move(prefix), false); }

}  // namespace steward::sim
