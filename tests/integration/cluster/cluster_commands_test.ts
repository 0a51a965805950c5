/** The commands that look after a cluster, against one: what they do, what they say, how they end. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../../src/common/protocol/config_resources.ts";
import { rebalance } from "../../../src/tools/admin/cluster/rebalance.ts";
import { connect } from "../../../src/package/client/client.ts";
import { listGroups } from "../../../src/tools/admin/groups/describe.ts";
import { describeConfigs } from "../../../src/client/admin/configs.ts";
import { describeLogDirs } from "../../../src/client/admin/cluster.ts";
import type { ClusterOverview } from "../../../src/client/admin/overview.ts";
import { listReassignments } from "../../../src/client/admin/moves/reassignments.ts";
import { listTopics } from "../../../src/client/admin/topics.ts";
import { bootstrapOf, startCluster, temporaryDirectory, type TestCluster } from "../../harness/broker.ts";
import { overviewOf } from "../../harness/cluster_state.ts";
import { eventually } from "../../harness/eventually.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { appendValues, untilValuesAre } from "../../harness/leader_records.ts";
import { cancelReassignments, reassignPartitions } from "../../../src/tools/admin/cluster/reassign.ts";
import { clientOf } from "../../harness/client.ts";
import { removeThrottles } from "../../../src/tools/admin/cluster/throttles.ts";

function cluster(name: string, fn: (t: Deno.TestContext) => Promise<void>): void {
  Deno.test({ name: `cluster commands: ${name}`, fn, sanitizeOps: false, sanitizeResources: false });
}

/** What is left of bold and coloured text. */
function withoutStyle(text: string): string {
  return text.split("\u001b").map((part, index) => index === 0 ? part : part.replace(/^\[\d+m/, "")).join("");
}

/** Runs a command that must do well and gives what it prints. */
async function done(nodes: TestCluster, words: string): Promise<string> {
  const { code, stdout, stderr } = await commands(nodes).run(words);
  assert.equal(code, 0, `${words}: ${stderr}`);
  return stdout;
}

/** Where the replicas of a topic's partitions are, as "1,2 3,1". */
async function replicasOf(nodes: TestCluster, topic: string): Promise<string> {
  const [found] = await listTopics(nodes.client(), [topic]);
  return found!.partitions.map((one) => one.replicas.join()).join(" ");
}

async function leadersOf(nodes: TestCluster, topic: string): Promise<string> {
  const [found] = await listTopics(nodes.client(), [topic]);
  return found!.partitions.map((one) => one.leaderId).join(" ");
}

async function fill(nodes: TestCluster, topic: string, count = 50): Promise<string[]> {
  const values = Array.from({ length: count }, (_, index) => `${index} ${"x".repeat(2000)}`);
  await appendValues(nodes, topic, values);
  return values;
}

/** The configs of a topic that throttle its moves. */
async function throttlesOf(nodes: TestCluster, topic: string): Promise<string[]> {
  const configs = await describeConfigs(nodes.client(), { type: ConfigResourceType.TOPIC, name: topic });
  return configs.filter(({ name, source }) => name.includes("throttled") && source === "topic")
    .map(({ name, value }) => `${name}=${value}`);
}

/** Nothing moves by itself while tests move things. */
const STILL = { "auto.leader.rebalance.enable": false, "rebalance.mode": "off" };

cluster(
  "cluster status lists brokers, controllers and totals on a terminal, in a pipe and as JSON",
  async () => {
    await using nodes = await startCluster({ node: (id) => ({ args: ["--rack", `rack-${id}`] }) });
    await done(nodes, "topic create orders -p 3 -r 3");
    await eventually(async () => {
      const { clusterId, quorum } = await overviewOf(nodes);
      const terminal = await commands(nodes).run("cluster status", { isTerminal: true });
      assert.equal(terminal.code, 0);
      const plain = withoutStyle(terminal.stdout);
      assert.match(plain, new RegExp(`^${clusterId}  3 brokers, 3 controllers$`, "m"));
      assert.match(plain, /^BROKER\s+ADDRESS\s+RACK\s+STATE\s+LEADERS\s+REPLICAS\s+SIZE\s+BUILD$/m);
      assert.match(plain, /^ +2 {2}127\.0\.0\.1:\d+ {2}rack-2 {2}alive /m);
      assert.match(plain, /^1 topic, 3 partitions, 9 replicas$/m);
      const lines = (await done(nodes, "cluster status")).trim().split("\n").map((line) => line.split("\t"));
      assert.deepEqual(lines[0], ["cluster", clusterId]);
      assert.equal(lines.filter(([kind]) => kind === "controller").length, 3);
      const leader = lines.find(([kind, , , role]) => kind === "controller" && role === "leader");
      assert.equal(Number(leader?.[1]), quorum!.leaderId);
      assert.deepEqual(lines.find(([, name]) => name === "underReplicated"), [
        "total",
        "underReplicated",
        "0",
      ]);
      assert.match(
        lines.filter(([kind]) => kind === "build").join(" "),
        /^build,1,(\d+\.\S+) build,2,\1 build,3,\1$/,
      );
    });

    await nodes.kill(3);
    await eventually(async () => {
      const { brokers, totals } = await overviewOf(nodes);
      assert.deepEqual(brokers.map((one) => one.state), ["alive", "alive", "fenced"]);
      assert.equal(brokers[2]!.build, null);
      assert.equal(totals.underReplicated, 3);
      assert.equal(totals.offline, 0);
    });
  },
);

cluster(
  "when two of three controllers are killed, cluster status exits with 1 and reports that no controller responds",
  async () => {
    await using nodes = await startCluster();
    await nodes.kill(2);
    await nodes.kill(3);
    const survivor = `127.0.0.1:${nodes.node(1).address.port}`;
    await eventually(async () => {
      const words = ["cluster", "status", "--timeout", "2s", "-b", survivor];
      const { code, stdout } = await runCommand(words, { isTerminal: true });
      assert.equal(code, 1);
      assert.match(stdout, /no controller responds/);
      assert.match(stdout, /BROKER/, "the rest is shown");
    });
    // A leader gives up when it has not heard the others for a while.
    await eventually(async () => {
      const { code, stdout } = await runCommand(["cluster", "status", "--timeout", "2s", "-b", survivor]);
      assert.match(stdout, /^problem\tno controller responds/m);
      assert.equal(code, 1);
    });
    await eventually(async () => {
      const { code, stdout } = await runCommand(["doctor", "--timeout", "2s", "-b", survivor]);
      assert.match(stdout, /^wrong +controllers: no leader/m);
      assert.doesNotMatch(stdout, /^ok +partitions/m, "what is known of them may be out of date");
      assert.equal(code, 1);
    });
  },
);

cluster(
  "cluster status exits with 0 when one of three brokers is frozen, and reports no size for that broker",
  async () => {
    await using nodes = await startCluster();
    nodes.pause(1);
    const words = ["cluster", "status", "--timeout", "2s", "-o", "json", "-b", nodes.bootstrap];
    await eventually(async () => {
      const { code, stdout, stderr } = await runCommand(words);
      assert.equal(code, 0, stderr);
      const { brokers, quorum }: ClusterOverview = JSON.parse(stdout);
      assert.deepEqual(brokers.map((one) => one.sizeBytes), [null, 0, 0]);
      assert.notEqual(quorum?.leaderId ?? 1, 1, "another leads");
    });
  },
);

cluster(
  "the cluster subcommands exit with 3 and print the address if the cluster is unreachable",
  async () => {
    for (
      const words of [
        "status",
        "quorum",
        "reassign -p t:0=1",
        "elect --preferred --all",
        "drain 1",
        "remove 1",
        "balance",
      ]
    ) {
      const { code, stderr } = await runCommand(
        ["cluster", ...words.split(" "), "-b", "127.0.0.1:1", "--timeout", "10ms"],
      );
      assert.equal(code, 3, `${words}: ${stderr}`);
      assert.match(stderr, /no broker can be reached at 127\.0\.0\.1:1/);
    }
  },
);

cluster("a cluster subcommand with invalid arguments exits with 2 and prints the expected form", async () => {
  const cases = [
    ["reassign", /missing option; pass --partition/],
    ["reassign -p orders", /invalid partition "orders"; expected TOPIC:PARTITION=ID/],
    ["reassign -p orders:0=1,1", /duplicate broker in/],
    ["reassign -p orders:0", /missing broker ids for partition orders:0; pass/],
    ["reassign -p orders:0=1 --throttle fast", /invalid rate "fast"; expected bytes per second/],
    ["elect orders", /exactly one of --preferred and --unclean is required/i],
    ["elect --preferred", /select the partitions in exactly one way: by name .* or with --all/],
    ["elect --preferred --all orders", /select the partitions in exactly one way: by name .* or with --all/],
    ["quorum add", /missing controller id; run "sluice cluster quorum add NODE"/],
  ] as const;
  for (const [words, wanted] of cases) {
    const { code, stderr } = await runCommand(["cluster", ...words.split(" ")]);
    assert.equal(code, 2, `${words}: ${stderr}`);
    assert.match(stderr, wanted);
  }
});

cluster(
  "cluster reassign only prints a plan by default, and with --execute moves the replicas and removes its throttle",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 2");
    await done(nodes, "cluster reassign -p orders:0=1,2 --execute --wait");
    assert.equal(await replicasOf(nodes, "orders"), "1,2");
    const values = await fill(nodes, "orders");

    const plan = await done(nodes, "cluster reassign -p orders:0=3,1");
    assert.match(plan, /^orders\t0\t1,2\t3,1\t\d{6}\n$/);
    assert.equal(await replicasOf(nodes, "orders"), "1,2", "a plan does nothing");

    await done(nodes, "cluster reassign -p orders:0=3,1 --execute --throttle 50MiB");
    assert.equal(await replicasOf(nodes, "orders"), "3,1");
    assert.deepEqual(await throttlesOf(nodes, "orders"), []);
    const brokers = await describeConfigs(nodes.client(), { type: ConfigResourceType.BROKER, name: "1" })
      .catch(
        () => [],
      );
    assert.ok(brokers.every(({ name, source }) => !name.includes("throttled.rate") || source !== "broker"));
    await untilValuesAre(nodes, "orders", values);

    const left = "follower.replication.throttled.replicas=0:1";
    await done(nodes, `topic alter orders -c ${left}`);
    await done(nodes, "config set leader.replication.throttled.rate=70000000 --broker 1");
    const throttles = async () => [
      ...await throttlesOf(nodes, "orders"),
      ...(await done(nodes, "config list --broker 1")).match(/^\S*throttle\S+\t[^\t]+(?=\tbroker\b)/gm) ?? [],
    ];
    const own = [left, "leader.replication.throttled.rate\t70000000"];
    await eventually(async () => assert.deepEqual(await throttles(), own));
    await done(nodes, "cluster reassign --wait");
    assert.deepEqual(await throttles(), own, "the operator's throttles stay");
    // Like an interrupted command, the operation leaves its throttle behind.
    await reassignPartitions.run(nodes.client(), {
      partitions: [{ topic: "orders", partition: 0, replicas: [1, 2] }],
      throttle: 50_000_000,
    });
    await eventually(async () =>
      assert.ok((await throttles()).some((one) => one.startsWith("replication.throttle.restore")))
    );
    await done(nodes, "cluster reassign --wait");
    await eventually(async () => assert.deepEqual(await throttles(), own));

    const file = `${temporaryDirectory()}/plan.json`;
    const partitions = [{ topic: "orders", partition: 0, replicas: [2, 3], log_dirs: ["any", "any"] }];
    Deno.writeTextFileSync(file, JSON.stringify({ version: 1, partitions }));
    await done(nodes, `cluster reassign -f ${file} --execute --wait`);
    assert.equal(await replicasOf(nodes, "orders"), "2,3");
    await untilValuesAre(nodes, "orders", values);

    const misplaced = [{ ...partitions[0], replicas: [2], log_dirs: ["/no/such/directory"] }];
    Deno.writeTextFileSync(file, JSON.stringify({ version: 1, partitions: misplaced }));
    const refused = await commands(nodes).run(`cluster reassign -f ${file} --execute --wait --force`);
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /cannot move orders-0: unknown directory/);
    assert.equal(await replicasOf(nodes, "orders"), "2,3", "a refused directory stops the whole move");

    const unknown = await commands(nodes).run("cluster reassign -p orders:0=1,9 --execute");
    assert.equal(unknown.code, 1);
    assert.match(unknown.stderr, /unknown broker 9; the brokers of the cluster are 1, 2, 3/);
    const missing = await commands(nodes).run("cluster reassign -p orders:7=1");
    assert.match(missing.stderr, /topic "orders" has no partition 7; its last one is 0/);
  },
);

