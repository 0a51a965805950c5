/**
 * A cluster of real processes is hurt at random while idempotent producers and consumers of librdkafka and kafkajs, and
 * in long runs of Kafka's own Java client, use it. Whatever happens, no acknowledged record is lost, reordered or there
 * twice, no acknowledged change of topics is undone, an epoch has one leader, high watermarks do not fall, and
 * consumers see no hole; and when all is mended, everything works again.
 *
 * Once on loopback, where processes are killed, stopped, paused and wiped, and once with each node in a network
 * namespace, where links are cut and slowed too, and everybody speaks TLS and logs in. `deno task chaos` does it for
 * longer; SLUICE_CHAOS_SECONDS and SLUICE_CHAOS_SEED choose how long and how.
 */

import assert from "node:assert/strict";
import { Prng } from "../../simulator/prng.ts";
import { createTopics } from "../../../src/client/admin/topics.ts";
import { Administrator } from "../../chaos/administrator.ts";
import {
  hasConfluent,
  javaWorker,
  kafkaJsConsumer,
  kafkaJsProducer,
  librdkafka,
  type Target,
  workerConsumer,
  workerProducer,
  type WorkingClient,
} from "../../chaos/clients.ts";
import { doFaults, isWell, RECOVERY_MS } from "../../chaos/faults.ts";
import { History, type Kept } from "../../chaos/history.ts";
import { NETWORK_LAB, NetworkLab } from "../../chaos/namespaces.ts";
import { observe } from "../../chaos/observers.ts";
import { readLogs } from "../../chaos/read_logs.ts";
import { eventually } from "../../harness/eventually.ts";
import { startCluster, type TestCluster } from "../../harness/broker.ts";
import { type Requirement, requires } from "../../harness/requires.ts";
import { Secured } from "../../harness/secured.ts";
import { TEST_SEED } from "../../harness/sample.ts";
import { JAVA_CLIENT } from "../../interop/clients/java.ts";

const SHORT_SECONDS = 10;
const seconds = Number(Deno.env.get("SLUICE_CHAOS_SECONDS") ?? SHORT_SECONDS);
const seed = Number(Deno.env.get("SLUICE_CHAOS_SEED") ?? TEST_SEED);
const TOPIC = "chaos";
const PARTITIONS = 6;
const RATE = 200;

/** Where a cluster is. */
interface Surroundings {
  /** Null on loopback. */
  readonly lab: NetworkLab | null;
  /** Null for plain text. */
  readonly secured: Secured | null;
}

async function startClients(target: Target, history: History): Promise<WorkingClient[]> {
  const clients = [await kafkaJsProducer(target, history), await kafkaJsConsumer(target, history)];
  // A short run would be over before Java has begun.
  const java = seconds > SHORT_SECONDS && requires(JAVA_CLIENT).areAvailable() ? await javaWorker() : null;
  for (const kind of [hasConfluent() ? librdkafka : null, java]) {
    if (kind !== null) {
      clients.push(workerProducer(kind, target, history), workerConsumer(kind, target, history));
    }
  }
  return clients;
}

/** Ends all clients, the consumers once they have read all that is there; gives what is in the logs. */
async function finish(
  nodes: TestCluster,
  clients: readonly WorkingClient[],
  history: History,
): Promise<Kept[][]> {
  const problems: (string | null)[] = [];
  const isProducer = ({ name }: WorkingClient) => name.startsWith("producer");
  for (const one of clients.filter(isProducer)) problems.push(await one.stop());
  const logs = await readLogs(nodes, TOPIC);
  // A consumer that has read what is no longer there does not come to the end; why is told below.
  if (history.violations.length === 0) await eventually(() => history.verifyReaders(logs), RECOVERY_MS);
  for (const one of clients.filter((one) => !isProducer(one))) problems.push(await one.stop());
  assert.deepEqual(problems.filter((one) => one !== null), []);
  return logs;
}

async function survive({ lab, secured }: Surroundings, lines: string[]): Promise<void> {
  const history = new History();
  const startMs = performance.now();
  const log = (what: string) => {
    const line = `${((performance.now() - startMs) / 1000).toFixed(1)} s  ${what}`;
    lines.push(line);
    // Whoever waits for long wants to see something.
    if (seconds > SHORT_SECONDS) console.log(line);
  };
  await using nodes = await startCluster({
    configs: { "offsets.topic.num.partitions": 3 },
    secured,
    node: (id) => ({
      readyTimeoutMs: RECOVERY_MS,
      ...(lab === null ? {} : { host: lab.hostOf(id), prefix: lab.prefixOf(id), isFormatted: id === 1 }),
    }),
  });
  await createTopics(nodes.client(), [{
    name: TOPIC,
    partitions: PARTITIONS,
    replicationFactor: 3,
    configs: [["min.insync.replicas", "2"]],
  }]);
  await eventually(() => isWell(nodes));
  const target = { bootstrap: nodes.bootstrap, topic: TOPIC, partitions: PARTITIONS, rate: RATE, secured };
  const observers = observe(nodes, TOPIC, history);
  const clients = await startClients(target, history);
  const administrator = new Administrator(nodes);
  let count = 0;
  let logs: Kept[][];
  try {
    count = await doFaults(
      { nodes, lab, random: new Prng(seed), log },
      seconds * 1000,
      () => history.violations.length > 0,
    );
    await lab?.healAll();
    await eventually(() => isWell(nodes), RECOVERY_MS);
    log("all is mended");
    await administrator.finish();
    logs = await finish(nodes, clients, history);
    await observers.stop();
  } finally {
    // Of a run that has failed nothing may stay.
    for (const one of [...clients, administrator]) one.abandon();
    void observers.stop();
  }
  history.verify(logs);
  assert.ok(history.acknowledged > 100, `only ${history.acknowledged} records were acknowledged`);
  const gap = (history.longestGapMs / 1000).toFixed(1);
  console.log(
    `${count} faults, ${history.acknowledged} records and ${administrator.changes} changes of topics acknowledged, ` +
      `${history.reads} reads, longest pause ${gap} s, ${history.restarts} producers replaced`,
  );
}

async function told(surroundings: Surroundings): Promise<void> {
  const lines: string[] = [];
  try {
    await survive(surroundings, lines);
  } catch (error) {
    console.error(`SLUICE_CHAOS_SEED=${seed}\n${lines.join("\n")}`);
    throw error;
  }
}

function chaos(name: string, fn: () => Promise<void>, requirements: readonly Requirement[] = []): void {
  requires(...requirements).test({
    name: `chaos: ${name}, ${seconds} s (seed ${seed})`,
    sanitizeOps: false,
    sanitizeResources: false,
    fn,
  });
}

chaos("processes killed, paused, restarted and wiped", () => told({ lab: null, secured: null }));

chaos("links cut and slowed too, everything over TLS with logins", async () => {
  await using lab = await NetworkLab.open(3);
  // Brokers, controllers and clients speak TLS and log in to each other: reconnecting takes many more steps.
  const secured = await Secured.make(lab.ids.map((id) => lab.hostOf(id)));
  await told({ lab, secured });
}, NETWORK_LAB);
