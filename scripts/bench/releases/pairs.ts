/**
 * Two executables under the same load, in turn, each as often first as the other:
 *
 *     deno run -A scripts/bench/releases/pairs.ts OLD NEW [--pairs N] [--seconds S] [--only WORD]
 *
 * Prints the ratios new/old of what each served in a second, and of the processor time that a request cost the broker,
 * which says more on a busy machine.
 */

import { startBroker, type StartedBroker } from "../../testing/start_broker.ts";
import { produceFrame, run } from "../shared/load.ts";
import { cpuSeconds } from "../peers/process.ts";
import { createTopic, TOPIC, type Workload, workloads } from "../shared/workloads.ts";
import { numberOption, option } from "../shared/options.ts";
import { spread } from "../shared/statistics.ts";

const pairs = numberOption("pairs", 7);
const seconds = numberOption("seconds", 1);
const [oldBinary, newBinary] = Deno.args;
if (oldBinary === undefined || newBinary === undefined) {
  console.error("pairs: name two executables, the old one first");
  Deno.exit(2);
}

interface Figures {
  readonly served: number;
  readonly usPerRequest: number;
}

async function measure(broker: StartedBroker, { load, figure }: Workload): Promise<Figures> {
  const before = cpuSeconds([broker.pid]);
  const result = await run({ ...load, port: broker.port, seconds });
  const usPerRequest = (cpuSeconds([broker.pid]) - before) * 1e6 / result.requests;
  return { served: result[figure], usPerRequest };
}

for (const workload of workloads.filter(({ name }) => name.includes(option("only") ?? ""))) {
  const brokers = [await startBroker(undefined, oldBinary), await startBroker(undefined, newBinary)];
  try {
    for (const { port } of brokers) {
      await createTopic(port, workload);
      const frame = produceFrame(TOPIC, { count: 980, size: 1010 });
      await run({ connections: 2, pipelined: 2, frame, seconds: 0.3, port });
      await run({ ...workload.load, port, seconds: 1 });
    }
    const results: (readonly [Figures, Figures])[] = [];
    for (let pair = 0; pair < pairs; pair++) {
      // Who comes second is faster by some percent, whichever it is.
      const newFirst = pair % 2 === 1;
      const first = await measure(brokers[newFirst ? 1 : 0]!, workload);
      const second = await measure(brokers[newFirst ? 0 : 1]!, workload);
      results.push(newFirst ? [second, first] : [first, second]);
    }
    const served = spread(results.map(([older, newer]) => newer.served / older.served));
    const cost = spread(results.map(([older, newer]) => newer.usPerRequest / older.usPerRequest));
    console.log(`${workload.name.padEnd(32)} served ${served}, processor time a request ${cost}`);
  } finally {
    for (const broker of brokers) await broker.stop();
  }
}