cluster(
  "a stalled reassignment is listed as in progress, and cancelling it restores the original replicas",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 1");
    await done(nodes, "cluster reassign -p orders:0=1 --execute --wait");
    await fill(nodes, "orders");
    await nodes.kill(3);
    await done(nodes, "cluster reassign -p orders:0=1,3 --execute");
    await eventually(async () => {
      const { reassignments, totals } = await overviewOf(nodes);
      assert.equal(reassignments?.length, 1);
      const [move] = reassignments!;
      assert.deepEqual([move!.topic, move!.partition, move!.adding, move!.removing], ["orders", 0, [3], []]);
      assert.ok(move!.leaderBytes! > 100_000);
      assert.equal(totals.underReplicated, 0, "a replica on its way is not missing");
    });
    const { stdout } = await commands(nodes).run("cluster status", { isTerminal: true });
    assert.match(
      withoutStyle(stdout),
      /^TOPIC +PARTITION +REPLICAS +ADDING +REMOVING +MOVED$/m,
    );
    const throttle = "leader.replication.throttled.replicas";
    await done(nodes, `topic alter orders -c ${throttle}=0:1`);
    await done(nodes, "cluster reassign --cancel");
    assert.equal(await replicasOf(nodes, "orders"), "1");
    assert.match(
      (await commands(nodes).run("topic describe orders -o json")).stdout,
      new RegExp(throttle),
    );
    const again = await commands(nodes).run("cluster reassign --cancel -p orders:0");
    assert.equal(again.code, 1);
    assert.match(again.stderr, /cannot cancel the reassignment of orders-0: no reassignment is in progress/);
  },
);

