/**
 * Each alert rule has a matching finding of `sluice doctor`. Outages happen on real nodes. Faults of disks, and those
 * that take minutes, are given to the checks as data.
 */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { alertRules } from "../../../scripts/monitoring/alerts.ts";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { busyTopicFindings } from "../../../src/tools/admin/health/checks.ts";
import type { Finding } from "../../../src/tools/admin/health/finding.ts";
import { storageFindings } from "../../../src/tools/admin/health/storage_checks.ts";
import type { LogDirDescription } from "../../../src/client/admin/cluster.ts";
import { nodeFindings } from "../../../src/node/http/findings/node_findings.ts";
import { type EventCounts, Trends } from "../../../src/node/http/findings/trends.ts";
import { NodeHealth } from "../../../src/node/http/health.ts";
import { bootstrapOf, startBroker, startCluster } from "../../harness/broker.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { runCommand } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { Rest } from "../../harness/rest.ts";
import { fakeContext } from "../../unit/tools/http/fake_context.ts";
import { FakeNode } from "../../unit/node/http/shown_node.ts";

/** The line of `doctor` for each alert, by the test that causes it. */
const EXPECTED = {
  brokerDown: {
    SluiceNodeDown: /^wrong broker 2: /m,
    SluiceFencedBroker: /^wrong broker 2: .*no heartbeats/m,
    SluiceOfflinePartitions: /^wrong partitions: .*without a leader/m,
    SluiceUnderMinIsr: /^wrong partitions: .*too few in-sync replicas/m,
    SluiceUnderReplicated: /^wrong partitions: .*with a missing replica/m,
  },
  controllerDown: {
    SluiceNoActiveController: /^wrong controllers: no leader/m,
    SluiceCheckFails: /^wrong health of broker 2: /m,
  },
  running: {
    SluiceRestarts: /^ok uptime of broker 1: running since/m,
    SluiceGroupLags: /^note consumer lag of broker 1: group "g" is 6\d minutes behind/m,
    SluiceMetricsLeftOut: /^note metrics of broker 1: metrics.max.partitions/m,
    SluiceMirrorStalled: /^wrong mirrors: .*stalled/m,
    SluiceBackupsStopped: /^wrong backups: they have stopped/m,
  },
  certificate: { SluiceCertificateExpires: /^note +certificate of broker 1: .*CN=Test authority" expires/m },
  storage: {
    SluiceDiskFillsUp: /^wrong disk of broker 1: .* are free at filling/m,
    SluiceLogDirectoryFailed: /^wrong disk of broker 1: failed is offline/m,
    SluiceRecordsMissing: /^wrong records of t-0: /m,
    SluiceRemoteStorageFailing: /^wrong remote storage: /m,
  },
  node: {
    SluiceBrokerDown: /^wrong machine: Broker 2 .* does not respond/m,
    SluiceDiskFull: /^wrong health: Nearly full/m,
    SluiceLogUncleanable: /^wrong compaction: t-0 cannot be compacted.*: no space/m,
    SluiceMetadataLag: /^wrong health: .*metadata records are not applied/m,
    SluiceHangingTransaction: /^note transactions: .*t-0 for 30 minutes/m,
  },
  trends: {
    SluiceIsrFlaps: /^note ISR changes: /m,
    SluiceUncleanElection: /^note unclean elections: /m,
    SluiceQuorumUnstable: /^note controller elections: /m,
    SluiceGroupRebalances: /^note rebalances: /m,
    SluiceProduceSlow: /^note produce latency: /m,
    SluiceRequestsFail: /^note failed requests: /m,
    SluiceConnectionsRefused: /^note connections: /m,
    SluiceEventLoopLate: /^note event loop: /m,
  },
};

function assertFinds(findings: readonly Finding[], expected: Readonly<Record<string, RegExp>>): void {
  const text = findings.map(({ status, check, detail }) => `${status} ${check}: ${detail}`).join("\n");
  for (const [alert, line] of Object.entries(expected)) {
    assert.match(text, line, `${alert} has no finding in\n${text}`);
  }
}

async function doctor(bootstrap: string): Promise<Finding[]> {
  return JSON.parse((await runCommand(["doctor", "-o", "json", "--timeout", "3s", "-b", bootstrap])).stdout);
}

/** A log directory of broker 1 with the fields that matter to a test. */
const directory = (fields: object) =>
  ({ brokerId: 1, replicas: [], ...fields }) as unknown as LogDirDescription;

Deno.test("every Prometheus alert rule has a corresponding expected doctor finding", () => {
  const alerts = alertRules().match(/(?<=- alert: )\w+/g)!;
  assert.deepEqual(Object.values(EXPECTED).flatMap(Object.keys).sort(), alerts.sort());
});

Deno.test("doctor reports the findings that correspond to the Prometheus alerts for a stopped broker and a stopped controller", async () => {
  await using nodes = await startCluster({
    nodes: 2,
    form: "controllers",
    voters: 1,
    node: () => ({ http: "127.0.0.1:0" }),
  });
  const rest = new Rest(nodes.node(1).httpUrl);
  await rest.done("POST", "/topics/single", { partitions: 2, replicationFactor: 1 });
  await rest.done("POST", "/topics/double", { replicationFactor: 2, configs: { "min.insync.replicas": 2 } });
  await nodes.stop(2);
  await eventually(async () => assertFinds(await doctor(nodes.bootstrap), EXPECTED.brokerDown));
  await nodes.start(2);
  await nodes.kill(1);
  await eventually(async () => assertFinds(await doctor(nodes.bootstrap), EXPECTED.controllerDown));
});

Deno.test("doctor and GET /cluster/findings report consumer lag, omitted metrics, a stalled mirror and stopped backups", async () => {
  await using source = await startBroker();
  await using broker = await startBroker({ http: "127.0.0.1:0", configs: { "metrics.max.partitions": 1 } });
  const [from, to] = [bootstrapOf(source.address), bootstrapOf(broker.address)];
  const rest = new Rest(broker.httpUrl);
  await runCommand(["produce", "orders", "-b", from], { input: "one\n" });
  assert.equal((await runCommand(["mirror", "create", "standby", "--source", from, "-b", to])).code, 0);
  await rest.done("POST", "/topics/t", { partitions: 2 });
  await rest.done("POST", "/topics/t/produce", { value: "v", timestamp: Date.now() - 3_600_000 });
  await rest.done("POST", "/consumer-groups/g/reset", { topics: [{ topic: "t" }], to: "earliest" });
  await eventually(() => rest.done("GET", "/topics/orders"));
  await source.kill();
  await runCommand([
    "config",
    "set",
    "--all-brokers",
    "backup.last.time.ms=1000",
    "backup.due.time.ms=2000",
    "-b",
    to,
  ]);
  await eventually(async () => {
    assert.match(await (await rest.request("GET", "/health")).text(), /"mirrors","status":"down"/);
    await rest.done("GET", "/health/ready");
    assertFinds(await doctor(to), EXPECTED.running);
    assertFinds((await rest.done("GET", "/cluster/findings")).findings, EXPECTED.running);
  });
});

Deno.test("doctor reports disk problems, lost records and remote storage problems, matching the Prometheus alert rules", () => {
  const storage = { damage: [{ startOffset: 1, endOffset: 5, isLost: true }] };
  const replica = {
    topic: "t",
    partition: 0,
    brokerId: 1,
    storage,
    remote: { failure: "refused", copyLagBytes: 0 },
  };
  const dirs = [
    directory({ path: "filling", totalBytes: 100, usableBytes: 9, replicas: [replica] }),
    directory({ path: "failed", isOffline: true }),
  ];
  assertFinds(storageFindings(dirs, { brokers: [] } as never), EXPECTED.storage);
});

const NO_EVENTS: EventCounts = {
  isrShrinks: 0,
  elections: 0,
  uncleanElections: 0,
  rebalances: 0,
  serverErrors: 0,
  refusedConnections: 0,
  produces: 0,
  slowProduces: 0,
  loopSamples: 0,
  lateLoopSamples: 0,
};

Deno.test("a node's health findings report a full disk, an unresponsive broker on the same machine and a long-open transaction", async () => {
  const node = Object.assign(new FakeNode(), { highWatermark: 20 });
  node.disks = [{ ...node.disks[0]!, isFull: true }];
  let nowMs = 0;
  const health = new NodeHealth(node.shown(), { monotonicMs: () => nowMs, wallMs: () => 0 });
  health.checks();
  nowMs = 11_000;
  const findings = await nodeFindings({
    context: { ...fakeContext({}).context, health },
    broker: {
      partitions: () => [{ topic: "t", index: 0, isLeader: true }],
      metrics: {
        oldestTransactionSeconds: () => 1_800,
        fetchStalls: () => [],
        uncleanableLogs: () => [{ log: { name: "t-0" }, reason: "no space" }],
      },
    } as never,
    trends: new Trends(() => NO_EVENTS, 0),
    others: [{ core: 2, nodeId: 2, state: "hung", http: null }],
  });
  assertFinds(findings, EXPECTED.node);
});

Deno.test("a node reports findings for ten minutes when event counts exceed the alert thresholds, and none at the thresholds", () => {
  let counts = NO_EVENTS;
  const trends = new Trends(() => counts, 0);
  counts = {
    ...NO_EVENTS,
    isrShrinks: 60,
    elections: 5,
    rebalances: 120,
    serverErrors: 60,
    produces: 10_000,
    slowProduces: 100,
    loopSamples: 2_400,
    lateLoopSamples: 24,
  };
  assert.deepEqual(trends.findings(), []);
  counts = {
    ...counts,
    ...Object.fromEntries(Object.entries(counts).map(([event, count]) => [event, count + 1])),
  };
  for (let second = 0; second < 600; second++) trends.sample(second * 1_000);
  assertFinds(trends.findings(), EXPECTED.trends);
  trends.sample(600_000);
  assert.deepEqual(trends.findings(), []);
});

Deno.test("doctor flags a high-throughput topic only if the topic has a single partition and the cluster has several brokers", () => {
  const checksOf = ({ brokers = 2, partitions = 1, bytesPerSecond = 50e6 }) => {
    const replicas = [{ topic: "t", partition: 0, brokerId: 1, storage: { bytesPerSecond } }];
    const dirs = [directory({ replicas }), directory({ brokerId: 2 })].slice(0, brokers);
    const topic = { name: "t", partitions: Array(partitions).fill({ leaderId: 1 }) };
    return busyTopicFindings(dirs, [topic as never]).map(({ check }) => check);
  };
  assert.deepEqual(checksOf({}), ["load of t"]);
  assert.deepEqual([{ brokers: 1 }, { partitions: 2 }, { bytesPerSecond: 1e5 }].flatMap(checksOf), []);
});

Deno.test("doctor and the metrics report a CA that expires before the node's certificate", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node", { days: 300 });
  const http = `127.0.0.1:${freePort()}`;
  await using node = await startNode({
    "listeners": "PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
    "http.listen": http,
    "ssl.keystore.key": key,
    "ssl.keystore.certificate.chain": certificate,
    "ssl.truststore.certificates": authority.identity.certificate,
  });
  assert.match(
    (await runCommand(["doctor", "-b", bootstrapOf(node.address)])).stdout,
    EXPECTED.certificate.SluiceCertificateExpires,
  );
  const seconds = Date.parse(new X509Certificate(authority.identity.certificate).validTo) / 1000;
  assert.match(
    await (await fetch(`http://${http}/metrics`)).text(),
    new RegExp(`expiry_timestamp_seconds.listener="SSL". ${seconds}$`, "m"),
  );
});
