/** The records page in a browser: its cursor, its topic id, its time zone, and sending records again. */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { sharedBroker } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { commands } from "../harness/command.ts";
import { becomes, until } from "../harness/eventually.ts";
import { FaultyProxy } from "../harness/faulty_proxy.ts";
import { requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";
import { dialog, go, press, rowsOf, shows, submit } from "./console/steps.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const { succeed, output } = commands(shared);
const rest = () => new Rest(shared.broker.httpUrl);

/** Declares a test with a browser in India, which reaches the broker through a proxy. */
function test(
  name: string,
  run: (open: (hash: string) => Promise<Page>, proxy: FaultyProxy) => Promise<void>,
): void {
  requires(BROWSER).test(name, async () => {
    await using proxy = new FaultyProxy(() => shared.broker.httpUrl);
    await using browser = await TestBrowser.open(findBrowser()!);
    const { page, complaints } = await browser.show({
      width: 1280,
      height: 800,
      colours: "light",
      zone: "Asia/Kolkata",
    });
    await run(async (hash) => (await page.goto(`${proxy.url}/${hash}`), page), proxy);
    assert.deepEqual(complaints.filter((one) => !one.startsWith("Failed to load resource")), []);
  });
}

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);
const produce = (topic: string, records: readonly object[]) =>
  rest().done("POST", `/topics/${topic}/produce`, { records });
const values = (page: Page) => page.locator("td.value").allTextContents();

test("the oldest records have no gap, and a time from the page means the same in a field", async (open) => {
  await rest().done("POST", "/topics/aged", { partitions: 3 });
  const oldMs = Math.floor(Date.now() / 1_000) * 1_000 - 3_600_000;
  await produce(
    "aged",
    range(0, 100).map((n) => ({ value: `old ${n}`, partition: 0, timestamp: oldMs + 1_000 * n })),
  );
  await produce("aged", range(0, 200).map((n) => ({ value: "new", partition: 1 + n % 2 })));
  const page = await open("#/topics/aged/records?from=earliest");
  await becomes(() => values(page), range(0, 50).map((n) => `old ${n}`));
  await shows(page, ".panel header", "50 matches so far");

  const time = (await page.locator("td.time").nth(30).textContent())!;
  assert.equal(time, new Date(oldMs + 30_000).toISOString().replace("T", " ").replace("Z", " UTC"));
  await page.getByLabel("Start at").selectOption("time");
  await page.getByLabel("Time (UTC)").fill(time.slice(0, 19));
  await press(page, "Search");
  await becomes(() => values(page), range(30, 80).map((n) => `old ${n}`));
  await shows(page, "main", `From ${time} until the end.`);
  await press(page, "Trim");
  await dialog(page).getByLabel("Before").fill(`${time.slice(0, 19)} `);
  await shows(page, "dialog", new RegExp(`Understood as ${time}.*Up to 30 records will be deleted`, "s"));
});

test("following survives a cut inside a batch, a change of tab and a restart", async (open, proxy) => {
  await rest().done("POST", "/topics/cut", {});
  const send = (from: number, to: number) => produce("cut", range(from, to).map((n) => ({ value: `${n}` })));
  const showsUpTo = (end: number) => becomes(() => values(page), range(0, end).map(String).reverse());
  const page = await open("#/topics/cut/records?from=follow");
  await until(() => proxy.streams === 1, "the stream");
  proxy.cutAfter = 20;
  await send(0, 40);
  await showsUpTo(40);

  await press(page, "Pause");
  await page.getByRole("link", { name: "Partitions", exact: true }).click();
  await send(40, 45);
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await shows(page, ".panel header", "Paused: 40 records shown, 45 arrived");
  await press(page, "Resume");
  await showsUpTo(45);

  proxy.isDown = true;
  await shared.broker.restart();
  await send(45, 50);
  await shows(page, ".note", /Following is interrupted.*502/);
  await shows(page, ".lost", "502");
  proxy.isDown = false;
  await showsUpTo(50);
});

test("a page shows no records of a deleted topic, and does not create it again", async (open, proxy) => {
  await succeed("produce reborn", "old\n");
  const page = await open("#/topics/reborn");
  await shows(page, "td.value", "old");
  await press(page, "Send a record");
  await rest().done("DELETE", "/topics/reborn");
  await submit(page, "Send", { Value: "late" });
  await shows(page, "dialog [role=alert]", "no such topic");
  await press(page, "Cancel");
  await shows(page, "main", "This topic was deleted");
  assert.deepEqual(await values(page), []);
  await succeed("topic undelete reborn");

  await go(page, "#/topics/reborn/records?from=follow");
  await until(() => proxy.streams === 1, "the stream");
  await succeed("produce reborn", "followed\n");
  await shows(page, "td.value", "followed");
  await rest().done("DELETE", "/topics/reborn");
  await succeed("produce reborn", "new\n");
  await shows(page, ".note", "deleted and created again");
  await becomes(() => values(page), ["new"]);
});

test("one refused record does not hold back the other matches, and is named", async (open) => {
  await produce("source", range(0, 21).map((n) => ({ key: n === 7 ? null : `k${n}`, value: `${n}` })));
  await rest().done("POST", "/topics/keyed", { configs: { "cleanup.policy": "compact" } });
  const page = await open("#/topics/source");
  await press(page, "Send all matches again");
  await submit(page, "Send", { "To topic": "keyed" });
  await shows(page, "dialog", "Sent 20 records; 1 refused, at partition/offset 0/7");
  assert.equal(
    await output("consume keyed --exit"),
    range(0, 21).filter((n) => n !== 7).map((n) => `${n}\n`).join(""),
  );
});

test("a record is sent again once, and the list shows the copy whatever the form holds", async (open) => {
  await produce("again", [{ key: "k", valueBase64: "AAAAAAAAAAc=" }]);
  const page = await open("#/topics/again/records?valueAs=long");
  await page.locator("tr.record .expand").click();
  assert.match(
    (await page.getByRole("link", { name: "link to this record" }).getAttribute("href"))!,
    /valueAs=long/,
  );
  await page.getByLabel("Filter").fill("value >");
  await press(page, "Send again");
  await submit(page, "Send", { Key: "" });
  await shows(page, "dialog", "at offset 1");
  await page.keyboard.press("Enter");
  assert.ok(await dialog(page).getByRole("button", { name: "Send", exact: true }).isDisabled());
  await becomes(() => rowsOf(page, "Records", ["Offset", "Key"]).then((rows) => rows[0]), ["1", "null"]);
  assert.equal((await rest().done("GET", "/topics/again/records")).records[1].key, null);

  await dialog(page).getByLabel("Value", { exact: true }).fill("8");
  // A button that a refusal disables leaves the focus outside the form.
  await dialog(page).getByLabel("Value", { exact: true }).blur();
  await page.keyboard.press("Escape");
  await shows(page, "dialog .note.warn", "Press Escape again");
  await page.keyboard.press("Escape");
  await dialog(page).waitFor({ state: "detached" });
});
