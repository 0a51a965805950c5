/** The pages of the dashboard on a node, a search through a million records, and the moves of a cluster. */

import assert from "node:assert/strict";
import { bootstrapOf, startBroker, startCluster, temporaryDirectory } from "../../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../../harness/browser.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { startDashboard } from "../../harness/dashboard_process.ts";
import { becomes } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";
import { createTopic } from "../../harness/requests.ts";
import { requires } from "../../harness/requires.ts";
import {
  newQueue,
  progressOf,
  REJECT,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../../harness/share_member.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { WireClient } from "../../harness/wire.ts";
import { checkPages } from "./pages.ts";
import { NODE_CONFIGS } from "./scene.ts";
import { press, shows, submit } from "./steps.ts";

const browserPath = findBrowser();

let browser: TestBrowser;
if (browserPath !== null) {
  Deno.test.beforeAll(async () => void (browser = await TestBrowser.open(browserPath)));
  Deno.test.afterEach(() => browser.closePages());
  Deno.test.afterAll(() => browser[Symbol.asyncDispose]());
}

requires(BROWSER).test(
  "the dashboard's pages display and modify the data of a single Sluice node correctly in a browser",
  async (t) => {
    await using broker = await startBroker({ http: "127.0.0.1:0", configs: NODE_CONFIGS });
    await checkPages(t, browser, {
      url: broker.httpUrl,
      broker: broker.address,
      isKafka: false,
      colours: "dark",
    });
  },
);

requires(BROWSER).test("a dashboard search finds one record among a million", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0", configs: { "num.partitions": 3 } });
  const input = Array.from(
    { length: 1_000_000 },
    (_, n) => `{"n":${n},"state":"${n === 7 ? "needle" : "paid"}"}\n`,
  ).join("");
  assert.equal(
    (await runSluice(["produce", "million", "-b", bootstrapOf(broker.address)], { input })).code,
    0,
  );
  const { page, complaints } = await browser.show();
  await page.goto(`${broker.httpUrl}/#/topics/million/records`);
  await page.getByLabel("Value contains").fill("Needle");
  await page.getByRole("button", { name: "Search", exact: true }).click();
  await page.getByText("1 match; read all 1,000,000 records").waitFor();
  assert.deepEqual(
    [await page.locator("td.value").allInnerTexts(), complaints],
    [['{"n":7,"state":"needle"}'], []],
  );

  await page.getByLabel("Value contains").fill("paid");
  await page.getByLabel("Start at").selectOption("earliest");
  for (const name of ["Search", ...Array(11).fill("Continue the search")]) {
    await page.getByRole("button", { name, exact: true }).click();
  }
  await page.getByText("Matches 101 to 600 are shown").waitFor();
  const values = () => page.locator("td.value").allTextContents();
  const later = await values();
  await page.getByText("Previous matches").click();
  await page.getByText("Matches 1 to 500 are shown").waitFor();
  assert.deepEqual([later.length, (await values()).slice(100)], [500, later.slice(0, 400)]);
});

