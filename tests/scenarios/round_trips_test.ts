/** The sequential round trips of a command do not grow with the number of resources that it reads or changes. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../src/core/bytes/bytes.ts";
import { soundLink } from "../simulator/network/link.ts";
import { simulateCommand } from "./simulated_command.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";
import { abortTransaction } from "../../src/client/admin/transactions.ts";
import { alterConfigs, ResourceType } from "../../src/client/admin/configs.ts";
import { ShareWorker } from "../../src/client/share/worker.ts";

const CLIENT = "10.0.9.1";
const ROUND_TRIP_US = 600_000;

/** Runs the commands on `count` resources of each kind, and returns the round trips of each. */
async function roundTrips(count: number): Promise<[command: string, trips: number][]> {
  const staged = new StagedCluster([BOTH], {
    "offsets.topic.num.partitions": 1,
    "share.coordinator.state.topic.num.partitions": 1,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "test.controls.enable": true,
    "super.users": "User:ANONYMOUS",
    // With an authorizer, the default is loopback, which simulated machines lack.
    "controller.listen": "10.0.0.1:9093",
  });
  await staged.start(1);
  const { world } = staged;
  const { platform } = world.addMachine(CLIENT).boot();
  for (const link of [world.fabric.link(CLIENT, "10.0.0.1"), world.fabric.link("10.0.0.1", CLIENT)]) {
    link.conduct = { ...soundLink, latencyUs: [ROUND_TRIP_US / 2, ROUND_TRIP_US / 2] };
  }
  const names = Array.from({ length: count }, (_, index) => `n${index}`);
  const counted: [string, number][] = [];
  const run = async (command: string, file = "") => {
    await staged.withClient(() => platform.disk.writeFileAtomic("/file", encodeUtf8(file)));
    const words = command.replace("COUNT", `${count}`).split(" ").flatMap((word) =>
      word.includes("NAME") ? names.map((name) => word.replace("NAME", name)) : word
    );
    const environment = { PASSWORD: "a long secret" };
    const startUs = world.scheduler.nowUs;
    const { code, output } = await simulateCommand(staged, words, { platform, environment, input: file });
    assert.equal(code, 0, `${command}: ${output}`);
    counted.push([command, Math.floor((world.scheduler.nowUs - startUs) / ROUND_TRIP_US)]);
  };
  const each = (value: object) => Object.fromEntries(names.map((name) => [name, value]));
  const clusterFile = (size: number) =>
    JSON.stringify({
      topics: each({ partitions: size, configs: { "retention.ms": `${size}0d` } }),
      groups: each({ configs: { "share.record.lock.duration.ms": size * 20_000 } }),
      users: each({ password: { env: "PASSWORD" } }),
      quotas: names.map((user) => ({ user, limits: { consumer_byte_rate: `${size}MiB` } })),
    });
  for (const size of [1, 2, 2]) await run("apply /file", clusterFile(size));
  for (const name of names) {
    await staged.write(name, [{ value: "v" }]);
    // This creates the transactional id.
    await staged.withClient((cluster) =>
      abortTransaction(cluster, { transactionalId: name, timeoutMs: 60_000 })
    );
  }
  await run("topic create wide -p COUNT");
  await run("produce wide -k :", Array.from({ length: 200 }, (_, key) => `${key}:v\n`).join(""));
  await staged.withClient(async (cluster) => {
    const fromStart = [{ name: "share.auto.offset.reset", value: "earliest" }];
    await alterConfigs(cluster, { type: ResourceType.GROUP, name: "jobs" }, fromStart);
    const handle = () => Promise.resolve({ type: "accept" } as const);
    await new ShareWorker(cluster, {
      topic: "wide",
      groupId: "jobs",
      parallel: 200,
      stopsWhenEmpty: true,
      handle,
    }).run();
  });
  await run(
    "group import",
    names.map((name) => JSON.stringify({ group: name, topic: name, partition: 0, offset: 0 })).join("\n"),
  );
  for (
    const command of [
      "export --only topics --only groups --only users --only quotas",
      "topic list",
      "topic describe NAME --all-configs",
      "consume NAME --exit",
      "group list",
      "group describe NAME",
      "group export NAME",
      "group jobs jobs",
      "group reset n0 --topic=NAME --to end",
      "user list",
      "quota list",
      "transaction list",
      "transaction abort NAME",
      "topic analyze wide",
      "topic analyze NAME --last 1h",
      "acl add alice read topic:NAME",
      "acl list topic:NAME",
      "acl remove alice read topic:NAME",
      "topic trim wide --before end",
      "cluster reassign --wait",
      "cluster status",
      "doctor",
      "group delete NAME",
      "topic create other-NAME",
      "topic delete other-NAME --yes",
      "cluster reset --keep-topics --yes",
    ]
  ) await run(command);
  await run("apply /file --prune --yes", JSON.stringify({ topics: {}, groups: {}, users: {}, quotas: [] }));
  return counted;
}

Deno.test("commands take as many round trips for 40 topics, groups, users and quotas as for 2", async () => {
  // The first run loads the modules, while simulated time passes.
  await roundTrips(2);
  const [few, many] = [await roundTrips(2), await roundTrips(40)];
  // The broker's own work, such as a sync for each change, can add up to the time of two round trips.
  const grown = many.flatMap(([command, trips], index) =>
    trips > few[index]![1] + 2 ? `${command}: ${few[index]![1]} and ${trips}` : []
  );
  assert.deepEqual(grown, []);
});