cluster("with a fenced broker, commands warn about incomplete results or refuse the change", async (t) => {
  await using nodes = await startCluster({
    configs: { ...STILL, "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1 },
  });
  const says = async (words: string, code: number, wanted: RegExp) => {
    const result = await commands(nodes).run(words);
    assert.match(result.stderr, wanted, words);
    assert.equal(result.code, code, `${words}: ${result.stderr}`);
    return result.stdout;
  };
  await done(nodes, "topic create mixed -p 2 -r 2");
  await done(nodes, "topic create moving -p 1 -r 1 -c cleanup.policy=compact");
  await eventually(async () => void await done(nodes, "group reset readers --topic mixed --to 0"));
  const moves = "-p mixed:0=3,1 -p mixed:1=1 -p mixed:1=1 -p moving:0=1 -p __consumer_offsets:0=3";
  await says(
    `cluster reassign ${moves} --execute --wait --force`,
    0,
    /mixed-1: the reassignment reduces its replicas from 2 to 1/,
  );
  await nodes.kill(3);
  await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[2]!.state, "fenced"));

  await t.step("listing commands warn that a fenced broker is left out of their results", async () => {
    for (
      const command of [
        "cluster disks",
        "cluster connections",
        "cluster log-level",
        "topic describe mixed --storage",
      ]
    ) {
      await eventually(async () => void await says(command, 0, /^warning: broker 3 is left out/));
    }
    await eventually(async () =>
      void await says("group list", 0, /groups may be missing .* no leader for 1 partition on broker 3/)
    );
    assert.deepEqual((await listGroups.run(nodes.client(), {})).unreachable, [3]);
  });

  await t.step(
    "an impossible cluster elect or topic trim fails with the same error with and without --dry-run",
    async () => {
      for (const flag of [" --dry-run", ""]) {
        await says(`cluster elect --preferred -p mixed:0${flag}`, 1, /PREFERRED_LEADER_NOT_AVAILABLE/);
        await says(`topic trim moving --before end${flag}`, 1, /a compacted topic can be trimmed only/);
      }
      await says(
        "cluster reassign -p mixed:0=1,2 -p mixed:0=2,1",
        1,
        /mixed-0 has 2 reassignments; expected one/,
      );
    },
  );

  await done(nodes, "config set leader.replication.throttled.rate=5000000 --broker 1");
  await done(nodes, "topic alter moving -c leader.replication.throttled.replicas=*");
  const move = "cluster reassign -p moving:0=3 --throttle 1MiB";
  const throttles = async () =>
    (await done(nodes, "config list --broker 1") + await done(nodes, "config list --topic moving")).match(
      /^\S+throttled\S+\t[^\t]+\t(broker|topic)\b/gm,
    );
  await eventually(async () => assert.equal((await throttles())?.length, 2));
  const before = await throttles();
  const waiting = commands(nodes).run(`${move} --execute`);
  await eventually(async () => assert.equal(await replicasOf(nodes, "moving"), "3,1"));

  await t.step(
    "a cluster file exported during a reassignment has the target replication factor",
    async () => {
      const exported = await says("export --only topics", 0, /topic "mixed" have 1 or 2 replicas/);
      assert.match(exported, /mixed:\n.*\n +replicationFactor: 2\n +moving:\n.*\n +replicationFactor: 1\n/);
      const file = `${temporaryDirectory()}/cluster.yaml`;
      Deno.writeTextFileSync(file, exported.replace("Factor: 2", "Factor: 1"));
      await says(`apply ${file} --plan`, 0, /"mixed" has the replication factor 1 or 2, but the file has/);
      Deno.writeTextFileSync(file, exported);
      const planned = await says(`apply ${file} --plan`, 0, /^/);
      assert.match(planned, /mixed-\d.*replicas: \d -> \d,\d/);
      assert.doesNotMatch(planned, /moving/);
    },
  );

  await t.step(
    "during a reassignment, topic list, topic clone and a repeated reassign plan use the target replication factor",
    async () => {
      assert.match(await done(nodes, "topic list moving"), /^moving\t1\t1\t/);
      assert.match(await done(nodes, "topic clone moving --to cloned --dry-run"), /replicationFactor: 1/);
      const again = await commands(nodes).run(`${move} --execute --dry-run`);
      assert.match(again.stdout, /^moving\t0\t1\t3\t/);
      assert.doesNotMatch(again.stderr, /reduces its replicas/);
    },
  );

  assert.match(await done(nodes, "cluster reassign --cancel --dry-run"), /moving-0\tcancel its reassignment/);
  // Unlike the command, this leaves the throttle to the command that is waiting.
  using client = clientOf(nodes.addresses);
  await cancelReassignments.run(client, {});
  const { code, stderr } = await waiting;
  await eventually(async () => assert.deepEqual(await throttles(), before));
  await says("cluster reassign --cancel", 0, /a throttle stays, .*rate=5000000 on broker 1/);
  assert.match(
    stderr,
    /the reassignment of moving-0 to 3 was cancelled or replaced: its replicas are 1\n/,
  );
  assert.equal(code, 1);
});

