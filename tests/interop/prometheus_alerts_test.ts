/**
 * Each shipped alert rule fires for its event, and for nothing else. The series come from the pages of real nodes, and
 * get the labels of each deployment. An event replaces the values of the series that it changes.
 */

import assert from "node:assert/strict";
import { parse, parseAllDocuments } from "yaml";
import { alertRules } from "../../scripts/monitoring/alerts.ts";
import { batch } from "../harness/batches.ts";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../harness/broker.ts";
import { TestAuthority } from "../harness/certificates.ts";
import { runCommand } from "../harness/command.ts";
import { eventually } from "../harness/eventually.ts";
import { parseMetrics, type Sample } from "../harness/metrics.ts";
import { openTransaction } from "../harness/open_transaction.ts";
import { type AlertCase, assertAlerts, type Labels, PROMTOOL, type Series } from "../harness/promtool.ts";
import { createTopic, produceTo, tryProduce } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";
import { WireClient } from "../harness/wire.ts";

const deployFile = (name: string) =>
  Deno.readTextFileSync(new URL(`../../scripts/deploy/${name}`, import.meta.url));
const manifestApp: string = parseAllDocuments(deployFile("kubernetes.yaml")).map((one) => one.toJS())
  .find(({ kind }) => kind === "StatefulSet").spec.template.metadata.labels.app;

/** The job in which Prometheus's Helm chart collects the pods of all programs that have `prometheus.io` annotations. */
const POD_JOB = "kubernetes-pods";

/** The target labels of a node in each deployment. The chart's release is named "kafka". */
const DEPLOYMENTS: Readonly<Record<string, (node: number) => Labels>> = {
  compose: (node) => ({
    job: parse(deployFile("prometheus/prometheus.yml")).scrape_configs[0].job_name,
    instance: `sluice-${node}:8080`,
  }),
  manifest: (node) => podOf(node, { job: POD_JOB, app: manifestApp }),
  chart: (node) => podOf(node, { job: POD_JOB, app: "kafka" }),
  podMonitor: (node) => podOf(node, { job: "streaming/kafka", container: "sluice", endpoint: "http" }),
};

function podOf(node: number, labels: Labels): Labels {
  return {
    ...labels,
    namespace: "streaming",
    pod: `${labels["app"] ?? "kafka"}-${node}`,
    instance: `10.0.0.${node}:8080`,
  };
}

const MINUTES = 90;
const steady = (value: number) => `${value}x${MINUTES}`;
/** The values of a series whose event begins in the fifth minute. */
const from = (before: number, after: string) => `${before}x4 ${after}x${MINUTES}`;

/** Programs that are down or keep restarting, in the nodes' job and in a job with "sluice" in its name. */
const OTHER_PROGRAMS: readonly Series[] = [POD_JOB, "sluice/postgres"].flatMap((job) => {
  const target = (pod: string) => ({ job, namespace: "streaming", pod, instance: `${pod}:9187` });
  return [
    { name: "up", labels: target("down"), values: from(1, "0") },
    { name: "up", labels: target("restarting"), values: steady(1) },
    { name: "process_start_time_seconds", labels: target("restarting"), values: `0+60x${MINUTES}` },
  ];
});

/** Returns new values for the series of a sample, or undefined if the event does not change it. */
type Event = (sample: Sample) => string | undefined;

const change = (metric: string, after: string, before = 0): Event => ({ name }) =>
  name === metric ? from(before, after) : undefined;
/** All new observations of a histogram exceed its finite buckets. */
const slow = (metric: string): Event => ({ name, labels, value }) =>
  name === `${metric}_bucket` && labels["le"] === "+Inf" ? from(value, `${value}+60`) : undefined;