requires(BROWSER).test(
  "the dashboard previews Drain and Rebalance before moving replicas, and can send records to another cluster",
  async () => {
    await using cluster = await startCluster({
      nodes: 2,
      configs: { "auto.leader.rebalance.enable": false, "transaction.state.log.num.partitions": 1 },
    });
    await using other = await startBroker();
    const env = { XDG_CONFIG_HOME: temporaryDirectory() };
    await runSluice(["context", "set", "other", "-b", bootstrapOf(other.address)], { env });
    await runSluice(["context", "set", "main", "-b", cluster.bootstrap], { env });
    await using dashboard = await startDashboard([], env);
    const rest = new Rest(dashboard.url);
    for (const path of ["/topics/moved", "/clusters/other/topics/copy"]) {
      await rest.done("POST", path, {
        partitions: 4,
        replicationFactor: 1,
      });
    }
    await rest.done("POST", "/topics/moved/produce", { value: "travels" });
    const replicasOn2 = async () =>
      (await rest.done("GET", "/topics/moved")).partitions.filter((one: { replicas: number[] }) =>
        one.replicas.includes(2)
      ).length;
    const { page, complaints } = await browser.show();
    const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
    for (
      const [hash, action, before, after] of [
        ["#/brokers/2", "Drain", 2, 0],
        ["#/brokers", "Rebalance", 0, 2],
      ] as const
    ) {
      await page.goto(`${dashboard.url}/${hash}`);
      await click(action);
      await page.getByText(/2 reassignments will be started/).waitFor();
      assert.equal(await replicasOn2(), before);
      await click("Start");
      await shows(page, ".notice", "The reassignments have started");
      await becomes(replicasOn2, after);
      await becomes(async () => (await rest.done("GET", "/cluster/status")).totals.reassigning, 0);
      await rest.done("PATCH", "/brokers/2/configs", { configs: { "cordoned.log.dirs": null } });
      await becomes(async () => (await rest.done("GET", "/cluster/status")).brokers[1].state, "alive");
    }
    const aborted = await runCommand(
      ["produce", "moved", "--format", "csv", "--json-column", "n", "--transaction", "-b", cluster.bootstrap],
      { input: "id,n\n1,2\n2,a\n" },
    );
    assert.match(aborted.stderr, /the transaction was aborted/);
    await page.goto(`${dashboard.url}/#/topics/moved/records?isolation=read_uncommitted`);
    await page.getByText("2 matches").waitFor();
    await click("Send all matches again");
    await page.getByLabel("To cluster").selectOption({ label: "other" });
    await page.getByLabel("To topic").selectOption("copy");
    await click("Send");
    await page.getByText("Sent 1 record.").waitFor();
    await click("Close");
    await page.getByRole("link", { name: "other", exact: true }).click();
    await page.getByRole("link", { name: "copy", exact: true }).click();
    await page.getByRole("link", { name: "Records", exact: true }).click();
    await page.getByText("travels").waitFor();
    assert.deepEqual(complaints, []);
  },
);

requires(BROWSER).test(
  "the dashboard shows the number of matching records before resending them, and resent records keep their partition numbers",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    const rest = new Rest(broker.httpUrl);
    await rest.done("POST", "/topics/keyed", { partitions: 3 });
    await rest.done("POST", "/topics/second", {});
    // No hash sends one key to three partitions.
    const records = [0, 1, 2].map((partition) => ({ key: "k", value: `line\r\n${partition}`, partition }));
    await rest.done("POST", "/topics/keyed/produce", { records });
    const { page, complaints } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/topics/keyed/records`);
    await shows(page, ".panel", "3 matches");
    await press(page, "Send all matches again");
    await shows(page, "dialog", "3 records to send");
    await submit(page, "Send", { "To topic": "keyed" });
    await shows(page, "dialog", "Sent 3 records");
    // Each target has its own result.
    await page.getByLabel("To topic").selectOption("second");
    await shows(page, "dialog", "3 records to send");
    assert.doesNotMatch(await page.getByRole("dialog").innerText(), /Sent 3/);
    await submit(page, "Send");
    await shows(page, "dialog", "Sent 3 records");
    assert.equal((await rest.done("GET", "/topics/second/records")).records.length, 3);
    await page.getByLabel("To topic").selectOption("keyed");
    await shows(page, "dialog", "Sent 3 records");
    await page.keyboard.press("Escape");
    await page.locator("tr.record").filter({ hasText: /line.*2/s }).first().getByRole("button").press(
      "Enter",
    );
    await press(page, "Send again");
    await submit(page, "Send", { Value: "line\nedited" });
    await shows(page, "dialog", "Sent to keyed");
    await page.getByLabel("Send as a tombstone").check();
    await submit(page, "Send");
    const stored = async () =>
      (await rest.done("GET", "/topics/keyed/records?partition=0,2")).records
        .map(({ partition, value }: Record<string, unknown>) => `${partition} ${value}`).join("|");
    await becomes(stored, "0 line\r\n0|0 line\r\n0|2 line\r\n2|2 line\r\n2|2 line\r\nedited|2 null");
    assert.deepEqual(complaints, []);
  },
);

requires(BROWSER).test(
  "the dashboard refuses to copy a record to a cluster in which the record's schema has a different id",
  async () => {
    await using main = await startBroker({ http: "127.0.0.1:0" });
    await using other = await startBroker({ http: "127.0.0.1:0" });
    const env = { XDG_CONFIG_HOME: temporaryDirectory() };
    await runSluice(["context", "set", "other", "-b", bootstrapOf(other.address)], { env });
    await runSluice(["context", "set", "main", "-b", bootstrapOf(main.address)], { env });
    const json = '{"b":1,"7":2,"b":3}';
    const rest = new Rest(main.httpUrl);
    const text = `{"value":${json},"valueSchema":{"type":"JSON","schema":"{}"}}`;
    await rest.ask("POST", "/topics/t/produce", { text });
    await new Rest(other.httpUrl).done("POST", "/topics/t/produce", {
      value: 1,
      valueSchema: { schema: '"int"' },
    });
    await using dashboard = await startDashboard([], env);
    const { page } = await browser.show();
    const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
    await page.goto(`${dashboard.url}/#/topics/t/records`);
    await page.getByText("1 match").waitFor();
    await click("Send all matches again");
    await page.getByLabel("To cluster").selectOption({ label: "other" });
    await page.getByLabel("To topic").selectOption("t");
    await click("Send");
    await page.getByText(/schema id 1 names another schema in this cluster/).waitFor();
    const target = await new Rest(other.httpUrl).done("GET", "/topics/t/partitions/0/consume?offset=0");
    assert.equal(target.records.length, 1, "the copy is not stored");
    await click("Close");

    await page.locator("tr.record td.key").click();
    await click("Send again");
    const editor = page.getByRole("dialog").getByRole("textbox", { name: "Value", exact: true });
    assert.equal(await editor.inputValue(), json);
    const edited = json.replace("1", "5");
    await editor.fill(edited);
    await click("Send");
    await page.getByText("Sent to t.").waitFor();
    const { records } = await rest.done("GET", "/topics/t/partitions/0/consume?offset=1");
    assert.equal(records[0].value.slice(5), edited);
  },
);

