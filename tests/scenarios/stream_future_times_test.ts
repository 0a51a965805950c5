/** A time that the brokers refuse fails its record at most, and never ends the application. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { createTopics } from "../../src/client/admin/topics.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { stream, table, untilWindowCloses, windowStore } from "../../src/stream/index.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

const HOUR_MS = 3_600_000;

/** Gives the application records whose values are their times, and returns the keys of the dead letters. */
async function failedKeys(declare: () => unknown): Promise<unknown[]> {
  const topology = topologyOf(await declared(declare), "app");
  const lab = new StreamLab(realHost, 1);
  return await lab.run(async () => {
    const configs = [["message.timestamp.after.max.ms", String(9 * HOUR_MS)]] as const;
    await createTopics(lab.client, [{ name: "in", partitions: 1, replicationFactor: 1, configs }]);
    await lab.createTopics(["other", "failed"], 1);
    const nowMs = lab.client.options.clock.wallMs();
    lab.start({ topology, deadLetterTopic: "failed" });
    for (const hours of [0, 2, 4, 0]) {
      await lab.produce("in", [{
        key: encodeUtf8(`+${hours}h`),
        value: encodeUtf8(String(nowMs + hours * HOUR_MS)),
        timestamp: nowMs + hours * HOUR_MS,
        headers: [],
      }]);
      await lab.untilDone(topology, 200);
    }
    assert.doesNotMatch(lab.warnings.join(), /late records/);
    return (await lab.read("failed")).map(({ key }) => textOf(key!));
  });
}

const timed = () => stream<number>("in", { timestamp: Number });
const applications = {
  "suppress": () => timed().groupByKey().window("1m").count().suppress(untilWindowCloses()),
  "a count": () => timed().groupByKey().count(),
  "a join": () => timed().join(stream("other"), () => 1, { within: "1s" }),
  "a history": () => table("in", { history: "1m" }),
};

for (const [name, declare] of Object.entries(applications)) {
  Deno.test(`a record with a timestamp hours in the future is rejected as a failed record in ${name}`, async () => {
    assert.deepEqual(await failedKeys(declare), ["+2h", "+4h"]);
  });
}

Deno.test("records with future timestamps are not rejected by a processor that writes to a window store with its own timestamp", async () => {
  const declare = () =>
    stream<number>("in", { timestamp: () => 1 }).process(({ stores: { rows } }) => ({ key, value }) => {
      if (key !== "+0h") rows.put(key, value!, 1);
    }, { stores: { rows: windowStore({ retention: "1m" }) } });
  assert.deepEqual(await failedKeys(declare), []);
});
