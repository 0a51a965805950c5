/** The consumer's incremental fetch sessions (KIP-227), judged by the partitions that its requests list. */

import assert from "node:assert/strict";
import { Fetcher } from "../../../src/client/consumer/fetcher.ts";
import { FINAL_EPOCH } from "../../../src/common/protocol/fetch_session.ts";
import { fetch, type FetchRequest } from "../../../src/common/protocol/messages/01_fetch.ts";
import { clientOf } from "../../harness/client.ts";
import { createCompany, partitionsOf } from "../../harness/company.ts";
import { until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";

async function startReading(settings = {}) {
  const node = await startNode({ ...REST_CONFIGS, "offsets.topic.num.partitions": "1", ...settings });
  const cluster = clientOf([node.address]);
  const places = partitionsOf((await createCompany(cluster, { size: 0.02 })).topics);
  const connection = await cluster.connectionTo([...cluster.brokers.keys()][0]!);
  const send = connection.send.bind(connection);
  const requests: FetchRequest[] = [];
  connection.send = (api, request, options) => {
    if (api.key === fetch.key) requests.push(request as unknown as FetchRequest);
    return send(api, request, options);
  };
  const fetcher = new Fetcher(cluster, { maxWaitMs: 20 });
  for (const place of places) fetcher.add(place, 0);
  await until(() => requests.length > 1, "a second fetch");
  return {
    fetcher,
    places,
    requests,
    send,
    listed: () => requests.map(({ topics }) => topics.flatMap(({ partitions }) => partitions).length),
    produce(index: number) {
      const { topic, partition } = places[index]!;
      return node.rest.done("POST", `/topics/${topic}/produce`, { records: [{ partition, value: "x" }] });
    },
    async expect(index: number, offset: number) {
      const { topic, partition, fromOffset } = (await fetcher.next())!;
      assert.deepEqual({ topic, partition, fromOffset }, { ...places[index], fromOffset: offset });
    },
    async [Symbol.asyncDispose]() {
      fetcher.close();
      cluster.close();
      await node[Symbol.asyncDispose]();
    },
  };
}

Deno.test("after the first fetch, a consumer lists only the partitions that have returned records", async () => {
  await using reading = await startReading();
  for (const index of [3, 19]) {
    await reading.produce(index);
    await reading.expect(index, 0);
  }
  const count = reading.requests.length;
  await until(() => reading.requests.length > count, "another fetch");
  assert.deepEqual(reading.listed().filter((partitions) => partitions > 0), [20, 1, 1]);
  reading.fetcher.close();
  assert.equal(reading.requests.at(-1)!.sessionEpoch, FINAL_EPOCH);
});

Deno.test("a paused partition leaves the fetch session, and returns after a resume or a seek", async () => {
  await using reading = await startReading();
  const { fetcher, places, requests } = reading;
  fetcher.pause(places[0]!);
  await until(() => requests.some((one) => one.forgottenTopicsData.length === 1), "a forgotten partition");
  for (const index of [0, 1]) await reading.produce(index);
  await reading.expect(1, 0);
  fetcher.resume(places[0]!);
  await reading.expect(0, 0);
  fetcher.seek(places[1]!, 0);
  await reading.expect(1, 0);
});

Deno.test("a consumer opens a new fetch session after the broker has dropped its session", async () => {
  await using reading = await startReading();
  const { sessionId } = reading.requests.at(-1)!;
  await reading.send(fetch, {
    sessionId,
    sessionEpoch: FINAL_EPOCH,
    maxWaitMs: 0,
    minBytes: 0,
    topics: [],
    forgottenTopicsData: [],
  });
  await reading.produce(7);
  await reading.expect(7, 0);
  assert.equal(reading.listed().filter((partitions) => partitions === 20).length, 2);
});

Deno.test("a consumer lists all partitions each time if the broker gives no fetch session", async () => {
  await using reading = await startReading({ "max.incremental.fetch.session.cache.slots": "0" });
  for (const offset of [0, 1]) {
    await reading.produce(7);
    await reading.expect(7, offset);
  }
  assert.deepEqual(new Set(reading.listed()), new Set([20]));
});
