/** A browser opens only six connections to one server. More tabs than that must keep working. */

import { BROWSER, sharedBrowser } from "../harness/browser.ts";
import { requires } from "../harness/requires.ts";
import { startNode } from "../harness/node.ts";
import { REST_CONFIGS } from "../harness/rest.ts";

const borrowBrowser = sharedBrowser();

requires(BROWSER).test({
  name: "seven visible tabs of the dashboard all get responses and live updates",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    await node.rest.done("POST", "/topics/t/produce", { value: "first" });
    await using browser = await borrowBrowser();
    const tabs = await browser.showTabs(7);
    const base = `http://127.0.0.1:${node.node.httpAddress!.port}/#/topics`;
    for (const tab of tabs) {
      await tab.goto(`${base}/t/records`);
      await tab.locator("tr.record").waitFor();
    }
    for (const tab of tabs) await tab.goto(base);
    await node.rest.done("POST", "/topics/later", {});
    for (const tab of tabs) await tab.getByRole("link", { name: "later", exact: true }).first().waitFor();

    for (const tab of tabs.slice(0, 4)) {
      await tab.goto(`${base}/t/records`);
      await tab.getByLabel("Start at").selectOption({ label: "new records" });
      await tab.getByRole("button", { name: "Follow", exact: true }).click();
    }
    await tabs[6]!.getByText("4 tabs follow the records of a topic").waitFor();
  },
});

requires(BROWSER).test({
  name: "a tab of the dashboard shows the findings that another tab has requested",
  async fn() {
    await using node = await startNode(REST_CONFIGS);
    await using browser = await borrowBrowser();
    const [first, second] = await browser.showTabs(2);
    const base = `http://127.0.0.1:${node.node.httpAddress!.port}/`;
    await first!.route("**/cluster/findings", () => {});
    await Promise.all([first!.waitForRequest("**/cluster/findings"), first!.goto(base)]);
    const findings = [{ status: "note", check: "test", detail: "only the second tab got this" }];
    await second!.route("**/cluster/findings", (route) => route.fulfill({ json: { findings } }));
    await second!.goto(base);
    await first!.getByText(findings[0]!.detail).waitFor();
  },
});
