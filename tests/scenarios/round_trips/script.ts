/** Runs every command and admin operation on a cluster that has a given number of resources of each kind. */

import { alterConfigs } from "../../../src/client/admin/configs.ts";
import { abortTransaction } from "../../../src/client/admin/transactions.ts";
import { CoordinatorClient } from "../../../src/client/group/coordinator_client.ts";
import { ShareWorker } from "../../../src/client/share/worker.ts";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { joinGroup } from "../../../src/common/protocol/messages/11_join_group.ts";
import { Side } from "../../simulator/mirror/mirror_lab.ts";
import type { TripCounter } from "./trip_counter.ts";

export async function runScript(counter: TripCounter): Promise<void> {
  await counter.staged.start();
  for (const part of [create, topics, groups, queues, access, configs, nodes, mirrors, remove]) {
    await part(counter);
  }
}

async function create(counter: TripCounter): Promise<void> {
  const { names, staged } = counter;
  const each = (value: object) => Object.fromEntries(names.map((name) => [name, value]));
  const clusterFile = (size: number) =>
    JSON.stringify({
      topics: each({ partitions: size, configs: { "retention.ms": `${size}0d` } }),
      groups: each({ configs: { "share.record.lock.duration.ms": size * 20_000 } }),
      users: each({ password: { env: "PASSWORD" } }),
      quotas: names.map((user) => ({ user, limits: { consumer_byte_rate: `${size}MiB` } })),
    });
  for (const size of [1, 2, 2]) await counter.command("apply /file", clusterFile(size));
  for (const name of names) {
    await staged.write(name, [{ value: "v" }]);
    // This creates the transactional id.
    await staged.withClient((cluster) =>
      abortTransaction(cluster, { transactionalId: name, timeoutMs: 60_000 })
    );
  }
  await counter.command("topic create wide -p COUNT");
  await counter.command("produce wide -k :", Array.from({ length: 200 }, (_, key) => `${key}:v\n`).join(""));
  const offsets = names.flatMap((name, partition) => [
    { group: name, topic: name, partition: 0, offset: 0 },
    { group: "broad", topic: name, partition: 0, offset: 0 },
    { group: "broad", topic: "wide", partition, offset: 0 },
  ]);
  await counter.command("group import", offsets.map((one) => JSON.stringify(one)).join("\n"));
}

async function topics(counter: TripCounter): Promise<void> {
  await counter.commands(
    "export --only topics --only groups --only users --only quotas",
    "topic list",
    "topic describe NAME --all-configs",
    "topic describe wide --storage",
    "topic producers wide",
    "topic clone wide --to twin",
    "topic alter twin -p 50 -c retention.ms=1d",
    "topic clean wide",
    "topic accept-loss NAME",
    "consume NAME --exit",
    "topic analyze wide",
    "topic analyze NAME --last 1h",
    "topic create other-NAME",
    "topic delete other-NAME --yes",
    "transaction list",
    "transaction list --hanging",
    "transaction describe NAME",
    "transaction abort NAME",
    "transaction abort --hanging",
  );
  await counter.operation("createTopic", { topic: "brief", partitions: counter.names.length });
  await counter.operation("describePartition", { topic: "brief", partition: 0 });
  await counter.operation("deleteTopic", { topic: "brief" });
}

async function groups(counter: TripCounter): Promise<void> {
  await counter.operation("listGroups");
  await counter.commands(
    "group list",
    "group describe NAME",
    "group describe broad --times",
    "group export NAME",
    "group wait broad --lag 1000",
    "group clone broad --to copy",
    "group delete copy --topic=NAME",
    "group reset n0 --topic=NAME --to end",
    "group reset broad --all-topics --to end",
    "topic create broad-NAME-changelog",
    "stream reset broad",
  );
  await counter.staged.withClient((cluster) =>
    Promise.all(counter.names.map(async (groupInstanceId) => {
      // The members stay in the group without heartbeats.
      const timeouts = { sessionTimeoutMs: 600_000, rebalanceTimeoutMs: 600_000 };
      const protocols = [{ name: "range", metadata: new Uint8Array(10) }];
      const coordinator = new CoordinatorClient(cluster, "crowd");
      const member = { groupId: "crowd", memberId: "", groupInstanceId, protocolType: "consumer", protocols };
      await coordinator.ask(joinGroup, { ...member, ...timeouts });
      coordinator.close();
    }))
  );
  await counter.commands("group describe crowd", "group remove-member crowd NAME");
}

