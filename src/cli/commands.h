// The verbs of the `steward` command. Each adds its subcommand with its help to `app`; when it was
// chosen, its work runs in the callback and leaves its exit code in `exit_code`.
#pragma once

#include "process/command_line.h"

namespace steward::cli {

void add_init(process::Verb app, int& exit_code);
void add_install(process::Verb app, int& exit_code);
void add_uninstall(process::Verb app, int& exit_code);
void add_keygen(process::Verb app, int& exit_code);
void add_keys(process::Verb app, int& exit_code);
void add_server(process::Verb app, int& exit_code);
void add_gateway(process::Verb app, int& exit_code);
void add_status(process::Verb app, int& exit_code);
void add_ready(process::Verb app, int& exit_code);
void add_dashboard(process::Verb app, int& exit_code);
void add_cluster(process::Verb app, int& exit_code);
void add_targets(process::Verb cluster, int& exit_code);  // below `steward cluster`
void add_lead(process::Verb cluster, int& exit_code);     // likewise
void add_found(process::Verb cluster, int& exit_code);    // likewise
void add_client(process::Verb app, int& exit_code);
void add_gone(process::Verb app, int& exit_code);
void add_cut(process::Verb app, int& exit_code);
void add_rules(process::Verb app, int& exit_code);
void add_maxmemory(process::Verb app, int& exit_code);
void add_budget(process::Verb app, int& exit_code);
void add_notifications(process::Verb app, int& exit_code);
void add_scripts(process::Verb app, int& exit_code);
void add_acl(process::Verb app, int& exit_code);
void add_approve(process::Verb app, int& exit_code);
void add_run(process::Verb app, int& exit_code);
void add_log(process::Verb app, int& exit_code);
void add_prove(process::Verb app, int& exit_code);
void add_history(process::Verb app, int& exit_code);
void add_backup(process::Verb app, int& exit_code);
void add_restore(process::Verb app, int& exit_code);
void add_import(process::Verb app, int& exit_code);
void add_verify(process::Verb app, int& exit_code);
void add_sim(process::Verb app, int& exit_code);
void add_measure(process::Verb app, int& exit_code);
void add_graph(process::Verb app, int& exit_code);

}  // namespace steward::cli
