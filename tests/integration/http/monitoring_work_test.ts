/** The requests that a node sends for its own history and time lags, and those of operations in a large cluster. */

import assert from "node:assert/strict";
import { moveBetweenDisks } from "../../../src/tools/admin/cluster/disks.ts";
import { describeGroup } from "../../../src/tools/admin/groups/describe.ts";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { Sampler } from "../../../src/tools/http/dashboard/sampling/sampler.ts";
import type { HttpContext } from "../../../src/tools/http/context.ts";
import { NextTimestamps } from "../../../src/node/http/next_timestamps.ts";
import { batch } from "../../harness/batches.ts";
import { clientOf } from "../../harness/client.ts";
import { createCompany, partitionsOf } from "../../harness/company.ts";
import { eventually } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { produceTo } from "../../harness/requests.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { WireClient } from "../../harness/wire.ts";
import { fakeContext } from "../../unit/tools/http/fake_context.ts";

/** Returns the requests that the clients of this process send during `act`. */
async function requestsDuring(act: () => Promise<unknown>) {
  const requests: { name: string; request: object }[] = [];
  const { prototype, prototype: { send } } = ClientConnection;
  prototype.send = function (this: ClientConnection, api, request, options) {
    requests.push({ name: api.name, request });
    return send.bind(this)(api, request, options);
  };
  await act().finally(() => prototype.send = send);
  return requests;
}

Deno.test("a node's history queries no offsets while nothing changes, and otherwise only the affected groups", async () => {
  await using node = await startNode();
  using cluster = clientOf([node.address]);
  using wire = await WireClient.connect(node.address);
  const { topics, groups } = await createCompany(cluster, { size: 0.05 });
  const { context, time } = fakeContext({
    offsetsOf: (topic, index) => node.replicas().find((one) => one.topic === topic && one.index === index),
  });
  const stop = new AbortController();
  const sampler = new Sampler(
    {
      ...context,
      image: node.image,
      cluster: () => cluster,
      stopping: stop.signal,
    } as unknown as HttpContext,
  );
  using _ = { [Symbol.dispose]: () => stop.abort() };
  const sample = async () => {
    time.nowMs += 10_000;
    return (await sampler.sample()).pulse.groups?.map(({ lags }) => lags[0]);
  };
  /** The groups whose offsets are fetched until the samples show these lags. */
  const fetchedUntil = async (lags: number[]) =>
    new Set(
      (await requestsDuring(() => eventually(async () => assert.deepEqual(await sample(), lags)))).filter((
        { name },
      ) => name === "OffsetFetch")
        .flatMap(({ request }) =>
          (request as { groups: { groupId: string }[] }).groups.map(({ groupId }) => groupId)
        ),
    );

  assert.deepEqual(await fetchedUntil([0, 0, 0, 0, 0]), new Set(groups));
  assert.deepEqual((await requestsDuring(sample)).filter(({ name }) => /Offset|Group/.test(name)), []);
  await produceTo(wire, { topic: topics[2]! }, batch(["a", "b"]));
  assert.deepEqual(await fetchedUntil([0, 2, 0, 0, 0]), new Set([groups[1]]));
  await new GroupAdmin(cluster, groups[1]!).commit([{ topic: topics[2]!, partition: 0, offset: 1 }]);
  assert.deepEqual(await fetchedUntil([0, 1, 0, 0, 0]), new Set([groups[1]]));
});

Deno.test("one scrape reads a time lag for each of many groups, which keep it while they commit", async () => {
  await using node = await startNode(REST_CONFIGS);
  using cluster = clientOf([node.address]);
  const timestamp = Date.now() - 3_600_000;
  await node.rest.done("POST", "/topics/t", { partitions: 2 });
  const records = Array.from(
    { length: 400 },
    (_, index) => ({ value: "v", partition: index % 2, timestamp }),
  );
  await node.rest.done("POST", "/topics/t/produce", { records });
  const { context: { clock }, time } = fakeContext({});
  const timestamps = new NextTimestamps({ clock, logger: silentLogger, cluster: () => cluster });
  const scrape = (progress: number) =>
    new Set(Array.from({ length: 150 }, (_, index) => {
      const unread = {
        groupId: `g${index}`,
        topic: "t",
        offset: index + progress,
        endOffset: 200,
        hasEstimate: false,
      };
      const [first, second] = [0, 1].map((partition) => timestamps.find({ ...unread, partition }, undefined));
      return first ?? second;
    }));
  assert.deepEqual(scrape(0), new Set([null]));
  await timestamps.readMissing(0);
  assert.deepEqual(scrape(0), new Set([timestamp]));
  time.nowMs += 15_000;
  assert.deepEqual(scrape(1), new Set([timestamp + 15_000]));
  await timestamps.readMissing(0);
  assert.deepEqual(scrape(1), new Set([timestamp]));
});

Deno.test("describing a large group measures every lag, counts the unsampled topics, and reads no ACLs", async () => {
  await using node = await startNode(REST_CONFIGS);
  using cluster = clientOf([node.address]);
  const { topics } = await createCompany(cluster, { size: 0.25 });
  const timestamp = Date.now() - 3_600_000;
  for (const topic of topics) {
    const records = partitionsOf([topic]).map(({ partition }) => ({ value: "v", partition, timestamp }));
    await node.rest.done("POST", `/topics/${topic}/produce`, { records });
  }
  await new GroupAdmin(cluster, "all").commit(partitionsOf(topics).map((place) => ({ ...place, offset: 0 })));
  const requests = await requestsDuring(async () => {
    const group = await describeGroup.run(cluster, { group: "all", times: true, records: true });
    assert.equal(group.partitions.filter(({ lagMs }) => lagMs! >= 3_000_000).length, 250);
    assert.deepEqual([group.unsampledTopics, group.isLagComplete], [40, true]);
    assert.deepEqual(group.findings.map(({ kind }) => kind), ["lag-of-one"]);
  });
  assert.deepEqual(requests.filter(({ name }) => name === "DescribeAcls"), []);
});

Deno.test("planning a move between disks describes only the partition that moves", async () => {
  await using node = await startNode();
  using cluster = clientOf([node.address]);
  const topic = (await createCompany(cluster, { size: 0.01 })).topics[0]!;
  const moves = [{ topic, partition: 0, brokerId: 1, directory: "/other" }];
  const requests = await requestsDuring(() => moveBetweenDisks.preview(cluster, { moves }));
  assert.deepEqual(
    requests.filter(({ name }) => name === "DescribeLogDirs").map(({ request }) =>
      (request as { topics: unknown }).topics
    ),
    [[{ topic, partitions: [0] }]],
  );
});
