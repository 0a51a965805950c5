/**
 * Explains tail latency. A lightweight client produces 1 KB records at a constant rate and consumes them. For each
 * stall, the script prints the CPU time of the broker's serving thread, its time in the run queue, the kernel functions
 * in which it was blocked, the CPU time that the host of a virtual machine took, and the client's own delay.
 *
 *     deno run -A scripts/bench/profile/stalls.ts [--rate 10000] [--seconds 20] [--port PORT --pid PID] [--worst 10]
 *
 * Without `--port` it starts a broker, or the executable that SLUICE_BINARY names. With `--port` and `--pid` of another
 * broker, Kafka for one, it watches that. On a busy machine both need priority over the others, as root: Linux groups
 * processes by session, so `setsid -w bash -c 'echo -15 > /proc/self/autogroup; exec deno ...'`.
 */

import { ByteReader } from "../../../src/common/core/bytes/bytes.ts";
import { codecOf, isFlexible } from "../../../src/common/protocol/codec.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { fetchFrame, produceFrame, requestFrame } from "../shared/load.ts";
import { cpuSeconds, peakBytes, resetPeak, sleep, stolenSeconds } from "../peers/process.ts";
import { numberOption } from "../shared/options.ts";

const VERSION = 12;
const RECORD_BYTES = 1000;
/** As many requests as Kafka's producer has under way. */
const IN_FLIGHT = 5;
const MOST_RECORDS = 64;
const WARM_UP_SECONDS = 3;
const STALL_MS = 10;
/** The wait channels of a thread that runs, or waits for requests. */
const NOT_BLOCKED = /^0$|e_?poll|ep_poll/;

/** A span of time that ended at `atMs`. */
interface Event {
  readonly atMs: number;
  readonly tookMs: number;
}

/** Reads whole frames, in order. */
class FrameReader {
  readonly #connection: Deno.Conn;
  #held = new Uint8Array(4 * 1024 * 1024);
  #from = 0;
  #to = 0;

  constructor(connection: Deno.Conn) {
    this.#connection = connection;
  }

  /** The next frame without its length; valid until the next call. */
  async next(): Promise<Uint8Array<ArrayBuffer>> {
    while (true) {
      const held = this.#to - this.#from;
      if (held >= 4) {
        const length = new DataView(this.#held.buffer, this.#from).getInt32(0);
        if (held >= length + 4) {
          const frame = this.#held.subarray(this.#from + 4, this.#from + 4 + length);
          this.#from += 4 + length;
          return frame;
        }
      }
      if (this.#held.length - this.#to < 1024 * 1024) {
        this.#held.copyWithin(0, this.#from, this.#to);
        this.#to -= this.#from;
        this.#from = 0;
      }
      const count = await this.#connection.read(this.#held.subarray(this.#to));
      if (count === null) throw new Error("the broker closed the connection");
      this.#to += count;
    }
  }
}

async function writeAll(connection: Deno.Conn, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += await connection.write(bytes.subarray(at));
}

/** Sends what is due, at the rate, and notes how long each request took from when its first record was due. */
class Producer {
  readonly acknowledged: Event[] = [];
  /** How late this process itself was, in milliseconds. */
  readonly own: Event[] = [];
  startMs = 0;
  #sent = 0;
  #underWay: { readonly dueMs: number }[] = [];

  constructor(
    readonly connection: Deno.Conn,
    readonly frames: readonly Uint8Array[],
    readonly rate: number,
  ) {}

  dueMs(record: number): number {
    return this.startMs + record / this.rate * 1000;
  }

