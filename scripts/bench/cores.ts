/**
 * A machine's brokers beside a single one under the same load, in turn, in one run:
 * `deno run -A scripts/bench/cores.ts [--cores N] [--rounds N] [--seconds S]`, with SLUICE_BINARY as everywhere. The
 * processor time of a request says what more cores would give where others want the processors, too.
 */

import { ClientConnection } from "../../src/client/connection.ts";
import { VERSION } from "../../src/core/version.ts";
import { denoPlatform } from "../../src/platform/adapters/deno.ts";
import { metadata } from "../../src/protocol/messages/03_metadata.ts";
import { startBroker, type StartedBroker } from "../start_broker.ts";
import { produceFrame, run } from "./load.ts";
import { numberOption } from "./options.ts";
import { median, spread } from "./statistics.ts";

const cores = numberOption("cores", 2);
const rounds = numberOption("rounds", 5);
const seconds = numberOption("seconds", 2);

/** Each broker has so many connections: clients hold one to each that leads partitions of theirs. */
const workloads = [
  { name: "16 KiB batches", batch: { count: 16, size: 1010 }, connections: 4, pipelined: 5 },
  { name: "100 B records, acks=1", batch: { count: 1, size: 100 }, connections: 50, pipelined: 1 },
  // The lightest for the sender: one write and one read for many requests.
  { name: "100 B records, 50 in flight", batch: { count: 1, size: 100 }, connections: 4, pipelined: 50 },
];

/** How often it is looked whether each broker leads a topic. */
const LOOK_MS = 200;

/** A topic that a broker leads, and its port. */
interface Place {
  readonly topic: string;
  readonly port: number;
}

/** One topic for each broker: of many that are placed anywhere, the first that it leads. */
async function placesOf({ host, port }: StartedBroker, count: number): Promise<Place[]> {
  const { network, timers } = denoPlatform();
  const options = { network, timers, clientId: "bench", softwareVersion: VERSION, requestTimeoutMs: 30_000 };
  const connection = await ClientConnection.open({ host, port }, options);
  const names = Array.from({ length: count * 8 }, (_, index) => ({ name: `bench-${index}` }));
  for (;;) {
    const { topics, brokers } = await connection.send(metadata, {
      topics: names,
      allowAutoTopicCreation: true,
    });
    const places = brokers.flatMap(({ nodeId, port }) => {
      const topic = topics.find(({ partitions }) => partitions[0]?.leaderId === nodeId)?.name;
      return typeof topic === "string" ? [{ topic, port }] : [];
    });
    if (places.length === count) {
      connection.close();
      return places;
    }
    await timers.sleep(LOOK_MS);
  }
}

/** Processor time of a process and, unless it is this one, of those that it has started, in milliseconds. */
function cpuMs(pid: number): number {
  let total = 0;
  for (const { name } of Deno.readDirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    try {
      const fields = Deno.readTextFileSync(`/proc/${name}/stat`).split(") ")[1]!.split(" ");
      if (Number(name) === pid || (pid !== Deno.pid && Number(fields[1]) === pid)) {
        total += (Number(fields[11]) + Number(fields[12])) * 10;
      }
    } catch {
      // It has ended meanwhile.
    }
  }
  return total;
}

interface Figures {
  readonly requestsPerSecond: number;
  /** Processor time of the brokers, and of this program, for a request. */
  readonly brokerUs: number;
  readonly senderUs: number;
}

async function measure(
  broker: StartedBroker,
  places: readonly Place[],
  { batch, connections, pipelined }: (typeof workloads)[number],
): Promise<Figures> {
  const [before, sentBefore] = [cpuMs(broker.pid), cpuMs(Deno.pid)];
  const results = await Promise.all(
    places.map(({ topic, port }) =>
      run({
        port,
        connections,
        pipelined,
        frame: produceFrame(topic, batch),
        seconds,
      })
    ),
  );
  const requestsPerSecond = results.reduce((sum, one) => sum + one.requestsPerSecond, 0);
  const thousands = results.reduce((sum, one) => sum + one.requests, 0) / 1_000;
  return {
    requestsPerSecond,
    brokerUs: (cpuMs(broker.pid) - before) / thousands,
    senderUs: (cpuMs(Deno.pid) - sentBefore) / thousands,
  };
}

const one = await startBroker(["--ephemeral"]);
const several = await startBroker(["--ephemeral", "--cores", String(cores)]);
try {
  const [single, shared] = [await placesOf(one, 1), await placesOf(several, cores)];
  for (const workload of workloads) {
    const pairs: (readonly [Figures, Figures])[] = [];
    // The first round warms them up.
    for (let round = 0; round <= rounds; round++) {
      const pair = [await measure(one, single, workload), await measure(several, shared, workload)] as const;
      if (round > 0) pairs.push(pair);
    }
    const middle = (which: 0 | 1, figure: keyof Figures) =>
      Math.round(median(pairs.map((pair) => pair[which][figure])));
    const shown = (which: 0 | 1, name: string) =>
      `${name} ${middle(which, "requestsPerSecond")} requests/s, each ${
        middle(which, "brokerUs")
      } µs there and ` +
      `${middle(which, "senderUs")} µs here`;
    const ratios = pairs.map(([before, after]) => after.requestsPerSecond / before.requestsPerSecond);
    console.log(
      `${workload.name}: ${shown(0, "one broker")}; ${shown(1, `${cores} brokers`)}; ` +
        `ratio ${spread(ratios)}`,
    );
  }
} finally {
  await one.stop();
  await several.stop();
}
