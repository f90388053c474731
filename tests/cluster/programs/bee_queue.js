// The arguments are the URLs of the producer's gateway and of the worker's.
const assert = require("node:assert/strict");
const { once } = require("node:events");

const Queue = require("bee-queue");

async function work(job) {
  if (job.data.broken) throw new Error("it is broken");
  if (job.options.retries > 0) throw new Error("not yet");
  await job.reportProgress(50);
  return job.data.n ** 2;
}

async function run(job, ...events) {
  const [, ...seen] = await Promise.all([job.save(), ...events.map((name) => once(job, name))]);
  return seen.map(([value]) => value?.message ?? value);
}

async function main(near, far) {
  const producer = new Queue("squares", { redis: { url: near }, isWorker: false });
  const worker = new Queue("squares", { redis: { url: far }, activateDelayedJobs: true });
  await Promise.all([producer.ready(), worker.ready()]);
  worker.process(3, work);

  const numbers = [...Array(20).keys()];
  assert.deepEqual(
    await Promise.all(numbers.map((n) => run(producer.createJob({ n }), "progress", "succeeded"))),
    numbers.map((n) => [50, n * n]));
  const delayed = producer.createJob({ n: 30 }).delayUntil(Date.now() + 1000);
  assert.deepEqual(await run(delayed, "succeeded"), [900]);
  const retried = producer.createJob({ n: 40 }).retries(1).backoff("fixed", 100);
  assert.deepEqual(await run(retried, "retrying", "succeeded"), ["not yet", 1600]);
  const broken = producer.createJob({ broken: true });
  assert.deepEqual(await run(broken, "failed"), ["it is broken"]);

  assert.equal(await worker.checkStalledJobs(), 0);
  assert.deepEqual(await producer.checkHealth(),
    { waiting: 0, active: 0, succeeded: 22, failed: 1, delayed: 0, newestJob: 23 });
  assert.deepEqual((await producer.getJobs("failed", { size: 9 })).map((job) => job.id), [broken.id]);
  await worker.close();
  await producer.destroy();
  await producer.close();
  console.log("passed");
}

main(...process.argv.slice(2));
