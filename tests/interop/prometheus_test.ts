/**
 * Prometheus itself: promtool finds nothing to complain of in a page and in the alert rules, a server scrapes a node
 * in both formats, and every query of the dashboards is one that it can evaluate. Needs Debian's prometheus package.
 */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { freePort } from "../../scripts/testing/free_ports.ts";
import { monitoringFiles } from "../../scripts/monitoring/files.ts";
import { batch } from "../harness/batches.ts";
import { type BrokerProcess, startBroker, temporaryDirectory } from "../harness/broker.ts";
import { eventually } from "../harness/eventually.ts";
import { GroupMember } from "../harness/group_member.ts";
import { PROMTOOL } from "../harness/promtool.ts";
import { createTopic, produceTo, tryFetch, tryProduce } from "../harness/requests.ts";
import { debianPackage } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { WireClient } from "../harness/wire.ts";

async function run(command: string, args: readonly string[], input = ""): Promise<string> {
  const child = new Deno.Command(command, {
    args: [...args],
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  const writer = child.stdin.getWriter();
  await writer.write(new TextEncoder().encode(input));
  await writer.close();
  const { code, stdout, stderr } = await child.output();
  const said = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  return code === 0 ? said : `${command} ended with ${code}: ${said}`;
}

const PROMETHEUS = debianPackage("prometheus");

function prometheus(name: string, fn: () => Promise<void>): void {
  requires(PROMETHEUS, PROMTOOL).test({
    name: `prometheus: ${name}`,
    fn,
    sanitizeOps: false,
    sanitizeResources: false,
  });
}

/** A broker in which most that is measured has happened. */
async function busyBroker(): Promise<BrokerProcess> {
  const broker = await startBroker({ http: "127.0.0.1:0" });
  using wire = await WireClient.connect(broker.address);
  await createTopic(wire, "t", { partitions: 3 });
  await produceTo(wire, { topic: "t" }, batch(["a", "b", "c"]));
  await tryProduce(wire, { topic: "t" }, new Uint8Array(0));
  await tryFetch(wire, { topic: "t" }, 0);
  using member = await GroupMember.connect(broker.address, 'a "quoted" \\ group');
  await member.enter();
  await member.commit("t", { 0: 1 });
  return broker;
}

prometheus("promtool accepts the metrics page", async () => {
  await using broker = await busyBroker();
  const page = await (await fetch(`${broker.httpUrl}/metrics`)).text();
  assert.match(page, /sluice_group_partition_lag_records\{.*\} 2\n/);
  assert.equal(await run("promtool", ["check", "metrics"], page), "");
});

prometheus("promtool accepts the Prometheus config for the Compose nodes", async () => {
  const path = fileURLToPath(new URL("../../scripts/deploy/prometheus/prometheus.yml", import.meta.url));
  assert.match(await run("promtool", ["check", "config", path]), /is valid prometheus config file syntax/);
});

prometheus("promtool accepts the alert rules", async () => {
  const path = `${temporaryDirectory()}/alerts.yml`;
  Deno.writeTextFileSync(path, monitoringFiles().get("scripts/deploy/prometheus/alerts.yml")!);
  assert.match(await run("promtool", ["check", "rules", path]), /SUCCESS: \d+ rules found/);
});

/** Asks a Prometheus server; resolves with the values of the series that it finds. */
async function query(url: string, expr: string): Promise<string[]> {
  const response = await fetch(`${url}/api/v1/query?query=${encodeURIComponent(expr)}`);
  const { status, error, data } = await response.json();
  assert.equal(status, "success", `${expr}: ${error}`);
  return data.result.map((one: { value: [number, string] }) => one.value[1]);
}

/** A server takes its time to start, and to scrape. */
async function untilEqual(read: () => Promise<string[]>, expected: string): Promise<void> {
  await eventually(async () => assert.equal((await read()).join(), expected));
}

/** What Grafana puts in the place of its variables. */
function filledIn(expr: string): string {
  return expr.replaceAll("$__rate_interval", "1m").replaceAll("$job", ".*").replaceAll("$instance", ".*");
}

prometheus("a Prometheus server scrapes a node and evaluates every dashboard query", async () => {
  await using broker = await busyBroker();
  const directory = temporaryDirectory();
  const target = new URL(broker.httpUrl).host;
  Deno.writeTextFileSync(
    `${directory}/prometheus.yml`,
    `global: { scrape_interval: 1s, scrape_timeout: 1s }
rule_files: [alerts.yml]
scrape_configs:
  - job_name: sluice
    static_configs: [{ targets: ["${target}"] }]
`,
  );
  Deno.writeTextFileSync(
    `${directory}/alerts.yml`,
    monitoringFiles().get("scripts/deploy/prometheus/alerts.yml")!,
  );
  const port = freePort();
  const server = new Deno.Command("prometheus", {
    args: [
      `--config.file=${directory}/prometheus.yml`,
      `--storage.tsdb.path=${directory}/data`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    stdout: "null",
    stderr: "null",
  }).spawn();
  const url = `http://127.0.0.1:${port}`;
  try {
    const ask = (expr: string) => query(url, expr).catch(() => [] as string[]);
    await untilEqual(() => ask('up{job="sluice"}'), "1");
    await untilEqual(() => ask("sluice_broker_records_in_total"), "3");
    for (const [path, text] of monitoringFiles()) {
      if (!path.endsWith(".json")) continue;
      const { panels } = JSON.parse(text) as { panels: { targets?: { expr: string }[] }[] };
      for (const { expr } of panels.flatMap((panel) => panel.targets ?? [])) await query(url, filledIn(expr));
    }
    const { data } = await (await fetch(`${url}/api/v1/rules`)).json();
    const healths = data.groups.flatMap((group: { rules: { health: string }[] }) =>
      group.rules.map((rule) => rule.health)
    );
    assert(healths.length > 15 && !healths.includes("err"), healths.join());
  } finally {
    server.kill("SIGTERM");
    await server.status;
  }
});

prometheus(
  "the alert for an unstable quorum fires after six elections, but not in a rolling restart",
  async () => {
    const directory = temporaryDirectory();
    Deno.writeTextFileSync(
      `${directory}/alerts.yml`,
      monitoringFiles().get("scripts/deploy/prometheus/alerts.yml")!,
    );
    const testOf = (epochs: string, elections: string, alerts: number) => ({
      interval: "1m",
      input_series: [
        { series: "sluice_quorum_epoch", values: epochs },
        { series: "sluice_quorum_elections_total", values: elections },
      ],
      promql_expr_test: [{
        expr: 'count(ALERTS{alertname="SluiceQuorumUnstable"}) or vector(0)',
        eval_time: "6m",
        exp_samples: [{ labels: "{}", value: alerts }],
      }],
    });
    const tests = [testOf("1 2 3 4 4 4 4", "1 2 3 4 2 2 2", 0), testOf("1+1x6", "1+1x6", 1)];
    Deno.writeTextFileSync(`${directory}/test.yml`, JSON.stringify({ rule_files: ["alerts.yml"], tests }));
    assert.match(await run("promtool", ["test", "rules", `${directory}/test.yml`]), /SUCCESS/);
  },
);