requires(BROWSER).test(
  "a header edited in the dashboard keeps its line endings, and a binary header is labelled as base64",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    const rest = new Rest(broker.httpUrl);
    const binary = { key: "id", value: "<binary: see valueBase64>", valueBase64: "/wAB" };
    const headers = (end: string) => [{ key: `a\nb${end}`, value: `Error\r\n at f\n at g${end}` }, binary];
    await rest.done("POST", "/topics/failed/produce", { value: "job", headers: headers("") });
    const { page, complaints } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/topics/failed/records`);
    await page.locator("tr.record").getByRole("button").press("Enter");
    await press(page, "Send again");
    for (const label of ["Name of header 1", "Value of header 1"]) {
      await page.getByLabel(label).press("Control+End");
      await page.keyboard.type("12");
    }
    await submit(page, "Send");
    await shows(page, "dialog", "Sent to failed");
    const { records } = await rest.done("GET", "/topics/failed/records");
    assert.deepEqual(records[1].headers, headers("12"));
    await shows(page, "dialog fieldset", "Base64");
    assert.deepEqual(complaints, []);
  },
);

requires(BROWSER).test(
  "the share group page resends dead-letter records for processing, and the resent records count towards the group's lag",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0", configs: SHARE_CONFIGS });
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "dlq.jobs", { configs: { "errors.deadletterqueue.group.enable": "true" } });
    const queue = await newQueue(client, { "errors.deadletterqueue.topic.name": "dlq.jobs" });
    await send(client, queue, 3);
    const member = new ShareMember(client, queue);
    await member.take();
    await member.acknowledge([[0, 2, REJECT]]);
    await becomes(async () => (await progressOf(client, queue))[1], 0);
    const { page, complaints } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/groups/${queue.groupId}`);
    await page.getByRole("button", { name: "Redrive dead-letter records" }).click();
    await page.getByText("offsets 0 to 2, 3 dead-letter records sent back").waitFor();
    await page.getByRole("button", { name: "Redrive", exact: true }).click();
    // The marker of the transaction has an offset too.
    await page.locator(".figures dd").first().filter({ hasText: /^up to 4/ }).waitFor();
    await page.reload();
    await page.getByRole("button", { name: /^Cancel job: .*@3$/ }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Cancel job" }).click();
    await page.getByRole("button", { name: /^Cancel job: .*@3$/ }).waitFor({ state: "detached" });
    assert.deepEqual(complaints, []);
  },
);

