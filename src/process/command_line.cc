#include "process/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <optional>
#include <sstream>
#include <utility>

#include "common/journal.h"
#include "common/process_limits.h"
#include "process/exit_code.h"
#include "process/options.h"
#include "process/output.h"
#include "process/supervisor.h"

namespace steward::process {
namespace {

// The number as its digits alone, in `text`. Why it is none, else nothing.
std::string read_whole_number(std::string& text) {
  std::string digits = text.substr(std::min(text.size(), text.find_first_not_of(" \t")));
  if (digits.starts_with('+')) digits.erase(0, 1);
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos) {
    return "'" + text + "' is no whole number in decimal digits";
  }
  const std::size_t zeros = std::min(digits.find_first_not_of('0'), digits.size() - 1);
  digits.erase(0, zeros);
  // One digit is the same in both ways of reading it.
  if (zeros > 0 && digits.size() > 1) {
    return "'" + text + "' could be octal: write " + digits + " without the 0 before it";
  }
  if (!whole_number(digits)) return "'" + text + "' is too large";
  text = digits;
  return "";
}

std::string read_fraction(std::string& text) {
  const bool decimal = text.find_first_not_of("0123456789.eE+- \t") == std::string::npos;
  return decimal ? "" : "'" + text + "' is no decimal number";
}

// The help of a program with many subcommands. It lists them in two columns, so that it fits on one
// screen.
std::string summarize(const Program& program, const CLI::App& app) {
  constexpr std::size_t kColumnWidth = 40;
  const std::vector<const CLI::App*> verbs = app.get_subcommands({});
  std::size_t width = 0;
  for (const CLI::App* verb : verbs) width = std::max(width, verb->get_name().size());
  std::string text = program.description + "\nUsage: " + program.name +
                     " [--version] SUBCOMMAND [--help] [OPTIONS]";
  std::string group;
  std::size_t in_group = 0;
  for (const CLI::App* verb : verbs) {
    if (std::exchange(group, verb->get_group()) != verb->get_group()) {
      text += "\n" + group + ":";
      in_group = 0;
    }
    if (in_group++ % 2 == 0) {
      text += "\n";
    } else {
      text.resize(std::max(text.size(), text.rfind('\n') + 1 + kColumnWidth), ' ');
    }
    text += "  " + verb->get_name();
    if (const auto label = program.labels.find(verb->get_name()); label != program.labels.end()) {
      text += std::string(width + 2 - verb->get_name().size(), ' ') + label->second;
    }
  }
  return text + "\n";
}

// The parser quotes the arguments that it does not expect. Rules and addresses hold passwords.
std::string without_passwords(std::string text, std::vector<std::string> arguments) {
  std::ranges::sort(arguments, std::greater());  // One may be the beginning of another.
  for (const std::string& word : arguments) {
    const std::size_t scheme = word.find("://");
    const bool has_login =
        scheme != std::string::npos && word.find('@', scheme) != std::string::npos;
    const bool is_password = word.size() > 1 && word.find_first_of("<>") == 0;
    if (!is_password && !has_login) continue;
    const std::size_t kept = is_password ? 1 : scheme + 3;
    for (auto at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
      text.replace(at + kept, word.size() - kept, "...");
    }
  }
  return text;
}

// Libraries throw if they cannot start a thread or open a file. Their state is uncertain
// afterwards, so no destructor of a static object may run.
void exit_if_limit(const std::exception& failure) {
  const auto limit = explain_limit(failure.what());
  if (!limit || std::ferror(stdout) != 0) return;
  std::fflush(stdout);
  std::_Exit(report({ErrorCode::kIo, *limit}));
}

// One handler covers all threads, including those of libraries.
void name_limits_at_terminate() {
  static const std::terminate_handler usual = std::get_terminate();
  std::set_terminate([] {
    try {
      if (const auto active = std::current_exception()) std::rethrow_exception(active);
    } catch (const std::exception& failure) {
      exit_if_limit(failure);
    } catch (...) {
      usual();
    }
    usual();
  });
}

}  // namespace

Option Option::required(bool is) const { return Option(option_->required(is)); }

Option Option::envname(const std::string& name) const { return Option(option_->envname(name)); }

Option Option::show_default() const { return Option(option_->capture_default_str()); }

Option Option::between(int least, int most) const {
  return Option(option_->check(CLI::Range(least, most)));
}

Option Option::between(double least, double most) const {
  return Option(option_->check(CLI::Range(least, most)));
}

Option Option::one_of(const std::vector<std::string>& values) const {
  return Option(option_->check(CLI::IsMember(values)));
}

Option Option::delimiter(char between_values) const {
  return Option(option_->delimiter(between_values));
}

Option Option::expected(int values) const { return Option(option_->expected(values)); }

Option Option::excludes(Option other) const { return Option(option_->excludes(other.option_)); }

Option Option::needs(Option other) const { return Option(option_->needs(other.option_)); }

