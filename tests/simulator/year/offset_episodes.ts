/** Episodes of the simulated year in which the last use of a committed offset is not its commit. */

import assert from "node:assert/strict";
import { createMirror, pauseMirror } from "../../../src/tools/admin/mirrors/change.ts";
import { deleteMirror, promoteMirror } from "../../../src/tools/admin/mirrors/promote.ts";
import { waitForGroup } from "../../../src/tools/admin/test_controls/wait_for_group.ts";
import { Cluster } from "../../../src/client/cluster.ts";
import { GroupAdmin } from "../../../src/client/group/group_admin.ts";
import { formatAddress } from "../../../src/common/platform/network/address.ts";
import type { Side } from "../mirror/mirror_lab.ts";
import { consumerOf } from "./applications.ts";

interface Episode {
  /** A new name for the episode's topics, groups and mirror. */
  readonly name: string;
  readonly client: Cluster;
  /** Skips time, and lets the retention checks run. Offsets are retained for seven days. */
  passDays(days: number): Promise<void>;
}

async function hasOffsets(client: Cluster, group: string, topic: string): Promise<boolean> {
  return (await new GroupAdmin(client, group).committed("consumer")).some((one) => one.topic === topic);
}

/** Starts a consumer that commits once, and waits for that commit. */
async function caughtUp(client: Cluster, topic: string, options: Parameters<typeof consumerOf>[1]) {
  const application = consumerOf(topic, { ...options, renewsOffsets: false });
  application.start(new Cluster(client.options));
  await waitForGroup.run(client, { group: options.groupId, topics: [topic], members: 1, timeoutMs: 120_000 });
  return application;
}

/** Groups move to another topic, and are then deployed more often than their old offsets are retained. */
export async function changeSubscriptions({ name, client, passDays }: Episode): Promise<void> {
  const groups = (["classic", "consumer"] as const).map((protocol) => ({
    groupId: `${name}-${protocol}`,
    protocol,
  }));
  for (const [topic, isKept] of [["orders", true], ["prices", true], ["prices", false]] as const) {
    const running = await Promise.all(groups.map((group) => caughtUp(client, topic, group)));
    await passDays(4);
    for (const { groupId } of groups) {
      assert.equal(await hasOffsets(client, groupId, "orders"), isKept, `the old offsets of ${groupId}`);
    }
    for (const application of running) await application.stop();
  }
}

/** The consumer of a quiet topic runs at the source until a promotion, and starts here some days after it. */
export async function migrate(
  { name, client, passDays }: Episode,
  { source, isForced }: { readonly source: Side; readonly isForced: boolean },
): Promise<void> {
  const synchronize = () => client.options.timers.sleep(12_000);
  const expect = async (isKept: boolean, when: string) =>
    assert.equal(await hasOffsets(client, name, name), isKept, `the offset of ${name} ${when}`);
  await source.createTopic(name, 1, { "retention.ms": "-1" });
  await source.produce(name, ["old"]);
  const application = await caughtUp(source.client, name, { groupId: name });
  const bootstrap = source.cluster.addresses.map(formatAddress).join();
  await createMirror.run(client, { mirror: name, source: bootstrap, topics: [name] });
  await synchronize();
  if (isForced) await pauseMirror.run(client, { mirror: name });
  await passDays(isForced ? 8 : 5);
  await application.stop();
  await promoteMirror.run(client, { mirror: name, force: isForced });
  await deleteMirror.run(client, { mirror: name });
  await passDays(6);
  await expect(true, "six days after the promotion");
  await passDays(2);
  await expect(false, "eight days after the promotion");
}
