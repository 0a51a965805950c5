/**
 * The share consumers of other libraries finish every record while nodes are killed. Each library has a worker program
 * with the arguments BOOTSTRAP GROUP TOPIC. It takes 2 ms for a record, releases the first delivery of each value that
 * ends with 7, prints each value that it accepts, and exits on an error of its library.
 */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { runClient } from "../../../scripts/bench/peers/process.ts";
import type { Cluster } from "../../../src/client/cluster.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { clientAt, numbers } from "../../harness/library/target.ts";
import { GO, NEWEST_LIBRDKAFKA } from "../../harness/requirements.ts";
import { type Requirement, requires } from "../../harness/requires.ts";
import { SHARE_CONFIGS } from "../../harness/share_member.ts";
import { JAVA_CLIENT, javaClassPath } from "../clients/java.ts";

const here = fileURLToPath(new URL(".", import.meta.url));
const python = Deno.env.get("SLUICE_PYTHON");
/** `deno task chaos` sets it. */
const isLongRun = Deno.env.has("SLUICE_CHAOS_SECONDS");
const [GROUP, TOPIC, LETTERS] = ["workers", "jobs", "dlq.jobs"];
const JOBS_PER_SEND = 300;

interface Library {
  readonly requirement: Requirement;
  readonly ignore: boolean;
  /** The worker program and its first arguments. */
  command(): Promise<string[]>;
}

const libraries: Readonly<Record<string, Library>> = {
  "confluent-kafka": {
    requirement: NEWEST_LIBRDKAFKA,
    ignore: false,
    command: () => Promise.resolve([python!, "-B", `${here}worker.py`]),
  },
  "Kafka's Java client": {
    requirement: JAVA_CLIENT,
    ignore: !isLongRun,
    async command() {
      const jars = await javaClassPath() ?? assert.fail("missing JDK or Maven");
      const jvm = ["-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];
      return ["java", ...jvm, "-cp", jars, `${here}Worker.java`];
    },
  },
  "franz-go": {
    requirement: GO,
    ignore: !isLongRun,
    async command() {
      const program = `${temporaryDirectory()}/worker`;
      const module = ["-C", `${here}../secure/franz`];
      await runClient("go", ["build", ...module, "-o", program, `${here}worker.go`], { timeoutMs: 600_000 });
      return [program];
    },
  },
};

async function coordinatorOf(client: Cluster, keyType: number, key: string): Promise<number> {
  const { coordinators } = await client.sendToAny(findCoordinator, { keyType, coordinatorKeys: [key] });
  assert.equal(coordinators[0]!.errorCode, 0);
  return coordinators[0]!.nodeId;
}

/** Finds the node with each role, for partition 0. */
const victims: Readonly<Record<string, (client: Cluster) => Promise<number>>> = {
  "the partition leader": async (client) => (await client.topic(TOPIC)).partitions[0]!.leaderId,
  "the share coordinator": async (client) =>
    await coordinatorOf(client, 2, `${GROUP}:${(await client.topic(TOPIC)).topicId}:0`),
  "the group coordinator": (client) => coordinatorOf(client, 0, GROUP),
};

async function isReplicated(client: Cluster): Promise<boolean> {
  const { topics } = await client.sendToAny(metadata, { topics: null });
  return topics.every(({ partitions }) =>
    partitions.every((one) => one.isrNodes.length === one.replicaNodes.length)
  );
}

/** Starts a worker. `failure` rejects when the worker exits before it is disposed of. */
function startWorker([program, ...args]: readonly string[], onAccepted: (value: string) => void) {
  const child = new Deno.Command(program!, { args, stdout: "piped", stderr: "piped" }).spawn();
  const reading = (async () => {
    let rest = "";
    for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!;
      for (const line of lines) onAccepted(line);
    }
  })();
  const ended = Promise.all([child.status, new Response(child.stderr).text(), reading]);
  let isRunning = true;
  return {
    failure: ended.then(([{ code }, stderr]) => {
      if (!isRunning) return;
      isRunning = false;
      assert.fail(`a worker exited with code ${code}:\n${stderr.slice(-4000)}`);
    }),
    async [Symbol.asyncDispose]() {
      if (isRunning) child.kill("SIGKILL");
      isRunning = false;
      await ended;
    },
  };
}

for (const [name, { requirement, ignore, command }] of Object.entries(libraries)) {
  requires(requirement).test(
    `share group consumers on ${name} acknowledge every record as accepted, although nodes are killed`,
    { ignore },
    async () => {
      const program = await command();
      await using cluster = await startCluster({
        configs: { ...SHARE_CONFIGS, "group.share.heartbeat.interval.ms": 200 },
      });
      await using kafka = await clientAt({ bootstrap: cluster.bootstrap });
      const { admin } = kafka;
      await admin.createTopic({ topic: TOPIC, partitions: 3, replicationFactor: 3 });
      const configs = { "errors.deadletterqueue.group.enable": "true" };
      await admin.createTopic({ topic: LETTERS, partitions: 1, replicationFactor: 3, configs });
      await admin.alterGroupConfigs({
        group: GROUP,
        configs: {
          "share.auto.offset.reset": "earliest",
          "share.delivery.count.limit": 10,
          "errors.deadletterqueue.topic.name": LETTERS,
        },
      });
      let sent = 0;
      const accepted = new Set<string>();
      const send = () => {
        const jobs = numbers(JOBS_PER_SEND, sent).map((job) => ({ partition: job % 3, value: `job ${job}` }));
        sent += jobs.length;
        return kafka.send(TOPIC, jobs);
      };
      const words = [...program, cluster.bootstrap, GROUP, TOPIC];
      await using one = startWorker(words, (value) => accepted.add(value));
      await using two = startWorker(words, (value) => accepted.add(value));

      async function killEach(): Promise<void> {
        for (const [role, find] of Object.entries(victims)) {
          const before = sent;
          await send();
          await until(() => accepted.size > before, `the first job before ${role} is killed`);
          // A new client has no old metadata.
          const client = cluster.client();
          const victim = await find(client);
          await cluster.kill(victim);
          await send();
          await until(() => accepted.size === sent, `all jobs while ${role} is down`);
          await eventually(async () => assert.equal((await admin.describeGroup({ group: GROUP })).lag, 0));
          await cluster.start(victim);
          await until(() => isReplicated(client), `node ${victim} to catch up`);
        }
      }

      await Promise.race([killEach(), one.failure, two.failure]);
      assert.deepEqual(accepted, new Set(numbers(sent).map((job) => `job ${job}`)));
      // A finished record without a dead letter was accepted.
      assert.equal((await admin.describeTopic({ topic: LETTERS })).partitions[0]!.endOffset, 0);
    },
  );
}
