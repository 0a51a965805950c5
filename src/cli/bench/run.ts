/** Produces to a topic and consumes from it at the same time, and measures throughput and latency. */

import { withCluster } from "../../tools/access/connect.ts";
import type { Cluster } from "../../client/cluster.ts";
import { Fetcher } from "../../client/consumer/fetcher.ts";
import { startingPoints } from "../../client/consumer/positions.ts";
import { Producer } from "../../client/producer/producer.ts";
import { humanBytes, withCommas } from "../../common/core/text/amounts.ts";
import { type CliContext, complain, ExitCode } from "../context.ts";
import { producerOptions } from "../shared/records/producer_flags.ts";
import { type Interrupts, withInterrupts } from "../shared/terminal/interrupt.ts";
import { printResult } from "../shared/terminal/output.ts";
import { chosenPartitions } from "../shared/values/partitions.ts";
import type { BenchOptions } from "./command.ts";

/** How many records are sent before yielding to the event loop. */
const RECORDS_PER_YIELD = 100;
/** How long to wait for the consumer to receive the last records, in milliseconds. */
const LAST_READ_MS = 5_000;

/** The measurements of the producer (latency until the acknowledgement) or of the consumer (end-to-end latency). */
interface Measurements {
  readonly records: number;
  readonly seconds: number;
  readonly latencies: Latencies;
}

export async function runBench(options: BenchOptions, context: CliContext): Promise<number> {
  return await withInterrupts(context, async (interrupts) => {
    // The producer and the consumer have separate connections, because a waiting fetch delays all requests behind it.
    const { written, read, failure } = await withCluster(options, context, async (writing) => {
      await writing.topic(options.topic, { allowAutoCreate: true });
      return await withCluster(options, context, async (reading) => {
        const endReading = await startReading(reading, options, context);
        const { failure, ...written } = await write(writing, options, context, interrupts);
        return { written, failure, read: await endReading(written.records) };
      });
    });
    await report({ written, read }, options, context);
    return failure === null ? ExitCode.DONE : await complain(context, failure.message);
  });
}

async function write(
  cluster: Cluster,
  options: BenchOptions,
  { platform: { clock, timers } }: CliContext,
  interrupts: Interrupts,
): Promise<Measurements & { readonly failure: Error | null }> {
  const latencies = new Latencies();
  let records = 0;
  let failure: Error | null = null;
  const producer = new Producer(cluster, {
    ...producerOptions(options),
    lingerMs: options.rate === undefined ? 5 : 0,
  });
  const startMs = clock.monotonicMs();
  const elapsedMs = () => clock.monotonicMs() - startMs;
  for (let sent = 0; elapsedMs() < options.durationMs && !interrupts.asked && failure === null; sent++) {
    if (options.rate !== undefined) {
      const waitMs = (sent * 1000) / options.rate - elapsedMs();
      if (waitMs > 1) await interrupts.unlessInterrupted(timers.sleep(waitMs));
    }
    const sentMs = clock.monotonicMs();
    const taken = producer.send(
      options.topic,
      { key: null, value: stamped(options.size, sentMs) },
      (result) => {
        if (result.error !== null) failure ??= result.error;
        else {
          records++;
          latencies.add(clock.monotonicMs() - sentMs);
        }
      },
    );
    if (taken !== undefined) await taken;
    if (sent % RECORDS_PER_YIELD === 0) await timers.yield();
  }
  await producer.close();
  return { records, seconds: elapsedMs() / 1000, latencies, failure };
}

/** Creates a record value that contains its send time. The remaining bytes compress about as well as JSON. */
function stamped(size: number, sentMs: number): Uint8Array {
  const value = new Uint8Array(size);
  for (let at = 8; at < size; at++) value[at] = 97 + (at * 7919 >> 3) % 26;
  new DataView(value.buffer).setFloat64(0, sentMs);
  return value;
}