/** The event of each rule, and the minute in which the alert fires. */
const EVENTS: Readonly<Record<string, readonly [event: Event, atMinute: number]>> = {
  SluiceNodeDown: [({ name, value }) => name === "up" ? from(1, "0") : `${value}x4 stale`, MINUTES],
  SluiceBrokerDown: [change("sluice_machine_broker_up", "0", 1), 7],
  SluiceCertificateExpires: [change("sluice_certificate_expiry_timestamp_seconds", "86400", 86_400), 7],
  SluiceNoActiveController: [change("sluice_controller_active", "0", 1), 7],
  SluiceOfflinePartitions: [change("sluice_controller_offline_partitions", "1"), 7],
  SluiceFencedBroker: [change("sluice_controller_fenced_brokers", "1"), 11],
  SluiceCheckFails: [change("sluice_node_check_up", "0", 1), 11],
  SluiceRestarts: [change("process_start_time_seconds", "300+60"), 10],
  SluiceUnderMinIsr: [change("sluice_broker_under_min_isr_partitions", "1"), 7],
  SluiceUnderReplicated: [change("sluice_broker_under_replicated_partitions", "1"), 11],
  SluiceHangingTransaction: [change("sluice_partition_oldest_transaction_seconds", "1200+60"), 12],
  SluiceIsrFlaps: [change("sluice_broker_isr_shrinks_total", "0+60"), 20],
  SluiceUncleanElection: [change("sluice_controller_unclean_elections_total", "1"), 6],
  SluiceQuorumUnstable: [change("sluice_quorum_epoch", "2+1", 1), 12],
  SluiceMetadataLag: [change("sluice_quorum_apply_lag_seconds", "30"), 7],
  SluiceDiskFull: [change("sluice_log_directory_full", "1"), 6],
  SluiceRemoteStorageFailing: [change("sluice_partition_remote_failing", "1"), 11],
  SluiceLogUncleanable: [change("sluice_cleaner_uncleanable_partitions", "1"), 21],
  SluiceDiskFillsUp: [({ name }) => name === "sluice_disk_free_bytes" ? `200-1x${MINUTES}` : undefined, 70],
  SluiceLogDirectoryFailed: [change("sluice_log_directory_offline", "1"), 6],
  SluiceRecordsMissing: [change("sluice_broker_damaged_replicas", "1"), 11],
  SluiceGroupLags: [change("sluice_group_max_lag_seconds", "600"), 16],
  SluiceGroupRebalances: [change("sluice_group_rebalances_total", "0+60"), 20],
  SluiceProduceSlow: [slow("sluice_request_duration_seconds"), 20],
  SluiceRequestsFail: [change("sluice_request_errors_total", "0+60"), 15],
  SluiceConnectionsRefused: [change("sluice_connections_refused_total", "0+1"), 15],
  SluiceMirrorStalled: [change("sluice_mirror_stalled_partitions", "1"), 11],
  SluiceBackupsStopped: [change("sluice_backup_overdue", "1"), 11],
  SluiceEventLoopLate: [slow("sluice_event_loop_delay_seconds"), 20],
  SluiceMetricsLeftOut: [change("sluice_metrics_left_out", "1"), 70],
};

const RULE_METRICS = new Set(alertRules().match(/(?<=expr: .*)\b(sluice|process)_\w+/g));

/** Scrapes a node, and keeps what the rules can read. */
async function scrape(httpUrl: string): Promise<Sample[]> {
  const samples = parseMetrics(await (await fetch(`${httpUrl}/metrics`)).text());
  const isRead = ({ name, labels }: Sample) =>
    RULE_METRICS.has(name) && (labels["api"] ?? "Produce") === "Produce";
  return [{ name: "up", labels: {}, value: 1 }, ...samples.filter(isRead)];
}

/** The pages of three healthy machines that export every metric of the rules between them. One has two brokers. */
async function healthyPages(): Promise<Sample[][]> {
  const { key, certificate } = await (await TestAuthority.make()).issue("node");
  const keyPath = `${temporaryDirectory()}/node.pem`;
  Deno.writeTextFileSync(keyPath, key + certificate);
  await using machine = await startBroker({ http: "127.0.0.1:0", args: ["--cores", "2"] });
  await using secured = await startBroker({
    http: "127.0.0.1:0",
    configs: {
      "listener.security.protocol.map": "PLAINTEXT:SSL,CONTROLLER:PLAINTEXT",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": keyPath,
    },
  });
  await using broker = await startBroker({
    http: "127.0.0.1:0",
    configs: { "remote.storage.url": `file://${temporaryDirectory()}` },
  });
  const [source, target] = [bootstrapOf(machine.address), bootstrapOf(broker.address)];
  await runCommand(["produce", "mirrored", "-b", source], { input: "one\n" });
  assert.equal((await runCommand(["mirror", "create", "m", "--source", source, "-b", target])).code, 0);
  using wire = await WireClient.connect(broker.address);
  await createTopic(wire, "t", { configs: { "remote.storage.enable": "true" } });
  await produceTo(wire, { topic: "t" }, batch([{ value: "v", timestamp: Date.now() }]));
  const corrupt = batch(["v"]);
  corrupt[corrupt.length - 2]! ^= 1;
  await tryProduce(wire, { topic: "t" }, corrupt);
  await openTransaction(wire, "t", { transactionalId: "open" });
  await new Rest(broker.httpUrl).done("POST", "/consumer-groups/g/reset", {
    topics: [{ topic: "t" }],
    to: "earliest",
  });
  let pages: Sample[][] = [];
  await eventually(async () => {
    pages = await Promise.all([machine, secured, broker].map(({ httpUrl }) => scrape(httpUrl)));
    const samples = pages.flat();
    assert.deepEqual([...RULE_METRICS].filter((metric) => !samples.some(({ name }) => name === metric)), []);
    assert.deepEqual(samples.filter(({ name, value }) => name === "sluice_node_check_up" && value === 0), []);
  });
  return pages;
}