cluster(
  "cluster elect --preferred restores the preferred leaders after a broker restart, and prints the changed partitions",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 3 -r 3");
    const before = await leadersOf(nodes, "orders");
    await nodes.restart(2);
    await eventually(async () => assert.equal((await overviewOf(nodes)).totals.underReplicated, 0));
    const elected = await done(nodes, "cluster elect --preferred orders");
    for (const line of elected.trim().split("\n")) assert.match(line, /^orders\t\d\t2$/);
    await eventually(async () => assert.equal(await leadersOf(nodes, "orders"), before));
    assert.equal(await done(nodes, "cluster elect --preferred --all"), "");
    const refused = await commands(nodes).run("cluster elect --unclean -p orders:9");
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /elect a leader of orders-9/);
  },
);

cluster(
  "cluster quorum lists the KRaft leader and followers, and its add and remove subcommands change the voter set",
  async () => {
    await using nodes = await startCluster();
    const voters = async () =>
      (await overviewOf(nodes)).quorum!.replicas.filter((one) => one.isVoter).map((one) => one.id).join();
    await eventually(async () => assert.equal(await voters(), "1,2,3"));
    const { quorum } = await overviewOf(nodes);
    const { host, port } = quorum!.replicas.find((one) => one.id === 3)!.endpoint!;
    const lines = (await done(nodes, "cluster quorum")).trim().split("\n").map((line) => line.split("\t"));
    assert.deepEqual(lines.map(([id]) => id), ["1", "2", "3"]);
    assert.deepEqual(lines.filter(([, role]) => role === "leader").map(([id]) => Number(id)), [
      quorum!.leaderId,
    ]);
    const { stdout } = await commands(nodes).run("cluster quorum", { isTerminal: true });
    const plain = withoutStyle(stdout);
    assert.match(
      plain,
      new RegExp(`^controller ${quorum!.leaderId} leads  epoch \\d+, high watermark \\d+$`, "m"),
    );
    assert.match(plain, / s ago /);

    const preview = await commands(nodes).run("cluster remove 3 --fewer-replicas --dry-run");
    const removed = await commands(nodes).run("cluster quorum remove 3");
    for (const { code, stderr } of [preview, removed]) {
      assert.equal(code, 0, stderr);
      assert.match(
        stderr,
        /warning: voter 3: only the voters 1 and 2 remain, .*sluice cluster quorum remove/,
      );
    }
    assert.equal(await voters(), "1,2");
    const again = await commands(nodes).run("cluster quorum remove 3");
    assert.equal(again.code, 1);
    assert.match(again.stderr, /node 3 is not a voter; the voters are 1, 2/);
    const nowhere = await commands(nodes).run("cluster quorum add 3");
    assert.match(nowhere.stderr, /the address of controller 3 is unknown; pass --address HOST:PORT/);
    await done(nodes, `cluster quorum add 3 --address ${host}:${port}`);
    assert.equal(await voters(), "1,2,3");
    assert.match(
      (await commands(nodes).run("cluster quorum add 9")).stderr,
      /node 9 is not an observer of the quorum/,
    );
    assert.match((await commands(nodes).run("cluster quorum add 2")).stderr, /node 2 is already a voter/);
  },
);

