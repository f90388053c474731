#include "cli/reconfigure/change_archives.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "config/address.h"
#include "crypto/key_file_io.h"
#include "process/options.h"
#include "process/output.h"

namespace steward::cli {
namespace {

// The file may be a pipe that has been read.
std::string first_cluster_file(const process::OwnClient& own) {
  const auto content = crypto::read_public_file(own.files.cluster_file);
  return content ? std::string(content->view()) : to_toml(own.chain.epochs().front()->config);
}

// A gateway would read a name of digits as a number, which counts the sites of all epochs.
std::string site_for_gateway(const epochs::Chain& chain, const std::string& name) {
  if (!process::whole_number(name)) return name;
  for (SiteId number = 0;; ++number) {
    const auto site = process::find_client_site(chain, std::to_string(number));
    if (!site || site->listed.name == name) return std::to_string(number);
  }
}

// Returns the new path of the file, or nothing if there was no file.
Result<std::string> rename_older_file(const std::string& path) {
  const auto is_taken = [](const std::string& one) {
    std::error_code ignored;
    return std::filesystem::exists(std::filesystem::symlink_status(one, ignored));
  };
  if (!is_taken(path)) return std::string();
  std::string older = path;
  for (int number = 1; is_taken(older); ++number) older = fmt::format("{}.old-{}", path, number);
  if (std::rename(path.c_str(), older.c_str()) != 0) return process::cannot_write(older, errno);
  return older;
}

// Removes the new archives, and gives the older files their names back.
void take_back_archives(const std::map<std::string, std::string>& older_files) {
  for (const auto& [path, older] : older_files) {
    (void)std::remove(path.c_str());
    if (!older.empty()) (void)std::rename(older.c_str(), path.c_str());
  }
}

}  // namespace

ChangeArchives::ChangeArchives(const process::OwnClient& own, std::string keys,
                               const epochs::Epoch& next)
    : own_(own), keys_(std::move(keys)), next_(next) {
  const auto plan = load_metrics_plan(own.files.cluster_file);
  if (plan) metrics_ = *plan;
  const Status usable = !plan ? plan.error() : metrics_ ? metrics_->check(next.config) : Status();
  if (!usable) process::remark("warning: {}\n", usable.error().message);
}

std::string ChangeArchives::http_of(const ServerConfig& address) const {
  return metrics_ ? metrics_->http_of(address) : "";
}

// The key folder has the chain too, because tar does not replace an older one in /etc/steward.
Status ChangeArchives::add(const std::string& archive, Party party, const std::string& folder,
                           const std::vector<std::string>& files) {
  Status read = read_key_files(keys_, {"cluster.pub"}, party);
  if (read) read = read_key_files(folder, files, party);
  if (!read) return read;
  HostArchive& content = archives_[archive];
  content.settings["cluster.toml"] = first_cluster_file(own_);
  if (own_.chain.current().number > 0) {
    content.settings["cluster.chain"] = party.keys["cluster.chain"] = own_.chain.to_file();
  }
  content.parties.push_back(std::move(party));
  return {};
}

Status ChangeArchives::add_member(const epochs::Member& member, const std::string& folder,
                                  const std::vector<std::string>& files) {
  const bool is_new = !own_.chain.current().has_member(member.key);
  if (!is_new && files.empty()) return {};
  Party party = member_party(*own_.chain.epochs().front(), member, http_of(member.address));
  if (!is_new) party.environment.clear();
  if (is_new && std::ranges::count(files, "server.key") == 0) {
    notes_.push_back(fmt::format(
        "Before you install its archive, move the folder that `steward keys new` has made on {} to "
        "/{}.",
        member.address.host, party.key_folder()));
  }
  const std::string archive = archive_of_host(member.address.host);
  hosts_[archive] = member.address.host;
  return add(archive, std::move(party), folder, files);
}

Status ChangeArchives::add_client(const wire::ListedClient& client, const std::string& folder,
                                  const std::optional<NewGateway>& gateway) {
  const std::string& name = client.name();
  if (!gateway) {
    const std::string archive = "client-" + name + ".tar";
    if (metrics_ && client.role() == wire::ROLE_OPERATOR) {
      archives_[archive].settings = {{kMetricsPlanFile, metrics_->to_file()},
                                     {kTargetsFile, metrics_->targets(next_)}};
    }
    return add(archive, {"client", name}, folder, {"client.key"});
  }
  const SiteId site = epochs::find_site(next_.config, gateway->site).value_or(0);
  const ServerConfig address{gateway->metrics_host,
                             gateway->port.value_or(gateway_port_of(next_.config, site))};
  if (!metrics_ && !address.host.empty()) {
    return bad_input("--metrics-host: first choose metrics with `steward cluster targets --save`");
  }
  if (metrics_ && address.host.empty()) {
    has_new_target_ = metrics_->gateways.erase(name) > 0;  // of a change that was withdrawn
    notes_.emplace_back("Without --metrics-host, the gateway serves its metrics on the loopback.");
  } else if (metrics_) {
    metrics_->gateways[name] = {gateway->site, address};
    has_new_target_ = true;
  }
  const std::string site_option = site_for_gateway(own_.chain, gateway->site);
  return add(name + ".tar", gateway_party(name, site_option, address.port, http_of(address)),
             folder, {"client.key"});
}

std::string ChangeArchives::commands(const std::string& directory) const {
  std::string text = "Where steward is installed, use these archives instead of any folders above:";
  for (const auto& [name, archive] : archives_) {
    const auto host = hosts_.find(name);
    const bool is_known = host != hosts_.end();
    text += "\n  " + install_command(fmt::format("{}/{}", directory, name),
                                     is_known ? host->second : "ITS_MACHINE");
  }
  return text +
         "\nAfterwards destroy the archives and folders, because their keys are not encrypted.";
}

Result<std::vector<std::string>> ChangeArchives::write(const std::string& directory) const {
  if (archives_.empty()) return std::vector<std::string>();
  std::vector<std::string> instructions = notes_;
  std::map<std::string, std::string> older_files;
  std::error_code ignored;  // Writing the first archive reports it.
  std::filesystem::create_directories(directory, ignored);
  Status status;
  for (auto one = archives_.begin(); status && one != archives_.end(); ++one) {
    const std::string path = fmt::format("{}/{}", directory, one->first);
    const auto older = rename_older_file(path);
    if (older) older_files[path] = *older;
    if (older && !older->empty()) {
      instructions.push_back(fmt::format("The older {} is now {}.", path, *older));
    }
    status =
        older ? crypto::write_new_file(path, encode_archive(one->second), crypto::kSecretFileMode)
              : older.error();
  }
  if (status && has_new_target_) {
    const auto saved = save_metrics_plan(own_.files.cluster_file, *metrics_, own_.chain.current());
    if (!saved) status = saved.error();
  }
  if (!status) {
    take_back_archives(older_files);
    return status.error();
  }
  instructions.push_back(commands(directory));
  return instructions;
}

std::vector<std::string> conclude_change(const process::OwnClient& own, std::uint32_t number) {
  std::vector<std::string> instructions;
  if (own.chain.current().number < number) return instructions;
  const epochs::Epoch& next = *own.chain.epochs()[number];
  const auto loaded = load_metrics_plan(own.files.cluster_file);
  const std::optional<MetricsPlan> plan = loaded ? *loaded : std::nullopt;
  for (const epochs::Member& old : own.chain.epochs()[number - 1]->members()) {
    const auto id = next.keys->find_server(old.key);
    if (!id) {
      instructions.push_back(
          fmt::format("Erase the keys and data of the old server at {}, if its host still exists:\n"
                      "  ssh root@{} steward uninstall --server {}",
                      config::address_text(old.address), old.address.host, old.name()));
    } else if (plan && plan->http_of(old.address) != plan->http_of(next.member(*id).address)) {
      instructions.push_back(fmt::format("Put --http {} into the OPTIONS of {}, and restart it.",
                                         plan->http_of(next.member(*id).address),
                                         next.member(*id).label()));
    }
  }
  if (loaded && !plan) return instructions;
  const auto saved =
      plan ? save_metrics_plan(own.files.cluster_file, *plan, own.chain.current()) : loaded.error();
  instructions.push_back(
      saved ? fmt::format("{} is up to date. Copy it to Prometheus, unless that reads it there.",
                          *saved)
            : fmt::format("Update Prometheus with the output of `steward cluster targets`: {}",
                          saved.error().message));
  return instructions;
}

}  // namespace steward::cli
