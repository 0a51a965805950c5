/** A tab belongs to one session, and tells an ended session, a refusal and a lost connection apart. */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { startNode } from "../harness/node.ts";
import { startTeam } from "../harness/permissions/team.ts";
import { requires } from "../harness/requires.ts";
import { dialog, go, logIn, press, shows, submit } from "./console/steps.ts";

const borrowBrowser = sharedBrowser();

requires(BROWSER).test(
  "an expired session hides the page, and a dialog returns after its user has logged in again",
  async () => {
    const config = BrokerConfig.of({
      "listeners": "PLAINTEXT://127.0.0.1:0",
      "log.dirs": temporaryDirectory(),
      "http.listen": "127.0.0.1:0",
      "http.login": true,
      "cluster.first.users": "admin:a",
    });
    await using node = await startNode(config);
    await using browser = await borrowBrowser();
    const page = (await browser.showTabs(1))[0]!;
    const base = `http://127.0.0.1:${node.node.httpAddress!.port}`;
    await page.goto(`${base}/#/topics`);
    await logIn(page, "admin", "wrong");
    await page.getByRole("alert").waitFor();
    assert.equal(await page.getByLabel("Name").inputValue(), "admin");
    await logIn(page, "admin", "a");
    await shows(page, "main", "Send the first record");
    await press(page, "Create a topic");
    await dialog(page).getByLabel("Topic", { exact: true }).fill("typed");

    node.skipTime(12 * 3_600_000);
    await page.getByText("Your session has ended").waitFor();
    assert.doesNotMatch(await page.locator("body").innerText(), /No broker responds|first record|admin/);
    const [tab] = await Promise.all([
      page.context().waitForEvent("page"),
      page.getByRole("link", { name: "log in again in a new tab" }).click(),
    ]);
    await logIn(tab, "admin", "a");
    assert.equal(await dialog(page).getByLabel("Topic", { exact: true }).inputValue(), "typed");
    await submit(page, "Create");
    await shows(page, "h1", "typed");

    await page.route("**/logout", (route) => route.abort());
    await press(page, "Log out admin");
    await shows(page, "[role=alert]", "You may still be logged in");
    node.skipTime(12 * 3_600_000);
    await page.waitForURL(/\/login.*#\/topics\/typed$/);
  },
);

requires(BROWSER).test(
  "a user with permissions on a prefix creates the first topic and deletes the last",
  async () => {
    await using team = await startTeam();
    await team.admin.succeed("topic delete shop.orders");
    await using browser = await borrowBrowser();
    const { page } = await browser.show();
    await page.goto(`${team.httpUrl}/#/topics`);
    await logIn(page, "shop", "shop");
    await shows(page, "main", /Send the first record.*that you may use.*produce TOPIC/s);
    for (const name of ["Access", "Quorum", "Mirrors"]) {
      await page.getByRole("link", { name, exact: true }).waitFor({ state: "detached" });
    }
    await press(page, "Create a topic");
    await submit(page, "Create", { Topic: "shop.first" });
    await shows(page, "h1", "shop.first");
    await press(page, "Delete");
    await submit(page, "Confirm deletion", { "Type shop.first to confirm": "shop.first" });
    await shows(page, "main", /Deleted 1 topic.*Send the first record/s);
    assert.equal(await page.locator(".lost").count(), 0);
  },
);

requires(BROWSER).test(
  "a hidden tab and a tab with a dialog show nothing after a change of user",
  async () => {
    await using team = await startTeam();
    await team.admin.succeed("produce payroll", "secret\n");
    await using browser = await borrowBrowser();
    const [first, hidden, editing, deaf] = await browser.showTabs(4) as [Page, Page, Page, Page];
    await first.goto(team.httpUrl);
    await logIn(first, "admin", "admin");
    await shows(first, "button", "Log out admin");
    // A frozen tab misses the messages of the others.
    await deaf.addInitScript(() =>
      Object.defineProperty(BroadcastChannel.prototype, "onmessage", { set() {} })
    );
    for (const tab of [hidden, editing, deaf]) {
      await tab.goto(`${team.httpUrl}/#/topics/payroll`);
      await tab.locator("tr.record .expand").click();
    }
    // A frozen tab sends no requests. A refusal before the next login would take it to the login page.
    await deaf.route("**/*", (route) => route.abort());
    await press(editing, "Send again");
    // The page closes its stream at this event, as it does after it has been hidden for 20 seconds.
    for (const tab of [hidden, deaf]) await tab.evaluate(() => dispatchEvent(new Event("pagehide")));

    await press(first, "Log out admin");
    await hidden.waitForURL(/\/login/);
    await shows(editing, "dialog", "Your session has ended");
    assert.doesNotMatch(await editing.content(), /secret|payroll|admin/);
    await logIn(first, "shop", "shop");
    await shows(first, "button", "Log out shop");
    await deaf.unrouteAll();
    await deaf.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    for (const tab of [editing, deaf]) {
      await shows(tab, "main", /Log out shop.*There is no such topic/s);
      assert.doesNotMatch(await tab.content(), /secret/);
    }
  },
);

requires(BROWSER).test("a lost permission is neither a deletion nor an outage", async () => {
  await using team = await startTeam();
  await team.admin.succeed("produce lent", "secret\n");
  await team.operator.admin.done("POST", "/acls", {
    user: "shop",
    operations: ["read"],
    resources: ["topic:lent"],
  });
  await using browser = await borrowBrowser();
  const { page } = await browser.show();
  await page.goto(`${team.httpUrl}/#/topics/lent`);
  await logIn(page, "shop", "shop");
  await shows(page, "td.value", "secret");
  await team.operator.admin.done("DELETE", "/acls?user=shop&resources=topic:lent&operations=read");
  await shows(page, "main", "You may no longer see this topic");
  assert.doesNotMatch(await page.content(), /secret/);

  await page.route("**/dashboard/events", (route) => route.abort());
  await page.reload();
  await shows(page, ".lost", "The server of this page does not respond");
  await page.unrouteAll();

  await go(page, "#/topics/shop.orders");
  await shows(page, "pre", /sluice produce shop.orders .*--user shop/);
  await team.operator.admin.done(
    "DELETE",
    "/acls?user=shop&resources=topic:shop.*&resources=topic:dlq.shop.*&operations=all",
  );
  await shows(page, "main", /You may not see this.*User:shop may not/s);
  assert.doesNotMatch(await page.locator("main").innerText(), /shop.orders|responds/);
});
