/** Global tables are read from all partitions, and an application can be stopped meanwhile. */

import assert from "node:assert/strict";
import { BrokerError } from "../../../../../src/client/errors.ts";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import { listOffsets } from "../../../../../src/common/protocol/messages/02_list_offsets.ts";
import { fetch } from "../../../../../src/common/protocol/messages/01_fetch.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { GlobalTables } from "../../../../../src/stream/task/global_tables.ts";
import { globalTable, stream } from "../../../../../src/stream/index.ts";
import { declared } from "../../../../../src/stream/graph/application.ts";
import { GlobalReader } from "../../../../../src/stream/runtime/state/global_reader.ts";
import { topologyOf } from "../../../../../src/stream/graph/subtopologies.ts";
import { until } from "../../../../harness/eventually.ts";
import { FakeCluster } from "../../../client/fake_cluster.ts";

/** A reader of the topic "names", which has a partition. */
async function reading(
  run: (
    fake: FakeCluster,
    reader: GlobalReader,
    begin: () => Promise<void>,
    tables: GlobalTables,
  ) => Promise<void>,
): Promise<void> {
  const topology = topologyOf(
    await declared(() => {
      stream("orders").join(globalTable("names"), (_, key) => key, (order) => order).to("out");
    }),
    "app",
  );
  const fake = new FakeCluster();
  fake.createTopic("names");
  const cluster = fake.client();
  const tables = new GlobalTables(topology);
  const reader = new GlobalReader(cluster.options, {
    tables,
    metadataMaxAgeMs: 20,
    failed: ({ error }) => {
      throw error;
    },
  });
  try {
    await run(fake, reader, () => reader.begin(topology.globalTables), tables);
  } finally {
    reader.close();
    cluster.close();
    fake.close();
  }
}

Deno.test("closing a global table reader ends its initial load even if it has not reached the end offset", async () => {
  await reading(async (fake, reader, begin) => {
    fake.handle(listOffsets, ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          errorCode: 0,
          offset: timestamp === -1 ? 1_000 : 0,
        })),
      })),
    }));
    const begun = begin();
    await until(() => fake.asked.has(fetch.name), "a fetch");
    reader.close();
    await begun;
  });
});

/** A batch with one row. */
function row(key: string, name: string): Uint8Array {
  const builder = new BatchBuilder({ baseOffset: 0 });
  builder.append({ timestamp: 1, key: encodeUtf8(key), value: encodeUtf8(JSON.stringify(name)) });
  return builder.build();
}

Deno.test("a global table reader fails with OFFSET_OUT_OF_RANGE when its topic is deleted and recreated", async () => {
  await reading(async (fake, reader, begin) => {
    fake.partition("names").batches.push(row("ann", "Ann"));
    await begin();
    const followed = reader.follow();
    fake.createTopic("names");
    fake.partition("names").batches.push(row("bob", "Bob"));
    // The next session reads it into a new table, without the row of the former topic.
    await assert.rejects(followed, (error) => {
      return error instanceof BrokerError && error.code === ErrorCode.OFFSET_OUT_OF_RANGE;
    });
  });
});

Deno.test("a global table picks up the rows of a partition that is added to its topic at runtime", async () => {
  await reading(async (fake, reader, begin, tables) => {
    await begin();
    const followed = reader.follow();
    const { partitions } = fake.topics.get("names")!;
    partitions.push({ ...partitions[0]!, batches: [row("ann", "Ann")] });
    await until(() => tables.table("names-global").get("ann") !== null, "the row");
    assert.equal(tables.table("names-global").get("ann")!.value, "Ann");
    reader.close();
    await followed;
  });
});
