// The arguments are the URLs of two gateways, whose clients share a semaphore.
const assert = require("node:assert/strict");
const { setTimeout: sleep } = require("node:timers/promises");

const Redis = require("ioredis");
const { Semaphore } = require("redis-semaphore");

const patient = { lockTimeout: 600000, acquireTimeout: 600000, refreshInterval: 200 };

async function main(near, far) {
  const permit = (client, options) => new Semaphore(client, "pumps", 2, { ...patient, ...options });
  const [first, second, third] = [permit(near), permit(far), permit(far)];
  await first.acquire();
  await second.acquire();
  const refreshed = () => near.zscore("semaphore:pumps", first.identifier);
  const before = await refreshed();
  while (await refreshed() === before) await sleep(50);
  for (const client of [near, far]) {
    assert.equal(await permit(client, { acquireAttemptsLimit: 1 }).tryAcquire(), false);
  }
  await Promise.all([third.acquire(), first.release()]);
  await Promise.all([second.release(), third.release()]);
  assert.equal(await far.exists("semaphore:pumps"), 0);

  // Nobody refreshes or releases these permits, so the third waits until one has expired.
  for (const client of [near, near, far]) {
    await permit(client, { lockTimeout: 500, refreshInterval: 0 }).acquire();
  }
  await Promise.all([near.quit(), far.quit()]);
  console.log("passed");
}

main(...process.argv.slice(2).map((url) => new Redis(url)));