cluster(
  "cluster drain moves all replicas off a broker, and fails if a topic's replication factor requires that broker",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 6 -r 2");
    await done(nodes, "topic create wide -p 1 -r 3");
    const stuck = await commands(nodes).run("cluster drain 3");
    assert.equal(stuck.code, 1);
    assert.match(
      stuck.stderr,
      /no other broker can take the replica of wide-0 from broker 3\n.*--fewer-replicas/,
    );
    const plan = await done(nodes, "cluster drain 3 --fewer-replicas --plan");
    assert.match(plan, /^wide\t0\t[\d,]+\t(1,2|2,1)\t0$/m);
    await done(nodes, "cluster drain 3 --fewer-replicas");
    const { brokers } = await overviewOf(nodes);
    assert.deepEqual([brokers[2]!.replicas, brokers[2]!.leaders, brokers[2]!.state], [0, 0, "drained"]);
    await eventually(async () => {
      // A broker that is slow for a moment is out of sync.
      assert.equal((await overviewOf(nodes)).totals.underReplicated, 0);
      const dirs = (await describeLogDirs(nodes.client([1]))).filter((one) => one.brokerId === 3);
      assert.deepEqual(dirs.flatMap((one) => one.replicas), []);
    });
    await done(nodes, "topic create later -p 4 -r 2");
    assert.equal((await overviewOf(nodes)).brokers[2]!.replicas, 0, "nothing comes to it");
    const targets = async () =>
      (await done(nodes, "cluster balance --plan")).split("\n").map((line) => line.split("\t")[3]);
    assert.ok((await targets()).every((one) => one?.includes("3") !== true), "not even by a plan");
    await done(nodes, "cluster drain 3 --cancel");
    await eventually(async () => assert.ok((await targets()).some((one) => one?.includes("3"))));
  },
);

cluster(
  "cluster drain waits for an already running reassignment that moves a replica off the drained broker",
  async () => {
    // It said that nothing was left, and "cluster remove" then took away the only copy.
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 1");
    await done(nodes, "cluster reassign -p orders:0=3 --execute --wait");
    const values = await fill(nodes, "orders");
    await nodes.kill(2);
    await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[1]!.state, "fenced"));
    await done(nodes, "cluster reassign -p orders:0=2 --execute");
    const draining = done(nodes, "cluster drain 3").then(() => "ended");
    const later = new Promise((resolve) => setTimeout(resolve, 1500, "waits"));
    assert.equal(await Promise.race([draining, later]), "waits");
    await nodes.start(2);
    await draining;
    await eventually(async () => assert.equal(await replicasOf(nodes, "orders"), "2"));
    await untilValuesAre(nodes, "orders", values);
  },
);