  async run(records: number): Promise<void> {
    this.startMs = performance.now() + 5;
    const answers = this.#takeAnswers();
    let last = performance.now();
    while (this.#sent < records) {
      await sleep(1);
      const now = performance.now();
      this.own.push({ atMs: now, tookMs: now - last });
      last = now;
      while (this.#underWay.length < IN_FLIGHT) {
        const due = Math.floor((now - this.startMs) / 1000 * this.rate) + 1 - this.#sent;
        const count = Math.min(due, MOST_RECORDS, records - this.#sent);
        if (count <= 0) break;
        this.#underWay.push({ dueMs: this.dueMs(this.#sent) });
        this.#sent += count;
        await writeAll(this.connection, this.frames[count]!);
      }
    }
    while (this.#underWay.length > 0) await sleep(1);
    this.connection.close();
    await answers;
  }

  async #takeAnswers(): Promise<void> {
    const reader = new FrameReader(this.connection);
    try {
      while (true) {
        await reader.next();
        const now = performance.now();
        const { dueMs } = this.#underWay.shift()!;
        this.acknowledged.push({ atMs: now, tookMs: now - dueMs });
      }
    } catch {
      // The producer has closed it.
    }
  }
}

/** Reads the end of the topic and notes how long each record took from when it was due. */
async function consume(
  connection: Deno.Conn,
  topic: string,
  producer: Producer,
  records: number,
): Promise<Event[]> {
  const reader = new FrameReader(connection);
  const events: Event[] = [];
  for (let offset = 0; offset < records;) {
    await writeAll(connection, fetchFrame(topic, 1024 * 1024, offset));
    const body = new ByteReader(await reader.next());
    body.take(4);
    if (isFlexible(fetch.response, VERSION)) body.skipTaggedFields();
    const { responses } = codecOf(fetch.response, VERSION).decode(body);
    const now = performance.now();
    const bytes = responses[0]?.partitions[0]?.records;
    if (bytes === undefined || bytes === null || bytes.length < 61) continue;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    for (let at = 0; at + 61 <= bytes.length; at += view.getInt32(at + 8) + 12) {
      const end = Number(view.getBigInt64(at)) + view.getInt32(at + 23) + 1;
      for (; offset < end; offset++) {
        events.push({ atMs: now, tookMs: now - producer.dueMs(offset) });
      }
    }
  }
  connection.close();
  return events;
}

/** The totals of the broker's serving thread at one moment. */
interface ThreadTimes {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly runQueueMs: number;
  /** Of all CPUs, in steps of 10 ms. */
  readonly stolenMs: number;
  /** The kernel function in which the thread sleeps; "0" if it does not. */
  readonly waitChannel: string;
}

/** Samples the main thread of `pid` from /proc. */
async function watch(pid: number, stopped: { value: boolean }): Promise<ThreadTimes[]> {
  const samples: ThreadTimes[] = [];
  do {
    await sleep(2);
    const [cpuNs, runQueueNs] = Deno.readTextFileSync(`/proc/${pid}/task/${pid}/schedstat`).split(" ").map(
      Number,
    );
    samples.push({
      atMs: performance.now(),
      cpuMs: cpuNs! / 1e6,
      runQueueMs: runQueueNs! / 1e6,
      stolenMs: 1000 * stolenSeconds(),
      waitChannel: Deno.readTextFileSync(`/proc/${pid}/task/${pid}/wchan`),
    });
  } while (!stopped.value);
  return samples;
}

/** Merges the slow requests that overlap in time. `requests` are in the order of their responses. */
function stallsOf(requests: readonly Event[]): Event[] {
  const stalls: Event[] = [];
  for (const { atMs, tookMs } of requests.filter(({ tookMs }) => tookMs > STALL_MS)) {
    const last = stalls.at(-1);
    if (last === undefined || last.atMs < atMs - tookMs) stalls.push({ atMs, tookMs });
    else stalls[stalls.length - 1] = { atMs, tookMs: last.tookMs + atMs - last.atMs };
  }
  return stalls;
}

/** What the broker's thread and this client did during a stall. */
function explain({ atMs, tookMs }: Event, samples: readonly ThreadTimes[], own: readonly Event[]): string {
  const before = samples.findLast((sample) => sample.atMs <= atMs - tookMs) ?? samples[0]!;
  const after = samples.find((sample) => sample.atMs >= atMs) ?? samples.at(-1)!;
  const late = own.filter((event) => event.atMs > atMs - tookMs && event.atMs - event.tookMs < atMs);
  const blocked = samples.slice(samples.indexOf(before), samples.indexOf(after))
    .map(({ waitChannel }) => waitChannel).filter((name) => !NOT_BLOCKED.test(name));
  const waits = [...Map.groupBy(blocked, String)].map(([name, { length }]) => `${name} (${length})`);
  return `the broker was ${(after.cpuMs - before.cpuMs).toFixed(1)} ms on a CPU, ` +
    `${(after.runQueueMs - before.runQueueMs).toFixed(1)} ms in the run queue, and blocked in ` +
    `${waits.join(", ") || "no sample"}; the host took ${
      (after.stolenMs - before.stolenMs).toFixed(0)
    } ms; ` +
    `the longest pause of this client was ${Math.max(0, ...late.map((event) => event.tookMs)).toFixed(1)} ms`;
}

function percentiles(name: string, events: readonly Event[]): void {
  const sorted = events.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  const at = (part: number) => (sorted[Math.floor(sorted.length * part)] ?? 0).toFixed(2).padStart(8);
  const line = [0.5, 0.9, 0.99, 0.999].map((part) => `p${part * 100} ${at(part)}`).join("  ");
  console.log(`${name.padEnd(40)} ${line}  max ${(sorted.at(-1) ?? 0).toFixed(2).padStart(8)} ms`);
}

const rate = numberOption("rate", 10_000);
const seconds = numberOption("seconds", 20);
const worst = numberOption("worst", 10);

async function connect(port: number): Promise<Deno.TcpConn> {
  const connection = await Deno.connect({ hostname: "127.0.0.1", port });
  connection.setNoDelay(true);
  return connection;
}

/** Asks for a topic until its partition has had the time to find a leader. */
async function createTopic(port: number, topic: string): Promise<void> {
  const connection = await connect(port);
  const reader = new FrameReader(connection);
  const create = requestFrame(metadata, 9, { topics: [{ name: topic }], allowAutoTopicCreation: true });
  for (let tries = 0; tries < 3; tries++) {
    await writeAll(connection, create);
    await reader.next();
    await sleep(500);
  }
  connection.close();
}

function frameOf(topic: string, count: number): Uint8Array {
  return count === 0 ? new Uint8Array(0) : produceFrame(topic, { count, size: RECORD_BYTES });
}

async function measure({ port, pid }: { readonly port: number; readonly pid: number }): Promise<void> {
  const topic = `stalls-${Date.now()}`;
  await createTopic(port, topic);
  const frames = Array.from({ length: MOST_RECORDS + 1 }, (_, count) => frameOf(topic, count));
  const producer = new Producer(await connect(port), frames, rate);
  const records = rate * (seconds + WARM_UP_SECONDS);
  const stopped = { value: false };
  const watching = watch(pid, stopped);
  resetPeak([pid]);
  const cpuBefore = cpuSeconds([pid]);
  const producing = producer.run(records);
  const consumed = await consume(await connect(port), topic, producer, records);
  await producing;
  stopped.value = true;
  const cpu = cpuSeconds([pid]) - cpuBefore;
  const samples = await watching;
  const fromMs = producer.startMs + WARM_UP_SECONDS * 1000;
  const kept = (events: readonly Event[]) => events.filter(({ atMs }) => atMs >= fromMs);
  percentiles("end to end", kept(consumed));
  percentiles("until acknowledged", kept(producer.acknowledged));
  percentiles("pauses of this client", kept(producer.own));
  const share = (cpu / (seconds + WARM_UP_SECONDS) * 100).toFixed(1);
  console.log(`broker: ${share} % of a core, peak ${Math.round(peakBytes([pid]) / 2 ** 20)} MiB`);
  const stalls = stallsOf(kept(producer.acknowledged));
  console.log(`${stalls.length} stalls of more than ${STALL_MS} ms`);
  for (const stall of stalls.toSorted((a, b) => b.tookMs - a.tookMs).slice(0, worst)) {
    const second = ((stall.atMs - producer.startMs) / 1000).toFixed(3);
    console.log(`at ${second} s, ${stall.tookMs.toFixed(1)} ms: ${explain(stall, samples, producer.own)}`);
  }
}

const given = numberOption("port", 0);
if (given !== 0) {
  await measure({ port: given, pid: numberOption("pid", 0) });
} else {
  const directory = Deno.makeTempDirSync();
  const broker = await startBroker(["--data-dir", directory]);
  try {
    await measure(broker);
  } finally {
    await broker.stop();
    Deno.removeSync(directory, { recursive: true });
  }
}
