/** Opens every page of the dashboard in a browser, as a user who has permissions only on one prefix. */

import assert from "node:assert/strict";
import type { Request } from "playwright-core";
import { type PageName, PAGES } from "../../../src/tools/http/dashboard/client/state/pages.ts";
import { createApplicationTopics } from "../../../src/client/stream_applications.ts";
import { BROWSER, findBrowser, TestBrowser } from "../../harness/browser.ts";
import { until } from "../../harness/eventually.ts";
import { startTeam } from "../../harness/permissions/team.ts";
import { requires } from "../../harness/requires.ts";
import { go, logIn, shows } from "./steps.ts";

const REFUSED = /may not|AUTHORIZATION_FAILED/;

/** For each page, the names in its address and a text that appears when it has loaded. */
const VISITS: Readonly<Record<PageName, readonly [text: RegExp, ...names: string[]]>> = {
  "": [/shop.orders/],
  "brokers": [/Broker 1/],
  "brokers/connections": [REFUSED],
  "brokers/*": [REFUSED, "1"],
  "topics": [/shop.orders/],
  "topics/*": [/Cleanup: delete.*tea/s, "shop.orders"],
  "topics/*/records": [/tea/, "shop.orders"],
  "topics/*/partitions": [/Records, at most\s*1/, "shop.orders"],
  "topics/*/clients": [/shop.app.*Producer id/s, "shop.orders"],
  "topics/*/configs": [/retention.ms/, "shop.orders"],
  "mirrors": [REFUSED],
  "groups": [/shop.app/],
  "groups/*": [/shop.orders/, "shop.app"],
  "schemas": [/shop.orders-value/],
  "schemas/*": [/Version 1.*string/s, "shop.orders-value"],
  "programs": [/No applications/],
  "programs/*": [REFUSED, "shop.count"],
  "access": [REFUSED],
  "access/acls": [REFUSED],
  "access/quotas": [REFUSED],
  "access/check": [/Resource/],
  "flow": [/shop.orders/],
  "quorum": [/not visible/],
  "manual": [/searching/],
  "manual/*": [/operators/, "searching"],
  "manual/*/*": [/operators/, "searching", "filters"],
  "laboratory": [/does not exist/],
};

requires(BROWSER).test(
  "each dashboard page either loads for a team and logs no denial, or says that it is refused",
  async (t) => {
    await using cluster = await startTeam();
    const { admin, operator } = cluster;
    for (const [topic, group] of [["shop.orders", "shop.app"], ["web.clicks", "web.app"]]) {
      await admin.succeed(`produce ${topic}`, "tea\n");
      await admin.succeed(`consume ${topic} -g ${group} --from start --exit`);
      await operator.admin.done("POST", `/subjects/${topic}-value/versions`, { schema: '"string"' });
    }
    await admin.succeed("config set retention.ms=1d --topic shop.orders");
    await createApplicationTopics(operator.cluster, 1);
    await using browser = await TestBrowser.open(findBrowser()!);
    const { page, complaints } = await browser.show();
    const pending = new Set<Request>();
    page.on("request", (request) => void (request.resourceType() === "fetch" && pending.add(request)));
    page.on("response", (response) => void pending.delete(response.request()));
    page.on("requestfailed", (request) => void pending.delete(request));
    const visit = async (name: PageName) => {
      const [text, ...names] = VISITS[name];
      await go(page, `#/${name.replaceAll("*", () => names.shift()!)}`);
      await shows(page, "main", text);
      await until(() => pending.size === 0, "the responses to the page's requests");
    };

    await cluster.withoutDenials(async () => {
      await page.goto(cluster.httpUrl);
      await logIn(page, "shop", "shop");
      await shows(page, "main", /shop.orders/);
    });
    const isRefused = (name: PageName) => VISITS[name][0] === REFUSED;
    for (const name of PAGES.filter((one) => !isRefused(one))) {
      await t.step(`#/${name}`, () => cluster.withoutDenials(() => visit(name)));
    }
    assert.deepEqual(complaints.filter((one) => !/status of 401/.test(one)), []);
    for (const name of PAGES.filter(isRefused)) await t.step(`#/${name} is refused`, () => visit(name));
  },
);