for (const command of ["drain", "remove"]) {
  cluster(`cluster ${command} stops when its drain is cancelled elsewhere`, async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 1");
    await done(nodes, "cluster reassign -p orders:0=3 --execute --wait");
    for (let count = 0; count < 10; count++) await fill(nodes, "orders", 400);
    const draining = commands(nodes).run(`cluster ${command} 3 --throttle 1KiB`);
    await eventually(async () => assert.equal((await listReassignments(nodes.client())).length, 1));
    await done(nodes, "cluster drain 3 --cancel");
    const { code, stderr } = await draining;
    assert.equal(code, 1);
    assert.match(stderr, /the drain of broker 3 was cancelled/);
    assert.deepEqual([await replicasOf(nodes, "orders"), await throttlesOf(nodes, "orders")], ["3", []]);
  });
}

cluster("a rebalance to the replicas that a partition has is no change, and sets no throttle", async () => {
  await using nodes = await startCluster({ configs: STILL });
  await done(nodes, "topic create orders -p 2 -r 1");
  await done(nodes, "cluster reassign -p orders:0=3 -p orders:1=3 --execute --wait");
  const moveTo = (broker: number, partition: number) => ({ topic: "orders", partition, to: [broker] });
  const same = { moves: [moveTo(3, 0)], throttle: 1_000 };
  assert.deepEqual((await rebalance.preview(nodes.client(), same)).changes, []);
  assert.deepEqual((await rebalance.run(nodes.client(), same)).moves, same.moves);
  assert.deepEqual(await throttlesOf(nodes, "orders"), []);
  const mixed = await rebalance.run(nodes.client(), { moves: [moveTo(9, 1), moveTo(3, 0)] });
  assert.deepEqual(mixed.moves.map(({ problem }) => problem?.error), [
    "INVALID_REPLICA_ASSIGNMENT",
    undefined,
  ]);
});

cluster("a new reassignment can keep a replica that the reassignment in progress would remove", async () => {
  await using nodes = await startCluster({ configs: STILL });
  await done(nodes, "topic create orders -p 1 -r 1");
  await done(nodes, "cluster reassign -p orders:0=3 --execute --wait");
  await nodes.kill(2);
  await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[1]!.state, "fenced"));
  await done(nodes, "cluster reassign -p orders:0=2 --execute");
  await eventually(async () => assert.equal(await replicasOf(nodes, "orders"), "2,3"));
  await using kafka = await connect(nodes.bootstrap);
  await kafka.admin.reassignPartitions({ partitions: [{ topic: "orders", partition: 0, replicas: [2, 3] }] });
  const { reassignments } = await kafka.admin.listReassignments({});
  assert.deepEqual(reassignments.map(({ removing }) => removing), [[]]);
});

cluster("cluster balance moves a third of the replicas to a newly added third broker", async () => {
  await using nodes = await startCluster({ nodes: 2, configs: STILL });
  await done(nodes, "topic create orders -p 12 -r 2");
  await nodes.add();
  const plan = (await done(nodes, "cluster balance --plan")).trim().split("\n").map((line) =>
    line.split("\t")
  );
  // A move may also do no more than let another of the same replicas lead.
  const copies = plan.flatMap(([_topic, _partition, current, replicas]) =>
    replicas!.split(",").filter((id) => !current!.split(",").includes(id))
  );
  assert.deepEqual(copies, Array(8).fill("3"), "a third of the replicas move, and nothing else");
  assert.equal((await overviewOf(nodes)).brokers[2]!.replicas, 0);
  await done(nodes, "cluster balance --wait");
  const { brokers } = await overviewOf(nodes);
  assert.deepEqual(brokers.map((one) => one.replicas), [8, 8, 8]);
  assert.equal(await done(nodes, "cluster balance --plan"), "");
});

cluster(
  "cluster remove reassigns a live or dead node's replicas and removes the node from the KRaft voters",
  async () => {
    await using nodes = await startCluster({ nodes: 5, configs: STILL });
    await eventually(async () => {
      const { quorum } = await overviewOf(nodes);
      assert.equal(quorum!.replicas.filter((one) => one.isVoter).length, 5);
    });
    await done(nodes, "topic create orders -p 6 -r 3");
    const values = await fill(nodes, "orders");
    await done(nodes, "cluster remove 5");
    await nodes.forget(5);
    await nodes.kill(4);
    await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[3]!.state, "fenced"));
    await done(nodes, "cluster remove 4");
    await nodes.forget(4);
    const { brokers, quorum } = await overviewOf(nodes);
    assert.deepEqual(brokers.map((one) => one.id), [1, 2, 3]);
    const voters = quorum!.replicas.filter((one) => one.isVoter).map((one) => one.id);
    assert.deepEqual(voters, [1, 2, 3]);
    await eventually(async () => {
      const { totals } = await overviewOf(nodes);
      assert.deepEqual([totals.underReplicated, totals.offline, totals.replicas], [0, 0, 18]);
    });
    await untilValuesAre(nodes, "orders", values);

    const nobody = await commands(nodes).run("cluster remove 9");
    assert.equal(nobody.code, 1);
    assert.match(nobody.stderr, /unknown node 9/);
  },
);

