/** 40 teams with default quotas share three nodes. One team at a time goes far over a quota, and the others go on. */

import { addAcls } from "../../../src/client/admin/access/acls.ts";
import { alterQuota, quotaUsesOn } from "../../../src/client/admin/access/quotas.ts";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { mustSucceed } from "../../../src/client/errors.ts";
import { messageOf } from "../../../src/common/core/errors.ts";
import { produce } from "../../../src/common/protocol/messages/00_produce.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { clientOf, loginOf } from "../../../tests/harness/client.ts";
import { startCluster, type TestCluster } from "../../../tests/harness/cluster.ts";
import { eventually } from "../../../tests/harness/eventually.ts";
import { Rest } from "../../../tests/harness/rest.ts";
import { cpuSeconds, sleep } from "../peers/process.ts";
import { quantile } from "../shared/statistics.ts";
import type { LoudOrder } from "./loud_team.ts";

const TEAMS = Array.from({ length: 40 }, (_, index) => `team-${index}`);
const QUOTAS = {
  producer_byte_rate: 1 << 20,
  consumer_byte_rate: 1 << 20,
  request_percentage: 5,
  controller_mutation_rate: 2,
};
/** The quota that each way exceeds. */
const WAYS: Record<LoudOrder["way"], keyof typeof QUOTAS | null> = {
  "producers": "producer_byte_rate",
  "consumers that reconnect": "consumer_byte_rate",
  "Metadata requests": "request_percentage",
  "REST producers": "producer_byte_rate",
  "REST searches": "request_percentage",
  "new topics": "controller_mutation_rate",
  "leaked connections": null,
};
/** The time between two requests of a calm team. */
const PAUSE_MS = 250;
const CONFIGS = {
  "http.login": true,
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
  "cluster.first.users": ["admin", ...TEAMS].map((user) => `${user}:${user}`).join("\n"),
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:admin",
  "max.connections": 300,
  "rebalance.mode": "off",
};

const nodeOf = (nodes: TestCluster, team: string) => nodes.node(TEAMS.indexOf(team) % 3 + 1);

/** Gives each team its ACL, its topics on one leader, and a schema. The loud teams also get data to read. */
async function setUp(nodes: TestCluster, loudTeams: readonly string[]): Promise<void> {
  using admin = clientOf(nodes.addresses, { login: loginOf("admin") });
  const rest = new Rest(nodes.node(1).httpUrl, "admin:admin");
  await addAcls(
    admin,
    TEAMS.map((team) => ({
      resourceType: ResourceType.TOPIC,
      resourceName: `${team}.`,
      patternType: PatternType.PREFIXED,
      principal: `User:${team}`,
      host: "*",
      operation: AclOperation.ALL,
      permissionType: PermissionType.ALLOW,
    })),
  );
  for (const [index, team] of TEAMS.entries()) {
    const assignments = [{ partitionIndex: 0, brokerIds: [0, 1, 2].map((step) => (index + step) % 3 + 1) }];
    const names = loudTeams.includes(team) ? ["events", "bulk", "backlog", "documents"] : ["events"];
    const topics = names.map((name) => ({
      name: `${team}.${name}`,
      numPartitions: -1,
      replicationFactor: -1,
      assignments,
      configs: [],
    }));
    for (const topic of (await admin.sendToAny(createTopics, { topics })).topics) {
      mustSucceed("cannot create", topic);
    }
    await rest.done("POST", `/subjects/${team}.events-value/versions`, { schema: '"string"' });
  }
  const items = Array.from({ length: 10 }, (_, index) => ({ sku: `coffee-${index}`, count: index }));
  const records = Array.from({ length: 2_000 }, () => ({ value: { items } }));
  for (const topic of loudTeams.flatMap((team) => [`${team}.backlog`, `${team}.documents`])) {
    for (let count = 0; count < 3; count++) await rest.done("POST", `/topics/${topic}/produce`, { records });
  }
}

/** A team that sends each kind of request in turn. Like a real client, it reconnects if its connection was closed. */
async function calmTeam(nodes: TestCluster, team: string): Promise<() => Promise<unknown>> {
  const { address, httpUrl } = nodeOf(nodes, team);
  using cluster = clientOf([address], { login: loginOf(team) });
  const { options } = cluster;
  const rest = new Rest(httpUrl, `${team}:${team}`);
  const topic = `${team}.events`;
  const { topicId } = await cluster.topic(topic);
  let open: ClientConnection | null = null;
  const connection = async () =>
    open?.closed === false ? open : open = await ClientConnection.open(address, options);
  let [turn, fetchOffset] = [0, 0];
  const steps = [
    async () => {
      const topicData = [{ topicId, partitionData: [{ index: 0, records: batch(["x".repeat(300)]) }] }];
      const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData };
      const result = (await (await connection()).send(produce, request)).responses[0]!.partitionResponses[0]!;
      mustSucceed("cannot produce", result);
      fetchOffset = result.baseOffset;
    },
    async () => {
      const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const request = { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, topics };
      const { responses } = await (await connection()).send(fetch, request);
      if (!responses[0]?.partitions[0]?.records?.byteLength) throw new Error("a fetch got no records");
    },
    () => rest.done("POST", `/topics/${topic}/produce`, { value: "x".repeat(300) }),
    () => rest.done("GET", `/subjects/${topic}-value/versions/latest`),
  ];
  return () => {
    // Now and then, the team starts another process.
    if (turn % 100 === 99) open?.close();
    return steps[turn++ % steps.length]!();
  };
}

