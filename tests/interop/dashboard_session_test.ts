/** An ended session must not look like an outage of the cluster. */

import assert from "node:assert/strict";
import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { startNodeOf } from "../harness/node.ts";
import { startTeam } from "../harness/permissions/team.ts";
import { requires } from "../harness/requires.ts";
import { dialog, logIn, press, shows, submit } from "./console/steps.ts";

const browserPath = findBrowser();

requires(BROWSER).test(
  "after the session has expired, the dashboard redirects to the login page as soon as no dialog is open",
  async () => {
    const config = BrokerConfig.of({
      "listeners": "PLAINTEXT://127.0.0.1:0",
      "log.dirs": temporaryDirectory(),
      "http.listen": "127.0.0.1:0",
      "http.login": true,
      "cluster.first.users": "admin:a",
    });
    await using node = await startNodeOf(config);
    await using browser = await TestBrowser.open(browserPath!);
    const { page } = await browser.show();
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
    assert.equal(await page.getByText("No broker responds").count(), 0);
    assert.equal(await dialog(page).getByLabel("Topic", { exact: true }).inputValue(), "typed");
    await page.keyboard.press("Escape");
    await page.waitForURL(`${base}/login#/topics`);
  },
);

requires(BROWSER).test(
  "a user with permissions on a prefix creates the first topic and deletes the last",
  async () => {
    await using team = await startTeam();
    await team.admin.succeed("topic delete shop.orders");
    await using browser = await TestBrowser.open(browserPath!);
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
