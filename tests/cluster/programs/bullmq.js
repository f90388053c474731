// The arguments are the URLs of the producer's gateway and of the worker's. It prints "working" in the
// middle of a long run of jobs, upon which the test cuts off the leader site.
const assert = require("node:assert/strict");

const { FlowProducer, Queue, QueueEvents, Worker } = require("bullmq");

const JOBS = 200;

/** @param {import("bullmq").Job} job */
async function work(job) {
  if (job.data.broken) throw new Error("it is broken");
  if (job.attemptsMade + 1 < (job.opts.attempts ?? 0)) throw new Error("not yet");
  if (job.name === "sum") return Object.values(await job.getChildrenValues()).reduce((a, b) => a + b);
  if (job.data.n === 1020) console.log("working");
  await job.updateProgress(50);
  return job.data.n ** 2;
}

/** @param {Error} error */
function fail(error) {
  console.error(error);
  process.exit(1);
}

/**
 * @param {string} nearUrl
 * @param {string} farUrl
 */
async function main(nearUrl, farUrl) {
  const [near, far] = [nearUrl, farUrl].map((url) => ({ connection: { url } }));
  const queue = new Queue("squares", near).on("error", fail);
  const events = new QueueEvents("squares", { ...near, lastEventId: "0" }).on("error", fail);
  const worker = new Worker("squares", work, { ...far, concurrency: 8 }).on("error", fail);
  const flows = new FlowProducer(near);
  /** @type {(data: object, options?: import("bullmq").JobsOptions) => Promise<unknown>} */
  const run = async (data, options) => (await queue.add("one", data, options)).waitUntilFinished(events);

  assert.equal(await run({ n: 30 }, { delay: 1000 }), 900);
  assert.equal(await run({ n: 40 }, { attempts: 2, backoff: 100 }), 1600);
  await assert.rejects(run({ broken: true }), /it is broken/);
  const children = [2, 3].map((n) => ({ name: "part", queueName: "squares", data: { n } }));
  const flow = await flows.add({ name: "sum", queueName: "squares", data: {}, children });
  assert.equal(await flow.job.waitUntilFinished(events), 13);

  // The events come from a stream. Each job has to be completed exactly once.
  const numbers = Array.from({ length: JOBS }, (_, i) => 1000 + i);
  /** @type {number[]} */
  const results = [];
  const finished = new Promise((resolve) => {
    events.on("completed", ({ returnvalue }) => {
      if (Number(returnvalue) >= 1e6 && results.push(Number(returnvalue)) === JOBS) resolve(null);
    });
  });
  for (let first = 0; first < JOBS; first += 50) {
    await queue.addBulk(numbers.slice(first, first + 50).map((n) => ({ name: "many", data: { n } })));
  }
  await finished;
  assert.deepEqual(results.sort((a, b) => a - b), numbers.map((n) => n ** 2));
  assert.deepEqual(await queue.getJobCounts("active", "completed", "failed"),
    { active: 0, completed: JOBS + 5, failed: 1 });

  await queue.trimEvents(10);
  await Promise.all([worker, events, flows].map((one) => one.close()));
  await queue.obliterate();
  await queue.close();
  console.log("passed");
}

main(process.argv[2], process.argv[3]).catch(fail);
