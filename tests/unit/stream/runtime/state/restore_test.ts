/** Stores are read back from their topics, and from no more of them than counts. */

import assert from "node:assert/strict";
import { encodeUtf8, textOf } from "../../../../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { EARLIEST } from "../../../../../src/client/offsets.ts";
import { fetch } from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../../../src/common/protocol/messages/02_list_offsets.ts";
import { stream, table } from "../../../../../src/stream/index.ts";
import { declared } from "../../../../../src/stream/graph/application.ts";
import { restoreStores } from "../../../../../src/stream/runtime/state/restore.ts";
import type { KeyValueStore } from "../../../../../src/stream/stores/key_value_store.ts";
import { StateMemory } from "../../../../../src/stream/stores/rows/memory.ts";
import { topologyOf } from "../../../../../src/stream/graph/subtopologies.ts";
import { TaskState } from "../../../../../src/stream/task/task_state.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { becomes } from "../../../../harness/eventually.ts";
import { endOffsetOf, FakeCluster } from "../../../client/fake_cluster.ts";

const READ_COMMITTED = 1;
const CHANGELOG = "app-prices-table-changelog";

/**
 * Restores the table "prices", whose changelog has three records, and resolves with the keys that it gets. The task is gone
 * after so many `fetches`, and begins with a copy of the first `copied` records. The transaction with the records from
 * `openFrom` on ends just after the restore has begun.
 */
async function restored(
  options: {
    readonly fetches?: number;
    readonly copied?: number;
    readonly openFrom?: number;
  },
): Promise<string> {
  const topology = topologyOf(
    await declared(() => {
      stream<number>("orders").join(table<number>("prices"), (count, price) => count * price).to("costs");
    }),
    "app",
  );
  const fake = new FakeCluster();
  const partition = fake.createTopic(CHANGELOG).partitions[0]!;
  for (const key of ["a", "b", "c"]) {
    const builder = new BatchBuilder({ baseOffset: endOffsetOf(partition) });
    builder.append({ timestamp: 1000, key: encodeUtf8(key), value: encodeUtf8("1") });
    partition.batches.push(builder.build());
  }
  const { openFrom = 3 } = options;
  fake.handle(listOffsets, ({ isolationLevel, topics }) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex, timestamp }) => ({
        partitionIndex,
        errorCode: ErrorCode.NONE,
        timestamp: -1,
        leaderEpoch: 0,
        offset: timestamp === EARLIEST ? 0 : isolationLevel === READ_COMMITTED ? openFrom : 3,
      })),
    })),
  }));
  const cluster = fake.client();
  const keys: string[] = [];
  const state = {
    restore: (_: string, { key }: { readonly key: Uint8Array | null }) => void keys.push(textOf(key!)!),
  };
  const positions = new Map(options.copied === undefined ? [] : [[CHANGELOG, options.copied]]);
  const local = { state, positions, checkpoint: () => Promise.resolve() };
  let [isDone, error]: [boolean, unknown] = [false, null];
  const restoring = restoreStores(cluster, local, topology.subtopologies[0]!.stores, {
    partition: 0,
    isWanted: () => (fake.asked.get(fetch.name) ?? 0) < (options.fetches ?? Infinity),
  });
  restoring.catch((reason) => error = reason).finally(() => isDone = true);
  try {
    await becomes(() => isDone, true);
    if (error !== null) throw error;
    return keys.join();
  } finally {
    cluster.close();
    fake.close();
  }
}

Deno.test("a task revoked during its restore applies no records from a fetch in flight", async () => {
  assert.equal(await restored({ fetches: 1 }), "");
});

Deno.test("restoring a table from its source topic skips records with a negative timestamp", async () => {
  const declare = () => table("prices", { store: "prices" }).toStream().to("out");
  const { stores } = topologyOf(await declared(declare), "app").subtopologies[0]!;
  const state = new TaskState(stores, new StateMemory());
  const record = { key: encodeUtf8("a"), value: encodeUtf8("1") };
  state.takeOver("prices", { ...record, timestamp: -1 });
  const rows = state.store("prices") as KeyValueStore<string, number>;
  assert.equal(rows.get("a"), null);
  state.takeOver("prices", { ...record, timestamp: 5 });
  assert.equal(rows.get("a")?.value, 1);
});

Deno.test("a state restore waits for an open transaction in the changelog to end, and then applies its records", async () => {
  assert.equal(await restored({ openFrom: 1 }), "a,b,c");
});

Deno.test("a task restores only the changelog records after its standby replica's position", async () => {
  assert.equal(await restored({ copied: 1 }), "b,c");
});

Deno.test("a restore from a standby position beyond the changelog's end fails with OFFSET_OUT_OF_RANGE", async () => {
  await assert.rejects(restored({ copied: 5 }), { code: ErrorCode.OFFSET_OUT_OF_RANGE });
});
