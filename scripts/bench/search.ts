/**
 * The cost of a search through JSON records of 200 bytes, and how long the broker's other clients wait meanwhile. Needs
 * Linux.
 *
 *     SLUICE_BINARY=dist/sluice deno run -A scripts/bench/search.ts [--records 1000000]
 */

import { Producer } from "../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../src/core/bytes/utf8.ts";
import { clientOf } from "../../tests/harness/client.ts";
import { startBroker } from "../testing/start_broker.ts";
import { numberOption } from "./options.ts";
import { cpuSeconds } from "./peers/process.ts";

const count = numberOption("records", 1_000_000);

/** The first search also pays for compiling the code and for reads from the disk, so it is repeated. */
const searches: readonly Readonly<Record<string, string>>[] = [
  { value: "needle" },
  { value: "needle" },
  { value: "NEEDLE", ignoreCase: "true", order: "newest" },
  { filter: 'value.total > 100 && value.state == "needle"', order: "newest" },
];

const broker = await startBroker(["--ephemeral", "--http", "127.0.0.1:0", "--set", "num.partitions=3"]);
try {
  using cluster = clientOf([broker]);
  const producer = new Producer(cluster, { batchBytes: 65_536, lingerMs: 20 });
  for (let id = 0; id < count; id++) {
    const order = {
      id,
      total: 101 + id % 900,
      state: id === 7 ? "needle" : "paid",
      items: [{ sku: `sku-${id % 50}` }],
    };
    const note = "leave it at the door ".repeat(9).slice(0, 190 - JSON.stringify(order).length);
    await producer.send("orders", {
      key: encodeUtf8(`eu-${id}`),
      value: encodeUtf8(JSON.stringify({ ...order, note })),
    });
  }
  await producer.flush();
  await producer.close();

  const address = `http://127.0.0.1:${broker.httpPort}/topics/orders/records`;
  await (await fetch(`${address}?limit=1&filter=true`)).text();
  for (const terms of searches) {
    let [isDone, longestMs, matches, more] = [false, 0, 0, {}];
    const otherClient = (async () => {
      while (!isDone) {
        const sentMs = performance.now();
        await cluster.refresh([]);
        longestMs = Math.max(longestMs, performance.now() - sentMs);
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    })();
    const [beganMs, beganSeconds] = [performance.now(), cpuSeconds([broker.pid])];
    while (!isDone) {
      const step =
        await (await fetch(`${address}?${new URLSearchParams({ ...terms, ...more, scan: "1000000" })}`))
          .json();
      if (step.records === undefined) throw new Error(step.detail);
      [isDone, matches, more] = [step.isDone, matches + step.records.length, {
        continuation: step.continuation,
      }];
    }
    await otherClient;
    console.log(
      `${JSON.stringify(terms)}: ${matches} found in ${
        ((performance.now() - beganMs) / 1_000).toFixed(2)
      } s, ` +
        `${(cpuSeconds([broker.pid]) - beganSeconds).toFixed(2)} s of processor time; others waited ${
          longestMs.toFixed(0)
        } ms at most`,
    );
  }
} finally {
  await broker.stop();
}
