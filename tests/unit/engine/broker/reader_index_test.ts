/** The limits of the index of consumer connections never change its result silently. */

import assert from "node:assert/strict";
import type { Fetch } from "../../../../src/engine/broker/fetch/plan.ts";
import { ReaderIndex } from "../../../../src/engine/broker/groups/reader_index.ts";

function newIndex() {
  const index = new ReaderIndex({ monotonicMs: () => 10, wallMs: () => 10 });
  return {
    /** Fetches topics `t0`, `t1` and so on, of which the last has a record. The result closes the connection. */
    connect(clientId: string, topics = 1): () => void {
      let close = () => {};
      const connection = { remote: { host: "h" }, onClose: (listener: () => void) => close = listener };
      const partitions = Array.from({ length: topics }, (_, at) => ({
        topic: `t${at}`,
        index: 0,
        fetchOffset: 0,
        toldHighWatermark: at === topics - 1 ? 1 : 0,
      }));
      const context = { clientId, connection, receivedMs: 10 };
      const fetch = { context, session: null, partitions } as unknown as Fetch;
      index.onRequest(fetch);
      index.onRecords(fetch.context.connection);
      return close;
    },
    receivedOf: (topic: string, sinceMs = 0) =>
      index.receivedBy({ clientId: "c", clientHost: "/h" }, { topics: [topic], sinceMs }),
  };
}

const startOf = (topic: string) => [{ topic, partition: 0, offset: 0 }];

Deno.test("all topics of an open connection are known, and a closed one keeps those with records", () => {
  const { connect, receivedOf } = newIndex();
  const close = connect("c", 100);
  assert.deepEqual(receivedOf("t50"), { lastFetch: startOf("t50"), isCut: false });
  assert.equal(receivedOf("other"), null);
  close();
  assert.deepEqual(receivedOf("t99"), { lastFetch: startOf("t99"), isCut: true });
  assert.equal(receivedOf("t50"), "unknown");
});

Deno.test("the fetches of an evicted connection are unknown, except to a member that joined later", () => {
  const { connect, receivedOf } = newIndex();
  connect("c")();
  for (let count = 0; count < 1_000; count++) connect(`other-${count}`)();
  assert.deepEqual([receivedOf("t0"), receivedOf("t0", 11)], ["unknown", null]);
});

Deno.test("the fetches of a client with too many connections are unknown", () => {
  const { connect, receivedOf } = newIndex();
  for (let count = 0; count < 65; count++) connect("c");
  assert.equal(receivedOf("t0"), "unknown");
});