Option Option::one_value_each() const { return Option(option_->allow_extra_args(false)); }

Option Option::hidden() const { return Option(option_->group("")); }

Option Option::not_empty() const {
  return Option(option_->check(
      [](const std::string& text) { return text.empty() ? "it is empty" : std::string(); }));
}

Option Option::on_value(std::function<void(const std::string&)> look) const {
  return Option(option_->each([look = std::move(look)](const std::string& text) { look(text); }));
}

std::string Option::typed() const { return option_->empty() ? "" : option_->results().back(); }

// A subcommand inherits the group of its parent, which is wanted only at the top.
Verb Verb::add_subcommand(const std::string& name, const std::string& help) const {
  CLI::App* verb = app_->add_subcommand(name, help);
  if (app_->get_parent() != nullptr) verb->group("Subcommands");
  return Verb(*verb);
}

void Verb::begin_group(const std::string& heading) const { app_->group("Subcommands " + heading); }

void Verb::require_subcommand() const { app_->require_subcommand(1); }

template <class Value>
Option Verb::add_option(const std::string& name, Value& value, const std::string& help) const {
  return Option(app_->add_option(name, value, help));
}

Option Verb::add_number_or_name(const std::string& name, std::uint32_t& value,
                                std::function<Result<std::uint32_t>(const std::string&)> number_of,
                                const std::string& help) const {
  const auto read = [name, &value, number_of = std::move(number_of)](std::string text) {
    const std::size_t after_sign = text.find_first_not_of("+- \t");
    if (text.find_first_not_of("0123456789", after_sign) != std::string::npos) {
      const auto number = number_of(text);
      if (!number) throw CLI::RuntimeError(report(number.error()));
      value = *number;
      return;
    }
    const std::string mistake = read_whole_number(text);
    if (!mistake.empty()) throw CLI::ValidationError(name, mistake);
    if (!CLI::detail::lexical_cast(text, value)) throw CLI::ConversionError(text, name);
  };
  return Option(app_->add_option_function<std::string>(name, read, help)
                    ->type_name("NAME|NUMBER")
                    ->default_function([&value] { return std::to_string(value); }));
}

Option Verb::add_option_or(const std::string& name, std::string& value,
                           std::function<std::string()> otherwise, const std::string& help) const {
  const auto read = [&value, otherwise = std::move(otherwise)](const std::string& text) {
    value = text.empty() ? otherwise() : text;
  };
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): CLI11's option owns the function.
  return Option(app_->add_option_function<std::string>(name, read, help)->force_callback());
}

Option Verb::get_option(const std::string& name) const { return Option(app_->get_option(name)); }

Option Verb::add_flag(const std::string& name, bool& value, const std::string& help) const {
  return Option(app_->add_flag(name, value, help));
}

void Verb::callback(std::function<void()> work) const { app_->callback(std::move(work)); }

void read_numbers_as_decimal(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    const std::string type = option->get_type_name();
    if (type.starts_with("UINT")) option->transform(CLI::Validator(read_whole_number, ""));
    if (type.starts_with("FLOAT")) option->transform(CLI::Validator(read_fraction, ""));
  }
  const auto all = [](const CLI::App*) { return true; };
  for (CLI::App* verb : app.get_subcommands(all)) read_numbers_as_decimal(*verb);
}

int run(const Program& program, int argc, const char* const* argv) {
  raise_process_limits();
  name_limits_at_terminate();
  CLI::App app(program.description, program.name);
  app.set_version_flag("--version", program.name + " " + STEWARD_VERSION);
  program.add_verbs(Verb(app));
  if (!app.get_subcommands({}).empty()) app.require_subcommand(1);
  // The subcommands have been added by now, and so keep the full format.
  if (app.get_subcommands({}).size() > 1) {
    app.formatter_fn([&program](const CLI::App* top, const std::string&, CLI::AppFormatMode) {
      return summarize(program, *top);
    });
  }
  read_numbers_as_decimal(app);
  try {
    app.parse(argc, argv);
  } catch (const CLI::RuntimeError& reported) {
    return reported.get_exit_code();
  } catch (const CLI::ParseError& error) {
    std::ostringstream complaint;
    if (app.exit(error, std::cout, complaint) == 0) return kExitOk;
    const std::vector<std::string> arguments(argv, argv + argc);
    const std::string said = without_passwords(complaint.str(), arguments);
    remark("{}", log::for_standard_error(log::Level::kError, said));
    say_exit_reason(without_passwords(error.what(), arguments));
    return kExitBadArguments;
  }
  return kExitOk;
}

template Option Verb::add_option(const std::string&, std::string&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::vector<std::string>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, double&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::uint32_t&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::uint64_t&, const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::uint16_t>&,
                                 const std::string&) const;
template Option Verb::add_option(const std::string&, std::optional<std::uint64_t>&,
                                 const std::string&) const;

}  // namespace steward::process