cluster(
  "cluster remove refuses a dead broker that has the only replica of a partition, unless --yes is given",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 1");
    await done(nodes, "topic create other -p 1 -r 2");
    await done(nodes, "cluster reassign -p orders:0=3 -p other:0=1,3 --execute --wait");
    await fill(nodes, "orders");
    await nodes.kill(3);
    await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[2]!.state, "fenced"));
    await eventually(async () =>
      assert.match((await commands(nodes).run("cluster drain 3 --cancel")).stderr, /broker 3 is not running/)
    );
    const refused = await commands(nodes).run("cluster remove 3");
    assert.equal(refused.code, 1);
    assert.match(
      refused.stderr,
      /broker 3 is down and has the only replica of orders-0: the records would be lost\n.*--yes/,
    );
    for (const flag of [" --dry-run", ""]) {
      const { code, stderr } = await commands(nodes).run(`cluster remove 3 --yes${flag}`);
      assert.equal(code, 0, stderr);
      assert.match(stderr, /node 3: it has the only replica of orders-0/);
    }
    assert.deepEqual((await overviewOf(nodes)).brokers.map((one) => one.id), [1, 2]);
  },
);

cluster(
  "a running cluster grows from one node to five and shrinks to one node without losing records",
  async () => {
    await using nodes = await startCluster({ nodes: 1 });
    await done(nodes, "topic create orders -p 1 -r 1");
    const values = await fill(nodes, "orders");
    for (let count = 2; count <= 5; count++) await nodes.add();
    await eventually(async () => {
      const { brokers, quorum } = await overviewOf(nodes);
      assert.equal(brokers.filter((one) => one.state === "alive").length, 5);
      assert.equal(quorum!.replicas.filter((one) => one.isVoter).length, 5);
    });
    await done(nodes, "cluster reassign -p orders:0=2,3,5 --execute --wait");
    await untilValuesAre(nodes, "orders", values);
    // The first goes as well: nothing depends on it.
    for (const id of [1, 5, 3, 4]) {
      await done(nodes, `cluster remove ${id} --fewer-replicas`);
      await nodes.forget(id);
    }
    const { brokers, quorum } = await overviewOf(nodes);
    assert.deepEqual(brokers.map((one) => one.id), [2]);
    assert.deepEqual(quorum!.replicas.filter((one) => one.isVoter).map((one) => one.id), [2]);
    await eventually(async () => assert.equal((await overviewOf(nodes)).totals.offline, 0));
    await untilValuesAre(nodes, "orders", values);
  },
);

cluster(
  "a node that restarts after cluster remove stays out of the cluster until the removal is cancelled, but a new node may take its id",
  async () => {
    await using nodes = await startCluster({ nodes: 5, configs: { "rebalance.delay.ms": 100 } });
    await done(nodes, "topic create orders -p 12 -r 3");
    const members = async () => {
      const { brokers, quorum } = await overviewOf(nodes);
      const voters = quorum!.replicas.filter((one) => one.isVoter).map((one) => one.id);
      return { brokers: brokers.map((one) => one.id).join(), voters: voters.join() };
    };
    const restarted = async (id: number, args: readonly string[]) => {
      const node = nodes.node(id);
      await nodes.stop(id);
      node.args = ["--node-id", String(id), ...args];
      return nodes.start(id);
    };
    for (const id of [5, 4]) await done(nodes, `cluster remove ${id}`);
    const join = ["--join", bootstrapOf(nodes.node(1).address)];
    const waiting = [restarted(4, []), restarted(5, join)];
    for (const id of [4, 5]) {
      await eventually(() => assert.match(nodes.node(id).stderr, /was removed from its cluster/));
    }
    await eventually(async () =>
      assert.match(await done(nodes, "cluster status"), /^removed\t4\t.*--cancel/m)
    );
    assert.deepEqual(await members(), { brokers: "1,2,3", voters: "1,2,3" });

    await done(nodes, "cluster remove 4 --cancel");
    await waiting[0];
    assert.equal((await members()).brokers, "1,2,3,4");
    const ended = assert.rejects(waiting[1]!, /before it was ready/);
    await nodes.stop(5);
    await ended;
    Deno.removeSync(nodes.node(5).dataDir, { recursive: true });
    await nodes.start(5);
    await eventually(async () =>
      assert.deepEqual(await members(), { brokers: "1,2,3,4,5", voters: "1,2,3,4,5" })
    );
    await nodes.restart(4);
    assert.equal((await members()).brokers, "1,2,3,4,5");
  },
);

cluster(
  "doctor reports a broker that advertises another broker's address, an unreachable controller and a leaderless partition",
  async () => {
    await using nodes = await startCluster();
    const advertised = bootstrapOf(nodes.node(2).address);
    nodes.node(3).args = [...nodes.node(3).args, "--advertise", advertised];
    await nodes.restart(3);
    await eventually(async () => {
      const { code, stdout } = await commands(nodes).run("doctor");
      assert.equal(code, 1);
      assert.match(stdout, new RegExp(`^wrong +broker 3: .*${advertised}, but broker 2 responds`, "m"));
      assert.match(stdout, /^ok +broker 2: /m);
      assert.match(stdout, /^ok +clock: /m);
    });
    await commands(nodes).run("topic create single -p 3 --replication-factor 1");
    await nodes.kill(3);
    await eventually(async () => {
      const { stdout } = await commands(nodes).run("doctor");
      assert.match(stdout, /no contact with 3$/m);
      assert.match(stdout, /^wrong +broker 3: .* run "sluice cluster remove 3"$/m);
      assert.match(stdout, /^wrong +leader of single-\d: none; its replicas on broker 3 /m);
    });
  },
);

