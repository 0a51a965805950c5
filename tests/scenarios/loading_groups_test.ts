/** What tools and the dashboard learn of a group while its coordinator moves and loads. */

import assert from "node:assert/strict";
import { findGroup } from "../../src/tools/admin/groups/describe.ts";
import { Cluster } from "../../src/client/cluster.ts";
import { isOutage } from "../../src/client/outlast.ts";
import { GroupAdmin } from "../../src/client/group/group_admin.ts";
import { groupsOf } from "../../src/tools/http/dashboard/sampling/snapshots.ts";
import { SMALL_INTERNAL_TOPICS, startApplication } from "./application.ts";
import { SINGLE_NODE, SmallCluster } from "./small_cluster.ts";

for (const layout of [SINGLE_NODE, undefined]) {
  Deno.test(`a group is never reported as missing while ${layout ? "a single node restarts" : "brokers restart"}`, async () => {
    const { small, kafka, options, sleep, wait } = await startApplication(
      new SmallCluster({ ...SMALL_INTERNAL_TOPICS, "min.insync.replicas": 1 }, layout),
    );
    await small.until(kafka.send("orders", { value: 1 }));
    const cluster = new Cluster(options);
    await small.until(
      new GroupAdmin(cluster, "g").commit([{ topic: "orders", partition: 0, offset: 1, metadata: null }]),
    );
    const { groups: before } = await small.until(groupsOf(cluster, []));
    const missed = new Set<string>();
    const watch = async (name: string, finds: (cluster: Cluster) => Promise<boolean>) => {
      for (const own = new Cluster(options);; await sleep(5)) {
        if (!await finds(own).catch(isOutage)) missed.add(name);
      }
    };
    void watch("describe", async (own) => await findGroup(own, "g") !== null);
    void watch("dashboard", async (own) => (await groupsOf(own, before)).groups.length === 1);
    for (const isClean of [true, false]) {
      for (const node of small.cluster.nodes.slice(-2)) {
        if (isClean) node.stop();
        else node.crash("process");
        await small.reach(() => node.state === "down");
        node.start();
        await small.reach(() => small.cluster.areUp);
        await wait(1_000);
      }
    }
    assert.deepEqual([...missed], []);
    await small.until(new GroupAdmin(cluster, "g").delete());
    await small.reach(() => missed.size === 2);
  });
}
