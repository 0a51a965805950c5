/** The local database of a task is used again if this release can read its format. */

import assert from "node:assert/strict";
import { encodeUtf8, textOf } from "../../../../../src/common/core/bytes/bytes.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import { declared } from "../../../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../../../src/stream/graph/subtopologies.ts";
import { table } from "../../../../../src/stream/index.ts";
import { LocalState } from "../../../../../src/stream/runtime/state/local_state.ts";
import { StateDirectory } from "../../../../../src/stream/runtime/state/state_directory.ts";
import type { KeyValueStore } from "../../../../../src/stream/stores/key_value_store.ts";
import { temporaryDirectory } from "../../../../harness/broker.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";
import { stateParts } from "../state_parts.ts";

Deno.test("a database of format 1 keeps its rows, and one of a later format is rebuilt", async () => {
  const topology = topologyOf(
    await declared(() => table("in", { store: "prices" }).toStream().to("out")),
    "app",
  );
  const subtopology = topology.subtopologies[0]!;
  const fake = new FakeCluster();
  const { topic } = subtopology.stores[0]!.changelog;
  fake.createTopic(topic);
  const cluster = fake.client();
  const { disk, openDatabase } = denoPlatform();
  const directory = StateDirectory.take(temporaryDirectory(), "app", {
    disk,
    logger: silentLogger,
    openDatabase: openDatabase!,
  });
  const withState = async <T>(use: (local: LocalState) => T) => {
    const local = new LocalState({ ...stateParts(cluster, topology), directory }, subtopology, 0);
    await local.open();
    const result = await use(local);
    local.close();
    return result;
  };
  /** Opens the database as if it had been written in `format`. A row without a key type is the same in 1 and 2. */
  const priceIn = async (format: number) => {
    const database = await directory.open("0_0", () => Promise.resolve(true));
    const [summaries, key] = [database.table("summary"), encodeUtf8("summary")];
    const checkpoint = JSON.parse(textOf(summaries.get(key)!)!);
    const identity = JSON.stringify(JSON.parse(checkpoint.identity).with(0, format));
    summaries.put(key, encodeUtf8(JSON.stringify({ ...checkpoint, identity })));
    await database.commit();
    await database.close();
    return await withState(({ state }) =>
      (state.store("prices") as KeyValueStore<string, number>).get("a")?.value
    );
  };
  try {
    await withState((local) => {
      local.state.restore("prices", {
        key: encodeUtf8("a"),
        value: encodeUtf8("7"),
        timestamp: 5,
        headers: [],
      });
      local.positions.set(topic, 0);
      return local.checkpoint({ isForced: true });
    });
    assert.deepEqual([await priceIn(1), await priceIn(3)], [7, undefined]);
  } finally {
    await directory.close();
    cluster.close();
    fake.close();
  }
});
