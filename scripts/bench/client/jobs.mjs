/**
 * Fills a queue, or works it off with an empty handler: `node jobs.mjs LIBRARY PORT QUEUE JOBS [SLOTS]`. With SLOTS it
 * works, and prints its speed and its processor time for a job as JSON.
 */

import process from "node:process";
import { connect, fill, processorUs, requirePackage } from "./common.mjs";

/** Each opens a queue. `work` returns a worker, whose `close` waits until its jobs are acknowledged. */
const LIBRARIES = {
  async "sluice/client"(port, queue) {
    const kafka = await connect(`127.0.0.1:${port}`);
    return {
      send: (records) => kafka.send(queue, records),
      work: (parallel, handle) => kafka.work(queue, { parallel }, handle),
      close: kafka.close,
    };
  },
  bullmq(port, name) {
    const { Queue, Worker } = requirePackage("bullmq");
    const connection = { host: "127.0.0.1", port };
    const queue = new Queue(name, { connection });
    return {
      send: (records) => queue.addBulk(records.map(({ key, value }) => ({ name: key, data: value }))),
      work: (concurrency, handle) =>
        new Worker(name, handle, { connection, concurrency, removeOnComplete: { count: 0 } }),
      close: () => queue.close(),
    };
  },
};

/** The time begins with the first job, because a new share group waits some seconds for its first assignment. */
async function work(queue, count, slots) {
  let [done, startMs, endMs] = [0, 0, 0];
  const workerUs = await processorUs(count, async () => {
    let worker;
    await new Promise((resolve) => {
      worker = queue.work(slots, () => {
        if (done === 0) startMs = performance.now();
        if (++done === count) resolve();
        return Promise.resolve();
      });
    });
    endMs = performance.now();
    await worker.close();
  });
  return { perSecond: count / (endMs - startMs) * 1000, workerUs };
}

const [library, port, name, jobs, slots] = process.argv.slice(2);
const queue = await LIBRARIES[library](Number(port), name);
if (slots === undefined) await fill(Number(jobs), queue.send);
else console.log(JSON.stringify(await work(queue, Number(jobs), Number(slots))));
await queue.close();