function seriesOf(page: readonly Sample[], target: Labels, event: Event = () => undefined): Series[] {
  return page.map((sample) => ({
    name: sample.name,
    labels: { ...sample.labels, ...target },
    values: event(sample) ?? steady(sample.value),
  }));
}

function alertTest(name: string, fn: () => Promise<void>): void {
  requires(PROMTOOL).test({ name: `alerts: ${name}`, fn, sanitizeOps: false, sanitizeResources: false });
}

Deno.test("alerts: every rule has an event", () => {
  assert.deepEqual(Object.keys(EVENTS), alertRules().match(/(?<=- alert: )\w+/g));
});

alertTest("each rule fires for its event in every deployment, and for no other program", async () => {
  const pages = await healthyPages();
  const caseOf = (name: string, targetOf: (node: number) => Labels, alert?: string): AlertCase => {
    const [event, atMinute] = alert === undefined ? [undefined, MINUTES] : EVENTS[alert]!;
    // The event happens on the last node that has its series. The others, which are other clusters, stay healthy.
    const hit = pages.findLastIndex((page) => page.some((sample) => event?.(sample) !== undefined));
    const series = pages.flatMap((page, node) =>
      seriesOf(page, targetOf(node), node === hit ? event : undefined)
    );
    return {
      name: `${name}: ${alert ?? "healthy"}`,
      series: [...series, ...OTHER_PROGRAMS],
      atMinute,
      firing: alert === undefined ? [] : [[alert, targetOf(0)["job"]!]],
    };
  };
  const pod = DEPLOYMENTS["chart"]!(0);
  const replacedPod: AlertCase = {
    name: "a pod that is replaced and never starts",
    series: [
      ...seriesOf(pages[2]!, pod, ({ value }) => `${value}x4 stale`),
      { name: "up", labels: { ...pod, instance: "10.0.9.9:8080" }, values: `_x5 0x${MINUTES}` },
    ],
    atMinute: MINUTES,
    firing: [["SluiceNodeDown", POD_JOB]],
  };
  await assertAlerts([
    ...Object.entries(DEPLOYMENTS).flatMap(([name, targetOf]) =>
      [undefined, ...Object.keys(EVENTS)].map((alert) => caseOf(name, targetOf, alert))
    ),
    replacedPod,
  ]);
});

alertTest(
  "an unclean election fires also if the controller has only just started, but an old one does not",
  async () => {
    await using nodes = await startCluster({
      nodes: 3,
      form: "controllers",
      node: () => ({ http: "127.0.0.1:0" }),
    });
    const counted = async () => {
      const pages = await Promise.all(nodes.ids.map((id) => scrape(nodes.node(id).httpUrl)));
      return pages.map((page) =>
        page.find(({ name }) => name === "sluice_controller_unclean_elections_total")?.value
      );
    };
    assert.deepEqual(await counted(), [0, 0, 0], "every controller exports the counter from its start");
    const target = DEPLOYMENTS["podMonitor"]!(0);
    const caseOf = (name: string, startSeconds: number, firing: AlertCase["firing"]): AlertCase => ({
      name,
      series: [
        { name: "sluice_controller_unclean_elections_total", labels: target, values: "_x30 1x9" },
        { name: "process_start_time_seconds", labels: target, values: `_x30 ${startSeconds}x9` },
      ],
      atMinute: 32,
      firing,
    });
    await assertAlerts([
      caseOf("the election precedes the first scrape", 29 * 60, [["SluiceUncleanElection", target["job"]!]]),
      caseOf("Prometheus begins to scrape a node that has run for long", 0, []),
    ]);
  },
);