async function runCalm(teams: readonly (() => Promise<unknown>)[], seconds: number) {
  const endMs = performance.now() + seconds * 1_000;
  const [latencies, failures]: [number[], string[]] = [[], []];
  await Promise.all(teams.map(async (step, index) => {
    await sleep(PAUSE_MS * index / teams.length);
    for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
      await step().catch((error) => failures.push(messageOf(error)));
      latencies.push(performance.now() - startMs);
      await sleep(PAUSE_MS);
    }
  }));
  return { p99: quantile(latencies, 0.99), requests: latencies.length, failures };
}

/** Starts a loud team, and resolves after its first burst. */
async function startLoud(order: LoudOrder) {
  const worker = new Worker(new URL("./loud_team.ts", import.meta.url), { type: "module" });
  const nextMessage = () => new Promise<number>((resolve) => worker.onmessage = ({ data }) => resolve(data));
  worker.postMessage(order);
  await nextMessage();
  return { rate: nextMessage(), [Symbol.dispose]: () => worker.terminate() };
}

export async function measureTeams(
  { program, only, seconds }: { readonly program: string; readonly only: RegExp; readonly seconds: number },
): Promise<void> {
  await using nodes = await startCluster({
    form: "controllers",
    configs: CONFIGS,
    node: () => ({ program: [program], http: "127.0.0.1:0" }),
  });
  const ways = Object.keys(WAYS) as LoudOrder["way"][];
  // Each way has its own team, whose quotas are unused.
  const loudTeams = TEAMS.slice(0, ways.length);
  await setUp(nodes, loudTeams);
  const calm = await Promise.all(TEAMS.map((team) => calmTeam(nodes, team)));
  await eventually(async () => void await Promise.all(calm.map((step) => step())));
  await runCalm(calm, 20);
  const pids = [...nodes.nodes.values()].map(({ pid }) => pid);
  const report = async (name: string, teams: typeof calm, loudRate: () => Promise<string>) => {
    const cpuBefore = cpuSeconds(pids);
    const { p99, requests, failures } = await runCalm(teams, seconds);
    const cpu = (cpuSeconds(pids) - cpuBefore).toFixed(1);
    const failed = `${failures.length} of ${requests}`;
    console.log(`| ${[name, failed, p99.toFixed(1), await loudRate(), cpu].join(" | ")} |`);
    for (const failure of new Set(failures)) console.error(`${name}: ${failure}`);
  };
  console.log("| loud team | failed requests of the others | their p99, ms | rate / quota | CPU time, s |");
  console.log("| --- | ---: | ---: | ---: | ---: |");
  await report("none, without quotas", calm, () => Promise.resolve("-"));
  using admin = clientOf(nodes.addresses, { login: loginOf("admin") });
  await alterQuota(admin, [{ entityType: "user", entityName: null }], new Map(Object.entries(QUOTAS)));
  await report("none", calm, () => Promise.resolve("-"));
  for (const [index, way] of ways.entries()) {
    if (!only.test(way)) continue;
    const [user, quota] = [loudTeams[index]!, WAYS[way]];
    const { address, httpUrl } = nodeOf(nodes, user);
    if (way === "REST searches") {
      // The fetch quota would otherwise hold the searches back first.
      await alterQuota(
        admin,
        [{ entityType: "user", entityName: user }],
        new Map([["consumer_byte_rate", 1e9]]),
      );
    }
    const others = calm.toSpliced(index, 1);
    const [started] = await Promise.all([
      startLoud({ way, user, address, httpUrl, seconds }),
      runCalm(others, 10),
    ]);
    using loud = started;
    await report(way, others, async () => {
      // Only the broker can measure the time that it spends on requests.
      const uses = await quotaUsesOn(admin, index % 3 + 1, []);
      const measured = uses?.find((use) => use.user === user && use.name === quota)?.rate;
      const rate = quota === "request_percentage" ? measured ?? NaN : await loud.rate;
      return quota === null ? "-" : (rate / QUOTAS[quota]).toFixed(2);
    });
  }
}
