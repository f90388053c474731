// A worker starts after 10,000 delayed jobs have become due, and one script has to raise them all.
// The arguments are the URLs of the producer's gateway and of the worker's.
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { setTimeout } = require("node:timers/promises");

const Queue = require("bee-queue");

const DUE = 10000;
const BATCH = 500;

async function main(near, far) {
  const producer = new Queue("backlog", { redis: { url: near }, isWorker: false, getEvents: false });
  const delayed = (ms) => producer.createJob({}).delayUntil(Date.now() + ms);
  for (let saved = 0; saved < DUE; saved += BATCH) {
    const errors = await producer.saveAll(Array.from({ length: BATCH }, () => delayed(2000)));
    assert.deepEqual([...errors.values()], []);
  }
  // This job stays, so the script cannot simply drop the whole sorted set.
  await delayed(3600e3).save();
  await setTimeout(2100);

  const worker = new Queue("backlog", { redis: { url: far }, activateDelayedJobs: true });
  worker.process(async () => "done");
  assert.deepEqual(await once(worker, "raised jobs"), [DUE]);
  assert.equal((await once(worker, "succeeded"))[1], "done");
  const { waiting, active, succeeded, delayed: left } = await worker.checkHealth();
  assert.deepEqual([waiting + active + succeeded, left], [DUE, 1]);
  await worker.close();
  await producer.destroy();
  await producer.close();
  console.log("passed");
}

main(...process.argv.slice(2));
