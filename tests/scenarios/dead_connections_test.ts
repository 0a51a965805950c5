/** A client replaces a silent connection, and a follower that it cannot read from. */

import assert from "node:assert/strict";
import { anyBrokerConfigValue } from "../../src/client/admin/configs.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { Fetcher } from "../../src/client/consumer/fetcher.ts";
import { RangeReader } from "../../src/client/consumer/range_reader.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { findOffsets, LATEST } from "../../src/client/offsets.ts";
import type { Connection, Network } from "../../src/common/platform/network/network.ts";
import { listGroups } from "../../src/common/protocol/messages/16_list_groups.ts";
import { rackOf } from "../simulator/cluster/cluster_plan.ts";
import { simulateCommand } from "./simulated_command.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

/** A client whose connections lose all that is written, if `isDead` says so for their number. */
function behindMiddlebox({ options }: Cluster, isDead: (index: number) => boolean): Cluster {
  let opened = 0;
  const connect: Network["connect"] = async (address, how): Promise<Connection> => {
    const index = opened++;
    const stream = await options.network.connect(address, how);
    return {
      local: stream.local,
      remote: stream.remote,
      read: (target) => stream.read(target),
      write: (bytes) => isDead(index) ? Promise.resolve() : stream.write(bytes),
      closeWrite: () => stream.closeWrite(),
      close: () => stream.close(),
    };
  };
  return new Cluster({ ...options, network: { ...options.network, connect } });
}

Deno.test("a bootstrap succeeds within its timeout if a load balancer passes the first connection to a dead machine", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start(1);
  const { brokers } = await staged.withClient((direct) =>
    behindMiddlebox(direct, (index) => index === 0).refresh([])
  );
  assert.equal(brokers.length, 1);
});

Deno.test("requests succeed after a NAT has forgotten their connection", async () => {
  const staged = new StagedCluster([BOTH]);
  await staged.start(1);
  let forgotten = 0;
  const client = await staged.withClient((direct) =>
    Promise.resolve(behindMiddlebox(direct, (index) => index < forgotten))
  );
  await staged.withClient(() => client.refresh([]));
  forgotten++;
  assert.equal((await staged.withClient(() => client.refresh([]))).brokers.length, 1);
  await staged.wait(90_000);
  forgotten++;
  assert.deepEqual((await staged.withClient(() => client.send(1, listGroups, {}))).groups, []);
});

const PLACE = { topic: "t", partition: 0 };
const REPEATABLE: Readonly<Record<string, (client: Cluster, group: GroupAdmin) => Promise<unknown>>> = {
  "a request to one broker": (client) => anyBrokerConfigValue(client, "log.retention.hours"),
  "a request to a coordinator": (_, group) => group.committed(),
  "an offset lookup": (client) => findOffsets(client, [PLACE], { timestamp: LATEST }),
  "a read of a range": (client) =>
    Array.fromAsync(
      new RangeReader(client, PLACE, { from: 0, to: 1, maxBytes: 1000, isolation: "read_uncommitted" }),
    ),
};

for (const [name, request] of Object.entries(REPEATABLE)) {
  Deno.test(`${name} succeeds after a NAT has forgotten a connection that was just used`, async () => {
    const staged = new StagedCluster([BOTH]);
    await staged.start(1);
    await staged.createTopic("t", [1]);
    await staged.write("t", [{ value: "v" }]);
    let forgotten = 0;
    const client = await staged.withClient((direct) =>
      Promise.resolve(behindMiddlebox(direct, (index) => index < forgotten))
    );
    const group = new GroupAdmin(client, "g");
    await staged.withClient(() => client.topic("t").then(() => request(client, group)));
    forgotten++;
    await staged.withClient(() => request(client, group));
  });
}

for (const cutFrom of ["client", "leader"]) {
  Deno.test(`a consumer reads from the follower in its rack, until that is cut off from the ${cutFrom}`, async () => {
    const staged = new StagedCluster(
      [BOTH, ["broker"]],
      { "replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector" },
      { hasRacks: true },
    );
    await staged.start(1, 2);
    await staged.createTopic("t", [1, 2]);
    const write = () => staged.write("t", [{ value: "x".repeat(50_000) }]);
    await write();
    const { platform } = staged.world.addMachine("10.0.9.1").boot();
    const options = await staged.withClient(({ options }) => Promise.resolve(options));
    const fetcher = new Fetcher(new Cluster({ ...options, ...platform, rackId: rackOf(2) }));
    const nextOffset = async () => (await staged.withClient(() => fetcher.next()))!.nextOffset;
    const { fabric } = staged.world;
    const recordsFrom = () =>
      [1, 2].map((id) => Math.floor(fabric.link(`10.0.0.${id}`, "10.0.9.1").sent.bytes / 50_000));
    fetcher.add({ topic: "t", partition: 0 }, 0);
    assert.deepEqual([await nextOffset(), recordsFrom()], [1, [0, 1]]);
    for (const link of fabric.linksBetween("10.0.0.2", cutFrom === "client" ? "10.0.9.1" : "10.0.0.1")) {
      link.cut = true;
    }
    await write();
    assert.deepEqual([await nextOffset(), recordsFrom()[0]], [2, 1]);
  });
}

Deno.test("a follower that cannot reach its leader counts as stalled until the link heals", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]]);
  await staged.start(1, 2, 3);
  await staged.createTopic("t", [1, 2]);
  await staged.write("t", [{ value: "v" }]);
  const stalls = () =>
    staged.node(2).parts!.broker!.metrics.fetchStalls().map(({ leaderId, replicas }) =>
      `${replicas} of ${leaderId}`
    ).join();
  for (const isCut of [true, false]) {
    for (const link of staged.world.fabric.linksBetween("10.0.0.1", "10.0.0.2")) link.cut = isCut;
    await staged.reach(() => stalls() === (isCut ? "1 of 1" : ""));
  }
});

Deno.test("produce calls a transaction unconfirmed if its commit gets no response", async () => {
  const staged = new StagedCluster([BOTH], { "test.controls.enable": true });
  await staged.start(1);
  await staged.createTopic("t", [1]);
  const { platform } = staged.world.addMachine("10.0.9.1").boot();
  const run = (command: string) => simulateCommand(staged, command.split(" "), { platform });
  await run("fault add end-txn --lose-response");
  const { code, output } = await run("produce t --transaction --value tea");
  assert.match(output, /the transaction is unconfirmed: it may be committed/);
  assert.equal(code, 1);
  assert.deepEqual(await run("consume t --committed --exit"), { code: 0, output: "tea\n" });
});
