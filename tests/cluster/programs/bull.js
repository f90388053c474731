// The arguments are the URLs of the producer's gateway and of the worker's.
const assert = require("node:assert/strict");
const { once } = require("node:events");

const Queue = require("bull");

const started = [];

async function work(job) {
  started.push(job.data.n);
  if (job.data.broken) throw new Error("it is broken");
  if (job.attemptsMade + 1 < job.opts.attempts) throw new Error("not yet");
  await job.progress(50);
  await job.log("squaring");
  return job.data.n ** 2;
}

function fail(error) {
  console.error(error);
  process.exit(1);
}

async function main(near, far) {
  const [producer, worker] = [near, far].map((url) => new Queue("squares", url).on("error", fail));
  const run = async (data, options) => (await producer.add(data, options)).finished();
  const progress = once(producer, "global:progress");

  await producer.pause();
  worker.process(work);
  const jobs = await producer.addBulk([3, 1, 2].map((n) => ({ data: { n }, opts: { priority: n } })));
  assert.equal(await producer.getPausedCount(), 3);
  await producer.resume();
  assert.deepEqual(await Promise.all(jobs.map((job) => job.finished())), [9, 1, 4]);
  assert.deepEqual(started, [1, 2, 3]);
  assert.deepEqual(await producer.getJobLogs(jobs[0].id), { logs: ["squaring"], count: 1 });

  assert.equal(await run({ n: 30 }, { delay: 1000 }), 900);
  assert.equal(await run({ n: 40 }, { attempts: 2, backoff: 100 }), 1600);
  await assert.rejects(run({ broken: true }), /it is broken/);
  assert.equal((await progress)[1], 50);
  // Bull passes the number of jobs to keep as MessagePack.
  assert.equal(await run({ n: 50 }, { removeOnComplete: 2 }), 2500);
  assert.deepEqual(await producer.getJobCounts(),
    { waiting: 0, active: 0, completed: 2, failed: 1, delayed: 0, paused: 0 });
  assert.equal((await producer.clean(0, "failed")).length, 1);

  await new Promise((resolve) => {
    worker.on("completed", (job) => job.opts.repeat?.count === 2 && resolve());
    producer.add({ n: 60 }, { repeat: { every: 1000, limit: 2 } });
  });
  await worker.close();
  await producer.obliterate({ force: true });
  assert.equal(await producer.getCompletedCount(), 0);
  await producer.close();
  console.log("passed");
}

main(...process.argv.slice(2));
