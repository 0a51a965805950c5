/** What the dashboard shows of applications of streams, in a real browser. */

import assert from "node:assert/strict";
import { stream } from "../../src/stream/index.ts";
import {
  createApplicationTopics,
  deployment,
  report,
  storeApplications,
} from "../../src/client/stream_applications.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { clientOf } from "../harness/client.ts";
import { requires } from "../harness/requires.ts";
import { startNode } from "../harness/node.ts";
import { REST_CONFIGS } from "../harness/rest.ts";
import { createStreamTopics, startInstance, store } from "../harness/stream_world.ts";

const browserPath = findBrowser();

requires(BROWSER).test({
  name:
    "the dashboard shows a stream application's operators and stores, and the error of a failed deployment",
  async fn() {
    await using node = await startNode({ ...REST_CONFIGS, "group.initial.rebalance.delay.ms": "0" });
    const bootstrap = [...node.node.addresses.values()];
    using cluster = clientOf(bootstrap);
    await createStreamTopics(cluster, { orders: 2 });
    await store(cluster, "orders", [["ann", "1"], ["ben", "1"]]);
    const counting = (name: string) => () => stream("orders").groupByKey().count({ store: name }).toStream();
    await using _ = await startInstance(bootstrap, "shop", counting("orders-of-customers"));
    await using __ = await startInstance(bootstrap, "shop-eu", counting("others"));

    await using browser = await TestBrowser.open(browserPath!);
    const { page, complaints } = await browser.show();
    await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/groups/shop`);
    const stores = page.getByRole("region", { name: "Stores" });
    await stores.locator("tr", { hasText: /\/s[1-9]\d* B/ }).waitFor();
    const rows = await stores.locator("tbody tr").allInnerTexts();
    assert.equal(rows.length, 1);
    assert.match(rows[0]!, /^orders-of-customers\t\S+\/s\t\d+ B\t2$/);
    await page.getByText("count [orders-of-customers]").waitFor();
    await stores.getByRole("link").click();
    await page.getByRole("heading", { name: "shop-orders-of-customers-changelog" }).waitFor();

    await createApplicationTopics(cluster, 1);
    const status = {
      state: "failing",
      reason: "orders-0 at offset 3: no total",
      lastError: "orders-0 at offset 3: no total",
      tasks: ["0_1"],
      version: 0,
    } as const;
    await storeApplications(cluster, [
      ...deployment("shop", "", {}),
      report("shop", 1, { ...status, state: "starting", reason: null }),
      report("shop", 1, status),
      report("removed", 1, status),
      report("removed", 1, null),
      report("shop", 99, status),
    ]);
    await page.goto(`http://127.0.0.1:${node.node.httpAddress!.port}/#/groups`);
    const applications = page.getByRole("region", { name: "Deployed applications" });
    await applications.getByText("failing").waitFor();
    assert.deepEqual(await applications.locator("tbody tr").allInnerTexts(), [
      "shop\t1\tfailing\t0_1\torders-0 at offset 3: no total",
    ]);
    await applications.getByRole("link", { name: "shop" }).click();
    await page.getByRole("region", { name: "Stores" }).waitFor();
    await applications.getByText("no total").waitFor();
    await storeApplications(cluster, [report("shop", 1, { ...status, state: "running", reason: null })]);
    await applications.getByText("running").waitFor();
    await applications.getByText("no total").waitFor();
    assert.deepEqual(complaints, []);
  },
});
