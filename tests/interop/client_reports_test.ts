/** The metrics that clients report (KIP-714) from librdkafka, and in the dashboard. Java's are in streams_groups_test.ts. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bootstrapOf, sharedBroker } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { runCommand } from "../harness/command.ts";
import { becomes, eventually } from "../harness/eventually.ts";
import { Scrape } from "../harness/metrics.ts";
import { fitsAndEscapes, passesAxe } from "../harness/page_checks.ts";
import { createTopic } from "../harness/requests.ts";
import { NEWEST_LIBRDKAFKA, OLD_LIBRDKAFKA } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { otlp, subscribed } from "../harness/telemetry.ts";
import { WireClient } from "../harness/wire.ts";

const python = Deno.env.get("SLUICE_PYTHON");
/** Has a directory for each old release of confluent-kafka. */
const oldReleases = Deno.env.get("SLUICE_OLD_LIBRDKAFKA");
const browserPath = findBrowser();
const shared = sharedBroker({ http: "127.0.0.1:0", configs: { "offsets.topic.num.partitions": 1 } });

async function subscribe(intervalMs: number, ...flags: string[]): Promise<void> {
  const words = ["telemetry", "subscribe", "all", "--interval-ms", String(intervalMs), ...flags];
  assert.equal((await runCommand([...words, "-b", bootstrapOf(shared.address)])).code, 0);
}

async function reported(): Promise<string> {
  const { samples } = await Scrape.of(shared.broker.httpUrl);
  return samples.filter(({ name }) => name.startsWith("sluice_client_reported"))
    .map(({ labels }) => `${labels["client_id"]} ${labels["group"]} ${labels["name"]}`).join("\n");
}

for (const release of [null, "2.5.0", "2.6.1", "2.8.0"]) {
  requires(NEWEST_LIBRDKAFKA, ...release === null ? [] : [OLD_LIBRDKAFKA]).test({
    name: `librdkafka ${
      release ?? "(newest)"
    } sends telemetry under any subscription, and is forgotten when it exits`,
    async fn() {
      await subscribe(300);
      using client = await WireClient.connect(shared.address);
      const topic = `reported-${release}`;
      await createTopic(client, topic);
      const script = fileURLToPath(new URL("./clients/reporting_client.py", import.meta.url));
      // The old releases are built for Debian's Python.
      const child = new Deno.Command(release === null ? python! : "/usr/bin/python3", {
        args: ["-B", script, bootstrapOf(shared.address), topic],
        env: release === null ? {} : { PYTHONPATH: `${oldReleases}/${release}` },
        stdin: "piped",
        stdout: "piped",
        stderr: "piped",
      }).spawn();
      const output = child.output();
      try {
        await eventually(async () => {
          const text = await reported();
          assert.match(text, /^writer {2}org.apache.kafka.producer.record.queue.time.avg$/m);
          assert.match(text, /^writer {2}org.apache.kafka.producer.node.request.latency.avg$/m);
          assert.match(text, /^reader readers org.apache.kafka.consumer.coordinator.assigned.partitions$/m);
          if (release !== null) return;
          assert.match(
            text,
            /^reader readers org.apache.kafka.consumer.coordinator.rebalance.latency.total$/m,
          );
        });
        // The consumer has no metric with this prefix.
        await subscribe(300, "--metrics", "producer.record.queue.time.max");
        await becomes(reported, "writer  org.apache.kafka.producer.record.queue.time.max");
      } finally {
        await child.stdin.close();
        await output;
      }
      const { code, stdout, stderr } = await output;
      const log = new TextDecoder().decode(stderr);
      assert.equal(code, 0, log);
      assert.doesNotMatch(log, /Disconnected/);
      if (release !== null) assert.equal(new TextDecoder().decode(stdout).trim(), release);
      await becomes(reported, "");
    },
  });
}

requires(BROWSER).test({
  name: "the dashboard shows a client's pushed telemetry metrics as plain text next to its connection",
  async fn() {
    await subscribe(600_000);
    using client = await WireClient.connect(shared.address);
    const name = "org.apache.kafka.producer.record";
    const attributes = { topic: "<img src=x onerror=alert(1)>\u202e" };
    await (await subscribed(client)).push(
      otlp([
        { name: `${name}.queue.time.avg`, value: 2.5 },
        { name: `${name}.error.total`, delta: 3, attributes },
      ]),
    );
    await using browser = await TestBrowser.open(browserPath!);
    const { page, complaints } = await browser.show();
    await page.goto(`${shared.broker.httpUrl}/#/brokers/connections`);
    await page.getByText("queue time 2.5 ms, errors 3").click();
    await page.getByText(/^producer.record.error.total topic=<img/).waitFor();
    await fitsAndEscapes(page);
    await passesAxe(page);
    assert.deepEqual(complaints, []);
  },
});