cluster(
  "a throttle change for all brokers either takes effect on an offline broker or warns that the broker is down",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    const rate = "leader.replication.throttled.rate";
    const rateOf3 = async () => {
      const client = nodes.client();
      await client.refresh([]);
      return (await describeConfigs(client, { type: ConfigResourceType.BROKER, name: "3" }))
        .find(({ name, source }) => name === rate && source === "broker")?.value;
    };
    const stop3 = async () => {
      await nodes.kill(3);
      await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[2]!.state, "fenced"));
    };
    await done(nodes, "topic create orders -p 1 -r 1");
    await done(nodes, "cluster reassign -p orders:0=1 --execute --wait");
    await done(nodes, `config set ${rate}=7000 --broker 3`);
    await stop3();
    const said: string[] = [];
    for (
      const line of [
        "config set log.segment.bytes=2000000 --all-brokers",
        "config list --all-brokers",
        "apply - --plan",
        "cluster reassign -p orders:0=2 --execute --throttle 1MiB",
      ]
    ) {
      const input = "configs: { log.segment.bytes: 2000000 }";
      const { code, stderr } = await commands(nodes.bootstrap).run(line, { input });
      if (code !== 0 || !/broker 3.*down/.test(stderr)) said.push(`${line}: ${code} ${stderr}`);
    }
    assert.deepEqual(said, []);
    await nodes.start(3);
    await eventually(async () =>
      assert.equal(await rateOf3(), "7000", "a move keeps a rate that it did not set")
    );

    await stop3();
    const { code, stderr } = await commands(nodes).run("cluster reassign --cancel");
    assert.deepEqual([code, /broker 3.*down/.test(stderr)], [0, true], stderr);
    await removeThrottles.run(nodes.client(), {});
    await nodes.start(3);
    await eventually(async () => assert.equal(await rateOf3(), undefined));
  },
);

/** Creates topics on broker 1, and begins a throttled move of the first one to broker 3, which is down. */
async function withStalledMove(nodes: TestCluster, topics: readonly string[]) {
  for (const topic of topics) {
    await done(nodes, `topic create ${topic} -p 1 -r 1`);
    await done(nodes, `cluster reassign -p ${topic}:0=1 --execute --wait`);
  }
  await nodes.kill(3);
  await eventually(async () => assert.equal((await overviewOf(nodes)).brokers[2]!.state, "fenced"));
  const moving = commands(nodes).run(`cluster reassign -p ${topics[0]}:0=3 --execute --throttle 1MiB`);
  await eventually(async () => assert.equal((await listReassignments(nodes.client())).length, 1));
  return { moving };
}

cluster(
  "replication throttles are removed after overlapping reassignments end, even if a topic is deleted while being moved",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    const rates = async () =>
      (await done(nodes, "config list --broker 1")).match(/throttled.rate\s+1048576/g);
    const { moving } = await withStalledMove(nodes, ["slow", "quick"]);
    await done(nodes, "cluster reassign -p quick:0=2 --execute --throttle 1MiB");
    await eventually(async () => assert.deepEqual(await throttlesOf(nodes, "quick"), []));
    assert.equal((await throttlesOf(nodes, "slow")).length, 2, "the running move keeps its throttle");
    assert.equal((await rates())?.length, 2);

    await done(nodes, "topic delete slow");
    const { code, stderr } = await moving;
    assert.equal(code, 1);
    assert.match(stderr, /the reassignment of slow-0 to 3 failed: the partition was deleted/);
    assert.doesNotMatch(stderr, /cannot remove the throttle/);
    await eventually(async () => assert.equal(await rates(), null));
  },
);

cluster(
  "a forced reassignment from three replicas to one prints warnings, and keeps all records",
  async () => {
    await using nodes = await startCluster({ configs: STILL });
    await done(nodes, "topic create orders -p 1 -r 3");
    const values = await fill(nodes, "orders");
    const { code, stderr } = await commands(nodes).run("cluster reassign -p orders:0=2 --force");
    assert.equal(code, 0, stderr);
    assert.equal(
      stderr,
      "warning: partition orders-0: the reassignment reduces its replicas from 3 to 1\nwarning: loses data: partition orders-0\n",
    );
    await done(nodes, "cluster reassign -p orders:0=2 --execute --wait --force");
    await untilValuesAre(nodes, "orders", values);
  },
);

Deno.test("the first group of a cluster starts although a broker is drained", async () => {
  await using cluster = await startCluster();
  const { succeed, output } = commands(cluster);
  await succeed("cluster drain 3 --fewer-replicas");
  await succeed("produce t", "a\n");
  assert.equal(await output("consume t --group g --from start -n 1"), "a\n");
});