requires(BROWSER).test(
  "a retried bulk send in the dashboard reports a recreated target topic and a source record deleted meanwhile",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    const sluice = commands(broker).output;
    await sluice("produce from", `${"x".repeat(3_000)}\n1\n2\n`);
    await sluice("topic create to -c max.message.bytes=2000");
    const { page } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/topics/from/records`);
    await press(page, "Send all matches again");
    await submit(page, "Send", { "To topic": "to" });
    await shows(page, "dialog", "Sent 2 records; 1 refused");
    await sluice("topic delete to");
    await sluice("topic create to -c max.message.bytes=2000");
    await submit(page, "Send");
    await shows(page, "dialog", /3 records to send.*created again/);
    await submit(page, "Send");
    await shows(page, "dialog", "Sent 2 records; 1 refused");
    await sluice("topic trim from --before 1");
    await submit(page, "Send");
    await shows(page, "dialog", "Sent 2 records; 1 deleted before they could be sent.");
    assert.equal(await sluice("consume to --exit"), "1\n2\n");
  },
);

requires(BROWSER).test(
  "the dashboard's CSV export reports undecodable records, and an invalid column disables the Export button",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    const rest = new Rest(broker.httpUrl);
    await rest.done("POST", "/topics/coded/produce", {
      value: 7,
      valueSchema: { type: "AVRO", schema: '"long"' },
    });
    await rest.done("POST", "/topics/coded/produce", { valueBase64: "AAAAAGMO" });
    const { page } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/topics/coded/records?columns=value.id`);
    await press(page, "Export all matches");
    await submit(page, "Export", { Format: "csv" });
    await shows(page, "dialog", /1 record could not be decoded.*offset 1 .*99/);
    await page.keyboard.press("Escape");
    await page.getByLabel("Columns").fill("offset");
    await shows(page, "[role=alert]", "The column offset");
    await press(page, "Export all matches");
    await page.getByLabel("Format").selectOption("csv");
    await shows(page, "dialog", "The column offset");
    assert(await page.getByRole("button", { name: "Export", exact: true }).isDisabled());
  },
);

requires(BROWSER).test(
  "the dashboard collapses a stream application's internal topics, and sends a record with the topic's detected partitioner",
  async () => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    const rest = new Rest(broker.httpUrl);
    await rest.done("POST", "/topics/users", { partitions: 3, configs: { "cleanup.policy": "compact" } });
    for (const name of ["shop-sluice-application", "shop-counts-changelog"]) {
      await rest.done("POST", `/topics/${name}`, { configs: { "retention.ms": "2592000000" } });
    }
    const records = Array.from({ length: 60 }, (_, id) => ({ key: `user-${id}`, value: "old" }));
    await rest.done("POST", "/topics/users/produce?partitioner=librdkafka", { records });
    const { page, complaints } = await browser.show({ width: 1200, height: 800, colours: "light" });
    await page.goto(`${broker.httpUrl}/#/topics`);
    await shows(page, "tr", /users.*no limit.*compact/);
    assert.equal(await page.getByRole("link", { name: "shop-counts-changelog" }).count(), 0);
    await page.getByText("2 topics of the stream application").click();
    await shows(page, "tr", /shop-counts-changelog.*30d/);
    await page.getByRole("link", { name: "users" }).click();
    await shows(page, ".page-head", "Keys: librdkafka's hash");
    await page.locator("button.expand").first().click();
    await page.getByRole("button", { name: "Copy the record" }).click();
    await page.getByRole("button", { name: "Copied" }).waitFor();
    await page.getByRole("button", { name: "Send a record" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Key").fill("user-3");
    await dialog.getByLabel("Value").press("ControlOrMeta+V");
    assert.match(await dialog.getByLabel("Value").inputValue(), /^{"key":"user-\d+","value":"old"}$/);
    await dialog.getByRole("button", { name: "Send", exact: true }).click();
    await shows(page, "dialog .note", "partitioned by librdkafka's hash");
    assert.deepEqual(complaints, []);
  },
);