/**
 * Starts consuming new records. Returns a stop function, which waits a limited time for the outstanding records and
 * then resolves with the measurements.
 */
async function startReading(
  cluster: Cluster,
  { topic, size }: BenchOptions,
  { platform: { clock, timers } }: CliContext,
): Promise<(expected: number) => Promise<Measurements>> {
  const fetcher = new Fetcher(cluster);
  const places = await chosenPartitions(cluster, [topic], []);
  for (const point of await startingPoints(cluster, places, { at: "end" })) fetcher.add(point, point.offset);
  const latencies = new Latencies();
  const startMs = clock.monotonicMs();
  let lastMs = startMs;
  let records = 0;
  const read = async () => {
    for (let fetched = await fetcher.next(); fetched !== null; fetched = await fetcher.next()) {
      const nowMs = clock.monotonicMs();
      fetched.forEach(({ value }) => {
        if (value === null || value.length !== size) return true;
        const sentMs = new DataView(value.buffer, value.byteOffset, 8).getFloat64(0);
        // Skips records of another run, whose send times come from another clock.
        if (!(sentMs >= startMs && sentMs <= nowMs)) return true;
        records++;
        lastMs = nowMs;
        latencies.add(nowMs - sentMs);
        return true;
      });
    }
  };
  const reading = read();
  return async (expected) => {
    const untilMs = clock.monotonicMs() + LAST_READ_MS;
    while (records < expected && clock.monotonicMs() < untilMs) await timers.sleep(10);
    fetcher.close();
    await reading;
    return { records, seconds: Math.max(lastMs - startMs, 1) / 1000, latencies };
  };
}

async function report(
  sides: { readonly written: Measurements; readonly read: Measurements },
  { size }: BenchOptions,
  context: CliContext,
): Promise<void> {
  const rows = Object.entries(sides).map(([side, { records, seconds, latencies }]) => ({
    side,
    records,
    recordsPerSecond: Math.round(records / seconds),
    bytesPerSecond: Math.round((records * size) / seconds),
    p50Ms: latencies.at(0.5),
    p99Ms: latencies.at(0.99),
    p999Ms: latencies.at(0.999),
    maxMs: latencies.at(1),
  }));
  const shownMs = (ms: number) => ms.toFixed(ms < 10 ? 2 : 0);
  await printResult(context, rows, {
    "": (one) => one.side,
    RECORDS: (one) => withCommas(one.records),
    "RECORDS/s": (one) => withCommas(one.recordsPerSecond),
    "BYTES/s": (one) => humanBytes(one.bytesPerSecond),
    "P50 ms": (one) => shownMs(one.p50Ms),
    "P99 ms": (one) => shownMs(one.p99Ms),
    "P99.9 ms": (one) => shownMs(one.p999Ms),
    "MAX ms": (one) => shownMs(one.maxMs),
  });
}

// A latency histogram. Each bucket's limit is 2% above the previous one. Its memory does not grow with the number of
// samples.

const STEP = Math.log(1.02);
const LEAST_MS = 0.001;

class Latencies {
  readonly #counts = new Map<number, number>();
  #total = 0;
  #maxMs = 0;

  add(ms: number): void {
    const step = Math.ceil(Math.log(Math.max(ms, LEAST_MS) / LEAST_MS) / STEP);
    this.#counts.set(step, (this.#counts.get(step) ?? 0) + 1);
    this.#total++;
    this.#maxMs = Math.max(this.#maxMs, ms);
  }

  /** Returns the latency at the quantile `share` (0 to 1), in milliseconds; 0 without samples. */
  at(share: number): number {
    let left = Math.ceil(this.#total * share);
    for (const [step, count] of [...this.#counts].sort(([a], [b]) => a - b)) {
      left -= count;
      if (left <= 0) return Math.min(this.#maxMs, LEAST_MS * Math.exp(step * STEP));
    }
    return this.#maxMs;
  }
}
