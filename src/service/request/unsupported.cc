#include "service/request/unsupported.h"

#include <string>

namespace steward::kv {
namespace {

// The errors of scripts depend on this list in every cluster version, so a command stays in it when
// it gains a row.
constexpr std::string_view kUnsupportedNames =
    " acl asking bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop bitpos blmove blmpop"
    " blpop brpop brpoplpush bzmpop bzpopmax bzpopmin cluster debug dump eval_ro evalsha_ro"
    " failover fcall fcall_ro function geoadd geodist geohash geopos georadius georadius_ro"
    " georadiusbymember georadiusbymember_ro geosearch geosearchstore getbit hdel hexists hget"
    " hgetall hincrby hincrbyfloat hkeys hlen hmget hmset hrandfield hscan hset hsetnx hstrlen"
    " hvals lastsave latency lcs lindex linsert llen lmove lmpop lolwut lpop lpos lpush lpushx"
    " lrange lrem lset ltrim memory migrate module monitor move object pfadd pfcount pfmerge"
    " psubscribe psync publish pubsub punsubscribe randomkey readonly readwrite replconf"
    " replicaof restore role rpop rpoplpush rpush rpushx sadd save scard sdiff sdiffstore setbit"
    " shutdown sinter sintercard sinterstore sismember slaveof slowlog smembers smismember smove"
    " sort sort_ro spop spublish srandmember srem sscan ssubscribe subscribe substr sunion"
    " sunionstore sunsubscribe swapdb sync touch unsubscribe wait xack xadd xautoclaim xclaim"
    " xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xsetid xtrim zadd zcard"
    " zcount zdiff zdiffstore zincrby zinter zintercard zinterstore zlexcount zmpop zmscore"
    " zpopmax zpopmin zrandmember zrange zrangebylex zrangebyscore zrangestore zrank zrem"
    " zremrangebylex zremrangebyrank zremrangebyscore zrevrange zrevrangebylex zrevrangebyscore"
    " zrevrank zscan zscore zunion zunionstore client|caching client|getredir client|kill"
    " client|pause client|reply client|tracking client|trackinginfo client|unblock"
    " client|unpause command|getkeysandflags config|resetstat config|rewrite"
    " ";

}  // namespace

bool is_unsupported(std::string_view name) {
  return name.find(' ') == std::string_view::npos &&
         kUnsupportedNames.find(" " + std::string(name) + " ") != std::string_view::npos;
}

}  // namespace steward::kv
