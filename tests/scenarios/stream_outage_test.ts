/** An outage is reported by those who read and write, and not again by each piece of work beside them. */

import assert from "node:assert/strict";
import { realHost } from "../../scripts/simulation/simulation_host.ts";
import { encodeUtf8, textOf } from "../../src/common/core/bytes/bytes.ts";
import { declared } from "../../src/stream/graph/application.ts";
import { topologyOf } from "../../src/stream/graph/subtopologies.ts";
import { globalTable, stream } from "../../src/stream/index.ts";
import { StreamLab } from "../simulator/streams/stream_lab.ts";

Deno.test("a stream application resumes counting after a node outage, and its warnings mention only the outage", async () => {
  const declare = () =>
    stream("in").leftJoin(globalTable("rows"), () => "a", () => 1).groupBy(() => "a").window("1h").count()
      .toStream(() => "a").to("out");
  const topology = topologyOf(await declared(declare), "app");
  const lab = new StreamLab(realHost, 1);
  await lab.run(async () => {
    await lab.createTopics(["in", "rows", "out"], 2);
    const count = async () => {
      await lab.produce("in", [{ key: null, value: encodeUtf8("1"), timestamp: 1, headers: [] }]);
      await lab.untilDone(topology, 300);
      return textOf((await lab.read("out")).at(-1)!.value!);
    };
    lab.start({ topology, instanceName: "one", metadataMaxAgeMs: 1_000, sessionTimeoutMs: 10_000 });
    assert.equal(await count(), "1");
    await lab.restartNode(20_000);
    assert.equal(await count(), "2");
  });
  const ofOutage = /connect|coordinator|partition leaders|resuming from the last commit|; retrying/;
  assert.notDeepEqual(lab.warnings, []);
  assert.deepEqual([...new Set(lab.warnings)].filter((text) => !ofOutage.test(text)), []);
});
