/** `sluice topic analyze`. */

import assert from "node:assert/strict";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { FakeCluster } from "../client/fake_cluster.ts";
import { runAgainst } from "./fake_process.ts";

Deno.test("topic analyze fails with an error if a fetch unexpectedly returns no records, instead of reporting too low a count", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  await runAgainst(fake, "produce t --value a --value b");
  assert.match((await runAgainst(fake, "topic analyze t --last 1h")).stdout, /^t\t2\t/);

  const partitions = [
    {
      partitionIndex: 0,
      errorCode: 0,
      highWatermark: 2,
      abortedTransactions: null,
      records: new Uint8Array(0),
    },
  ];
  fake.handle(fetch, ({ topics }) => ({
    errorCode: 0,
    responses: topics.map(({ topic, topicId }) => ({ topic, topicId, partitions })),
  }));
  assert.deepEqual(await runAgainst(fake, "topic analyze t --last 1h"), {
    code: 1,
    stdout: "",
    stderr:
      "sluice topic analyze: cannot read t-0 at offset 0: the broker returns no records, although the " +
      "partition ends at offset 2 (REQUEST_TIMED_OUT)\n",
  });
  fake.close();
});
