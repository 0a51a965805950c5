/** Among 2,000 topics and 1,000 groups, every view finds a problem in the last topic and one in the last group. */

import assert from "node:assert/strict";
import { mustSucceed } from "../../src/client/errors.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { bootstrapOf, startBroker } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { clientOf } from "../harness/client.ts";
import { commands } from "../harness/command.ts";
import { createCompany } from "../harness/company.ts";
import { eventually } from "../harness/eventually.ts";
import { Scrape } from "../harness/metrics.ts";
import { requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";

const OFFLINE = "zones";
const PATIENCE_MS = 180_000;

requires(BROWSER).test({
  name:
    "the CLI, REST, metrics, doctor and the dashboard report the last topic and the last group of a large cluster",
  async fn(t) {
    const configs = { "rebalance.mode": "off", "offsets.topic.replication.factor": 1, "log.dir.slow.ms": 0 };
    await using broker = await startBroker({ http: "127.0.0.1:0", configs });
    using cluster = clientOf([broker.address]);
    const bootstrap = bootstrapOf(broker.address);
    const rest = new Rest(broker.httpUrl);
    const { topics, groups } = await createCompany(cluster, { size: 10 });
    const [topic, group] = [topics.at(-1)!, groups.at(-1)!];
    const records = Array(7).fill({ value: "v", partition: 4, timestamp: Date.now() - 3_600_000 });
    await rest.done("POST", `/topics/${topic}/produce`, { records });
    await using second = await startBroker({
      configs,
      args: ["--join", bootstrap, "--node-id", "2", "--roles", "broker"],
      readyTimeoutMs: PATIENCE_MS,
    });
    const assignments = [{ partitionIndex: 0, brokerIds: [2] }];
    const created = await cluster.sendToController(createTopics, {
      topics: [{ name: OFFLINE, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }],
      timeoutMs: 30_000,
    });
    mustSucceed("cannot create the last topic", created.topics[0]!);
    await second.stop();
    const sluice = async (line: string) => (await commands(bootstrap).run(line)).stdout;
    const step = (name: string, check: () => Promise<void>) =>
      t.step(name, () => eventually(check, PATIENCE_MS));

    await step("REST", async () => {
      assert.equal((await rest.done("GET", `/topics/${OFFLINE}`)).partitions[0].leader, -1);
      assert.equal((await rest.done("GET", `/consumer-groups/${group}`)).lag, 7);
    });
    await step("the CLI", async () => {
      assert.equal(
        JSON.parse(await sluice(`topic describe ${OFFLINE} -o json`))[0].partitions[0].leaderId,
        -1,
      );
      const { groupId, lag } = JSON.parse(await sluice("group list -o json")).at(-1);
      assert.deepEqual([groupId, lag], [group, 7]);
    });
    await step("metrics", async () => {
      const scrape = await Scrape.of(broker.httpUrl);
      assert.equal(scrape.value("sluice_controller_offline_partitions"), 1);
      assert.equal(scrape.value("sluice_topic_records_in_total", { topic }), 7);
      assert.equal(scrape.value("sluice_group_partition_lag_records", { group }), 7);
      assert(scrape.value("sluice_group_max_lag_seconds", { group })! >= 3_600);
    });
    await step("doctor", async () => {
      const findings = await sluice("doctor");
      assert.match(findings, new RegExp(`leader of ${OFFLINE}-0`));
      assert.match(findings, new RegExp(`group "${group}" is \\d+ minutes behind`));
    });
    await t.step("the dashboard", async () => {
      await using browser = await TestBrowser.open(findBrowser()!);
      const page = (await browser.showTabs(1))[0]!;
      page.setDefaultTimeout(PATIENCE_MS);
      const showsRow = (table: string, hasText: string | RegExp) =>
        page.getByRole("region", { name: table, exact: true }).locator("tr", { hasText }).first().waitFor();
      await page.goto(broker.httpUrl);
      await page.getByText("1 partition has no leader").first().waitFor();
      await showsRow("Groups by lag", `${group}7`);
      await page.goto(`${broker.httpUrl}/#/topics`);
      await page.getByText("Rows 1 to 100 of 2,001").waitFor();
      await page.getByRole("button", { name: "Last", exact: true }).click();
      await showsRow("Topics", new RegExp(`${OFFLINE}.*1 partition offline`));
      await page.goto(`${broker.httpUrl}/#/groups/${group}`);
      await showsRow("Offsets", `${topic}47`);
    });
    await broker.kill();
  },
});
