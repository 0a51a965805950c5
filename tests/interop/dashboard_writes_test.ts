/** The dashboard stores only what the user has asked for, and says truthfully what became of it. */

import assert from "node:assert/strict";
import { startBroker } from "../harness/broker.ts";
import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { commands } from "../harness/command.ts";
import { becomes } from "../harness/eventually.ts";
import { startNodes } from "../harness/node.ts";
import { createTopic, offsetOf } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { WireClient } from "../harness/wire.ts";
import { dialog, go, logIn, press, shows, submit } from "./console/steps.ts";

const borrowBrowser = sharedBrowser();

requires(BROWSER).test(
  "dialogs send one record per decision, and only the fields that they show",
  async (test) => {
    await using broker = await startBroker({ http: "127.0.0.1:0" });
    using client = await WireClient.connect(broker.address);
    await createTopic(client, "t");
    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    await page.goto(`${broker.httpUrl}/#/topics/t/partitions`);
    await press(page, "Send a record");
    const send = dialog(page).getByRole("button", { name: "Send", exact: true });

    await test.step("Enter in the key field and a second click store nothing", async () => {
      await dialog(page).getByLabel("Value", { exact: true }).fill("mistake");
      await dialog(page).getByLabel("Key", { exact: true }).press("Enter");
      await dialog(page).getByLabel("Value", { exact: true }).fill("first");
      await send.dblclick();
      await shows(page, "dialog", "at offset 0");
      assert.ok(await send.isDisabled());
      await submit(page, "Send", { Value: "second" });
      await shows(page, "dialog", "at offset 1");
      assert.equal(await offsetOf(client, { topic: "t" }, -1), 2);
    });

    await test.step("a write without a response is unknown, and the earlier success is gone", async () => {
      await page.route("**/produce?*", (route) => route.abort());
      await submit(page, "Send", { Value: "third" });
      await shows(page, "dialog", "It is unknown whether");
      assert.doesNotMatch(await dialog(page).innerText(), /Stored in/);
      await press(page, "Cancel");
    });

    await test.step("a field with an entry cannot be folded away", async () => {
      await press(page, "Trim");
      await dialog(page).getByText("More options").click();
      await dialog(page).getByLabel("Force").check();
      await dialog(page).getByText("More options").click();
      assert.ok(await dialog(page).getByLabel("Force").isVisible());
      assert.ok(await dialog(page).getByRole("button", { name: "Preview" }).isDisabled());
    });
  },
);

requires(BROWSER).test(
  "two nodes of one host keep separate sessions, and a logout ends all tabs of one",
  async () => {
    const options = {
      http: "127.0.0.1:0",
      configs: { "http.login": true, "cluster.first.users": "admin:a" },
    };
    await using one = await startBroker(options);
    await using other = await startBroker(options);
    await using browser = await borrowBrowser();
    const [first, second, third] = await browser.showTabs(3);
    for (const [page, { httpUrl }] of [[first!, one], [second!, other]] as const) {
      await page.goto(httpUrl);
      await logIn(page, "admin", "a");
      await shows(page, "button", "Log out admin");
    }
    await third!.goto(one.httpUrl);
    await press(third!, "Log out admin");
    await first!.waitForURL(/\/login/);
    await second!.reload();
    await shows(second!, "button", "Log out admin");
  },
);

requires(BROWSER).test(
  "a reassignment is no fault, is shown with its progress, and can be cancelled",
  async () => {
    await using nodes = await startNodes(2, {
      "http.listen": "127.0.0.1:0",
      "rebalance.mode": "off",
      "rebalance.throttle.bytes.per.second": 1024,
    });
    const { succeed, output } = commands(nodes);
    await succeed("topic create t --replication-factor 1");
    await succeed("produce t --compression none", `${"x".repeat(100_000)}\n`.repeat(100));
    const [{ leaderId: leader }] = JSON.parse(await output("topic describe t -o json"))[0].partitions;
    await succeed(`cluster reassign --partition t:0=${3 - leader} --execute`);
    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    await page.goto(`http://127.0.0.1:${nodes.nodes[0]!.node.httpAddress!.port}/#/brokers`);
    await shows(page, "table", /t-0.*\d%/);
    await go(page, "#/quorum");
    await shows(page, "main", "No partition lacks an in-sync replica");
    await go(page, "#/brokers");
    await press(page, "Cancel the reassignment of t-0");
    await submit(page, "Cancel reassignment");
    await becomes(async () => JSON.parse(await output("cluster status -o json")).totals.reassigning, 0);
  },
);
