// Uses each library against the gateway whose port is the only argument.
const assert = require("node:assert/strict");
const { setTimeout: sleep } = require("node:timers/promises");
const { promisify } = require("node:util");

const { createKeyv } = require("@keyv/redis");
const { RedisStore } = require("connect-redis");
const Redis = require("ioredis");
const { RateLimiterRedis } = require("rate-limiter-flexible");
const { createClient } = require("redis");
const { default: Redlock } = require("redlock");

const url = `redis://127.0.0.1:${process.argv[2]}`;

async function untilMissing(get) {
  while (await get()) await sleep(50);
}

async function sessions() {
  const client = await createClient({ url }).connect();
  const store = new RedisStore({ client, prefix: "app:" });
  const call = (name, ...values) => promisify(store[name]).apply(store, values);
  const session = (ms) => ({ cookie: { expires: new Date(Date.now() + ms) }, user: "a" });
  await call("set", "id", session(600000));
  assert.equal((await call("get", "id")).user, "a");
  assert.equal(await call("length"), 1);
  await call("touch", "id", session(900));
  await untilMissing(() => call("get", "id"));
  await client.quit();
}

async function cache() {
  const keyv = createKeyv(url, { namespace: "cache" });
  await keyv.set("long", "kept", 600000);
  await keyv.set("short", "gone", 200);
  assert.equal(await keyv.get("long"), "kept");
  await untilMissing(() => keyv.has("short"));
  assert.equal(await keyv.delete("long"), true);
  await keyv.clear();
  await keyv.disconnect();
}

async function locks(client) {
  const redlock = new Redlock([client], { retryCount: 0 });
  const lock = await redlock.acquire(["a", "b"], 600000);
  await assert.rejects(redlock.acquire(["b"], 600000));
  await (await lock.extend(600000)).release();
  assert.equal(await redlock.using(["a"], 600000, async () => "done"), "done");
}

async function rateLimits(storeClient) {
  const limiter = new RateLimiterRedis({ storeClient, points: 2, duration: 600 });
  assert.equal((await limiter.consume("user")).remainingPoints, 1);
  await limiter.consume("user");
  await assert.rejects(limiter.consume("user"), (refusal) => refusal.msBeforeNext > 0);
  await limiter.block("user", 1);
  await untilMissing(() => limiter.get("user"));
  assert.equal((await limiter.consume("user")).remainingPoints, 1);
}

async function main() {
  const client = new Redis(url);
  await Promise.all([sessions(), cache(), locks(client), rateLimits(client)]);
  await client.quit();
}

main();
