// Cases for the commands of the store, their limits, deadlines and scripts.

#include <fmt/format.h>

#include <utility>

#include "recordings/recorder/cases.h"
#include "service/request/watch.h"
#include "systems/awkward_commands.h"

namespace steward::recordings {
namespace {

// Each occurrence of "{0}" in `form` becomes a number from 1 to `count`.
std::string repeated(std::string_view form, int count) {
  std::string text;
  for (int i = 1; i <= count; ++i) text += fmt::format(fmt::runtime(form), i);
  return text;
}

// It allows scripts, runs the lines in one batch, and then reads.
Case plain(const std::string& name, const Lines& lines, const std::string& read,
           Rules first = Rules::oldest()) {
  const auto write = [lines, read](Log& log) {
    log.order(kv::allowing_all_scripts(), kOperator);
    log.run(lines);
    log.run({read});
  };
  return {name, write, first};
}

// The script's result is stored, if it runs to its end.
Case script(const std::string& name, const std::string& source) {
  return plain(name, {"EVAL redis.call('set','result',(function()_" + source + "_end)()) 0"},
               "GET result", Rules(7));
}

// Scripts stay forbidden at the versions at which their numbers depend on the processor.
void awkward_commands(Log& log) {
  if (log.player().execution().rules().has(Feature::kExactScriptNumbers)) {
    log.order(kv::allowing_all_scripts(), kOperator);
  }
  systems::AwkwardCommands commands(Rules::newest());
  for (int step = 1; step <= 500; ++step) {
    kv::Request request = log.request({});
    kv::Command& command = *request.add_commands();
    for (const Bytes& word : commands.next()) command.add_args(word);
    log.add(request);
    if (step % 50 != 0) continue;
    log.pass_time(100);
    log.add_clock_report();
    log.end_batch();
  }
}

// --- limits

kv::Request setting_maxmemory(std::uint64_t bytes) {
  kv::Request request;
  request.set_new_maxmemory(bytes);
  return request;
}

void maxmemory(Log& log) {
  log.order(setting_maxmemory(100), kOperator);
  log.run({"SET a " + Bytes(200, 'x')});
  log.run({"EXISTS a"});
}

void costly_pipeline(Log& log) {
  Lines lines(32, "KEYS " + Bytes(1000, 'x'));
  lines.emplace_back("INCR n");
  log.order(log.request(lines));
  log.run({"GET n"});
}

void small_reservation(Log& log) {
  log.run({"SET a " + Bytes(1000, 'x')});
  kv::Request request = log.request({"GETSET a short"});
  request.set_reserved_bytes(200);
  log.order(request);
  log.run({"STRLEN a"});
}

void order_transaction(Log& log, const Lines& lines) {
  kv::Request request = log.request(lines);
  request.set_atomic(true);
  log.order(request);
}

void limit_in_transaction(Log& log) {
  const std::string append = "APPEND a " + Bytes(300'000, 'x');
  order_transaction(log, {"INCR n", append, append});
  log.run({"GET n"});
}

void changed_watch(Log& log) {
  log.run({"SET a 1"});
  kv::Request request = log.request({"SET a 2"});
  request.set_atomic(true);
  request.add_watches(kv::Watch{"a", 1}.encode());
  log.order(request);
  log.run({"GET a"});
}

// The script has enough work only under the raised budget.
void work_factor(Log& log) {
  log.order(kv::allowing_all_scripts(), kOperator);
  kv::Request request;
  request.set_work_factor(2);
  log.order(request, kOperator);
  log.run({"EVAL for_i=1,5000_do_pcall(error)_end_redis.call('set','done',1) 0"});
  log.run({"GET done"});
}

// --- deadlines

void deadlines(Log& log) {
  log.run({"SET a 1 PX 100", "SET b 1", "PEXPIRE b 100", "SETEX c 100 1", "PTTL c"});
  log.pass_time(200);
  log.add_clock_report();
  log.end_batch();
  log.run({"MGET a b c"});
}

void overdue_key(Log& log) {
  log.add_clock_report();
  log.run({"SET a 1 PX 100"});
  log.pass_time(200);
  log.run({"PERSIST a"});
  log.run({"GET a"});
}

// More keys expire than a batch removes, unless it has added deadlines.
void many_deadlines(Log& log) {
  log.order(kv::allowing_all_scripts(), kOperator);
  log.run({"EVAL for_i=1,1100_do_redis.call('set',i,1,'px',100)_end 0"});
  log.pass_time(200);
  log.add_clock_report();
  log.run({"SET a 1 EX 100", "SET b 1 EX 100"});
  kv::Request request = log.request({"DBSIZE"});
  request.set_wants_memory(true);
  log.order(request);
}

// --- collections

Case random_pops(const std::string& name, const Lines& pops) {
  const auto write = [pops](Log& log) {
    log.order(kv::allowing_all_scripts(), kOperator);
    log.run({"SADD s 1 2 3 4 5 6 7 8 9"});
    kv::Request request = log.request(pops);
    request.set_random_seed(12345);
    log.order(request);
    log.run({"SMEMBERS s"});
  };
  return {name, write, Rules(8)};
}

// It sets maxmemory to what the store holds after the lines.
void fill_store(Log& log, const Lines& lines) {
  log.order(kv::allowing_all_scripts(), kOperator);
  kv::Request request = log.request(lines);
  request.set_wants_memory(true);
  const auto response = kv::decoded_as<kv::Response>(log.order(request));
  log.order(setting_maxmemory(response.memory().used()), kOperator);
}

Case in_full_store(const std::string& name, const Lines& transaction, bool returns = false) {
  const auto write = [transaction, returns](Log& log) {
    fill_store(log, {"RPUSH jobs 1 2 3"});
    kv::Request request = log.request(transaction);
    request.set_atomic(transaction.size() > 1);
    request.set_returns_elements(returns);
    log.order(request);
    log.run({"LRANGE jobs 0 -1"});
  };
  return {name, write, Rules(8)};
}

// The removal writes the three long names again.
void cleanup_in_full_store(Log& log) {
  fill_store(log, {"ZADD log" + repeated(" {0} m{0}", 8000) + repeated(" 1e7 {0:n>5000}", 3)});
  order_transaction(log, {"ZREMRANGEBYSCORE log -inf 1e6"});
  log.run({"ZCARD log"});
}

std::vector<Case> cases_of_commands() {
  return {
      {"awkward commands", awkward_commands},
      plain("scan", {"MSET" + repeated(" k{0} v", 40)}, "SCAN 0 COUNT 5"),
      plain("conditions", {"MSET a 1 b 1", "SET a 2 IFEQ 1", "DELIFEQ b 1"}, "MGET a b"),
      plain("renames", {"SET a 1", "COPY a b", "RENAME a c", "SETRANGE b 1 x"}, "MGET a b c"),
      plain("collections", {"HSET h a 1", "SADD s a", "RPUSH l a", "ZADD z 1 a"}, "DBSIZE"),
      plain("inspections", {"SET a 1", "TOUCH a", "RANDOMKEY", "MEMORY USAGE a"},
            "EVAL_RO return(1) 0"),
      plain("stream", {"XADD x 1-1 f v"}, "TYPE x"),
      plain("revision", {"SET a 1 IFREV 0"}, "HISTORY a"),
      plain("range of names", {"ZADD z 1 a 2 b 3 c 4 d 5 e", "ZREMRANGEBYLEX z [a [c"},
            "ZRANGE z 0 -1", Rules(8)),
      plain("large range",
            {"ZADD z" + repeated(" {0} m{0}", 8000),
             "EVAL return_redis.call('zremrangebyrank','z',0,-4) 0"},
            "ZCARD z", Rules(8)),
      random_pops("random pops", {"SPOP s", "SPOP s", "SPOP s"}),
      random_pops("random pop in a script", {"EVAL return_redis.call('spop','s',3) 0"}),
      plain("script", {"EVAL return_redis.call('incr','n') 0"}, "GET n"),
      script("long script", "for_i=1,4000_do_redis.call('append','a','line')_end_return_1"),
      script("logarithm", "return_math.log10(100)"),
      script("bit", "return_bit.bor(1,2)"),
      script("cmsgpack", "return_cmsgpack.pack(1)"),
  };
}

}  // namespace

std::vector<Case> command_cases() {
  std::vector<Case> cases = {
      {"maxmemory", maxmemory},
      {"costly pipeline", costly_pipeline},
      {"small reservation", small_reservation},
      {"limit in a transaction", limit_in_transaction},
      {"changed watch", changed_watch},
      {"work factor", work_factor, Rules(8)},
      {"deadlines", deadlines},
      {"overdue key", overdue_key, Rules(7)},
      {"many deadlines", many_deadlines, Rules(7)},
      in_full_store("returned element", {"LPUSH jobs returned"}, true),
      in_full_store("move in a full store", {"LMOVE jobs taken LEFT RIGHT"}),
      in_full_store("worker in a full store", {"HSET results 1 succeeded", "LPOP jobs"}),
      in_full_store("script in a full store",
                    {"EVAL redis.call('set','lock','me')_return_redis.call('lpop','jobs') 0"}),
      {"cleanup in a full store", cleanup_in_full_store, Rules(9)},
  };
  for (Case& one : cases_of_commands()) cases.push_back(std::move(one));
  return cases;
}

}  // namespace steward::recordings