async function queues(counter: TripCounter): Promise<void> {
  const { staged } = counter;
  await staged.withClient(async (cluster) => {
    const fromStart = [{ name: "share.auto.offset.reset", value: "earliest" }];
    await alterConfigs(cluster, { type: ConfigResourceType.GROUP, name: "jobs" }, fromStart);
    const handle = () => Promise.resolve({ type: "reject", reason: "a test" } as const);
    const options = { topic: "wide", groupId: "jobs", parallel: 200, stopsWhenEmpty: true, handle };
    await new ShareWorker(cluster, options).run();
  });
  await counter.commands(
    "group jobs jobs",
    "group describe jobs",
    "group redrive jobs",
    "group reset jobs --all-topics --to start",
    "group run-job jobs --topic wide --partition 0 --offset 0",
    "group cancel-job jobs --topic wide --partition 0 --offset 0",
    "topic trim wide --before end",
  );
}

async function access(counter: TripCounter): Promise<void> {
  await counter.command("user create alice --new-password-file /file", "a long secret");
  await counter.command("user password alice --new-password-file /file", "another long secret");
  await counter.commands(
    "user list",
    "acl add alice read topic:NAME",
    "acl list topic:NAME",
    "acl explain --for alice",
    "quota add --for alice consumer_byte_rate=1MiB",
    "quota list",
    "quota remove --for alice",
    "user delete alice",
    "acl remove alice read topic:NAME",
  );
}

async function configs(counter: TripCounter): Promise<void> {
  await counter.operation("describeBrokerConfigs", { broker: 1 });
  await counter.operation("describeGroupConfigs", { group: "n0" });
  await counter.commands(
    "config set --topic wide retention.ms=1d",
    "config set --group n0 share.record.lock.duration.ms=30000",
    "config set --broker 1 log.cleaner.backoff.ms=20000",
    "config set --all-brokers log.cleaner.backoff.ms=20000",
    "config list --all-brokers",
    "config get --topic wide retention.ms",
    "cluster log-level",
    "telemetry subscribe all",
    "telemetry list",
    "telemetry unsubscribe all",
  );
  const { id } = JSON.parse(await counter.command("fault add produce --topic none --delay 1s -o json"));
  await counter.commands("fault list", `fault remove ${id}`, "fault clear");
}

async function nodes(counter: TripCounter): Promise<void> {
  await counter.operation("describeLayout");
  await counter.operation("assignmentPlan");
  await counter.operation("listLeftoverThrottles");
  await counter.operation("removeLeftoverThrottles");
  await counter.commands(
    "cluster status",
    "doctor",
    "cluster quorum",
    "cluster connections",
    "cluster features",
    "cluster upgrade",
    "cluster reassign --partition=NAME:0=1,2 --execute --throttle 10MiB",
    "cluster reassign --partition=NAME:0=2,1 --execute",
    "cluster reassign --wait",
    "cluster reassign --cancel",
    "cluster elect --preferred --all",
    "cluster disks",
    "cluster disks --move=NAME:0=1:/more",
    "cluster drain 2 --fewer-replicas",
    "cluster can-stop 2",
    "cluster drain 2 --cancel",
    "cluster balance --wait",
    "cluster remove 2 --fewer-replicas --yes",
    "cluster remove 2 --cancel",
  );
}

async function mirrors(counter: TripCounter): Promise<void> {
  const { staged, names } = counter;
  const source = new Side(staged.world, "10.0.2", {});
  source.cluster.nodes[0]!.start();
  await staged.reach(() => source.cluster.areUp);
  await staged.withClient(() =>
    Promise.all(names.map(async (name) => {
      await source.createTopic(`far-${name}`, 1, { "cleanup.policy": "compact" });
      await source.produce(`far-${name}`, ["v"]);
      await source.commit(`far-${name}`, `far-${name}`, 1);
    }))
  );
  source.client.close();
  await counter.command("mirror create far --source 10.0.2.1:9092");
  await staged.wait(5000);
  await counter.commands(
    "mirror status",
    "mirror status far",
    "mirror verify far",
    "mirror alter far --rate 10MiB",
    "mirror pause far",
    "mirror resume far",
  );
  await counter.operation("verifyMirror", { mirror: "far" });
  await counter.commands("mirror promote far --yes", "mirror delete far --yes");
}

async function remove(counter: TripCounter): Promise<void> {
  await counter.commands("group delete NAME", "cluster reset --keep-topics --yes");
  const nothing = JSON.stringify({ topics: {}, groups: {}, users: {}, quotas: [] });
  await counter.command("apply /file --prune --yes", nothing);
}
