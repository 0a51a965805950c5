/**
 * The pages of the dashboard in a browser, for any cluster with the super user "admin" and the password "a": with
 * hostile text in names and values, at phone width, under axe-core, and as a user with few rights.
 */

import assert from "node:assert/strict";
import axe from "axe-core";
import type { Page } from "playwright-core";
import type { TestBrowser, WatchedPage } from "../../harness/browser.ts";
import { eventually } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";

/** Markup, a formula, a control character that reverses text, and what has a meaning in addresses. */
const HOSTILE = `=<img src=x onerror="console.error('ran')">/?#&%41\u202e`;
const PHONE = { width: 360, height: 780, colours: "dark" } as const;

const dialog = (page: Page) => page.getByRole("dialog");
const press = (page: Page, name: string | RegExp) =>
  page.getByRole("button", { name, exact: true }).first().press("Enter");
const shows = (page: Page, selector: string, text: string | RegExp) =>
  page.locator(selector).filter({ hasText: text }).first().waitFor();

async function go(page: Page, hash: string): Promise<void> {
  await page.evaluate((hash) => location.hash = hash, hash);
}

/** Fills the open dialog and presses one of its buttons. */
async function submit(
  page: Page,
  action: string,
  fields: Readonly<Record<string, string>> = {},
): Promise<void> {
  for (const [label, text] of Object.entries(fields)) {
    const field = dialog(page).getByLabel(label, { exact: true });
    await (await field.evaluate((one) => one.tagName) === "SELECT"
      ? field.selectOption(text)
      : field.fill(text));
  }
  await dialog(page).getByRole("button", { name: action, exact: true }).press("Enter");
}

/** The page fits its window, has no element from hostile text, and axe-core finds nothing. */
async function isSound(page: Page): Promise<void> {
  await page.evaluate(`if (!globalThis.axe) { ${axe.source} }; 0`);
  const found = await page.evaluate(async () => {
    const { violations } = await (globalThis as unknown as { axe: typeof axe }).axe.run({
      resultTypes: ["violations"],
    });
    return {
      beyond: document.documentElement.scrollWidth - document.documentElement.clientWidth,
      injected: document.querySelectorAll("main img").length,
      violations: violations.map(({ id, nodes }) => `${id}: ${nodes[0]!.html.slice(0, 200)}`),
    };
  });
  assert.deepEqual(found, { beyond: 0, injected: 0, violations: [] }, page.url());
}

async function logIn({ page }: WatchedPage, url: string, name: string, password: string): Promise<void> {
  await page.goto(url);
  await page.getByLabel("Name").fill(name);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
  await shows(page, ".side", "All well");
}

async function prepare(rest: Rest): Promise<void> {
  for (const topic of ["pages", "pages-target"]) {
    await rest.done("POST", `/topics/${topic}`, { partitions: 2 });
  }
  const records = Array.from({ length: 120 }, (_, total) => ({
    key: `${HOSTILE}${total}`,
    value: { total, note: HOSTILE, [HOSTILE]: [1] },
    headers: [{ key: HOSTILE, value: HOSTILE }, { key: "bytes", valueBase64: "/w==" }],
  }));
  await rest.done("POST", "/topics/pages/produce", { records });
  const topics = [{ topic: "pages" }];
  await eventually(() =>
    rest.done("POST", `/consumer-groups/${encodeURIComponent(HOSTILE)}/reset`, { to: "earliest", topics })
  );
}

async function records(page: Page, rest: Rest): Promise<void> {
  await go(page, "#/topics/pages/records");
  await shows(page, ".panel", /50 matches; read \d+ of 120/);
  await page.getByLabel("Filter").fill("value.total >");
  await page.keyboard.press("Enter");
  await shows(page, "[role=alert]", "invalid filter");
  await page.getByLabel("Columns").fill("total");
  await page.getByLabel("Filter").fill("value.total >= 117");
  await page.keyboard.press("Enter");
  await shows(page, ".panel", "3 matches; read all 120 records");
  await page.reload();
  await shows(page, ".panel", "3 matches; read all 120 records");
  assert.deepEqual((await page.locator("td[data-field]").allInnerTexts()).sort(), ["117", "118", "119"]);
  await page.locator("tr.record").filter({ hasText: "118" }).getByRole("button").press("Enter");
  await press(page, "Array");
  await shows(page, "pre.json", "[…]");
  await isSound(page);

  await press(page, "Export all matches");
  const download = page.waitForEvent("download");
  await submit(page, "Export", { Format: "csv" });
  const lines = Deno.readTextFileSync(await (await download).path()).trimEnd().split("\r\n");
  assert.deepEqual([lines.length, lines.slice(1).every((line) => line.includes(`,"'=<img`))], [4, true]);

  await press(page, "Send again");
  await isSound(page);
  await submit(page, "Send", { "To topic": "pages-target", "Value": "edited" });
  await shows(page, "dialog", "Sent to pages-target");
  await page.keyboard.press("Escape");
  await page.getByLabel("Filter").fill("value.total == 1");
  await press(page, "Send all matches again");
  await shows(page, "dialog", "press Search first");
  await page.keyboard.press("Escape");
  await page.getByLabel("Filter").fill("value.total >= 117");
  await press(page, "Send all matches again");
  await shows(page, "dialog", "filter: value.total >= 117");
  await submit(page, "Send", { "To topic": "pages-target" });
  await shows(page, "dialog", "Sent 3 records");
  await page.keyboard.press("Escape");
  const read = async (path: string) =>
    (await rest.done("GET", path)).records.map(({ key, value, headers }: Record<string, string>) => ({
      key,
      value,
      headers,
    }));
  const originals = await read("/topics/pages/records?filter=value.total>=117");
  const edited = { ...originals.find(({ key }: { key: string }) => key.endsWith("118")), value: "edited" };
  assert.deepEqual(new Set(await read("/topics/pages-target/records")), new Set([edited, ...originals]));
}

async function topic(page: Page, rest: Rest): Promise<void> {
  await go(page, "#/topics/pages/clients");
  await shows(page, '[aria-label="Readers"] tr', /onerror.*120/);
  await shows(page, '[aria-label="Writers"] tr', "0, 1");
  await isSound(page);
  await page.getByRole("link", { name: /onerror/ }).press("Enter");
  await shows(page, ".figures", "120");
  await isSound(page);
  await go(page, "#/topics/pages");
  await press(page, "Trim");
  await submit(page, "Delete records", {
    "Delete": "tail",
    "Records to keep in each partition": "5",
    "Type pages to confirm": "pages",
  });
  await dialog(page).waitFor({ state: "detached" });
  assert.equal((await rest.done("GET", "/topics/pages/records")).records.length, 10);
  await press(page, "Clone");
  await submit(page, "Create");
  await shows(page, "h1", "pages-copy");
  await shows(page, ".figures", /Partitions\s*2/);
  await isSound(page);
}

async function broker(page: Page): Promise<void> {
  await go(page, "#/brokers");
  await isSound(page);
  await page.getByRole("link", { name: "Broker 1" }).press("Enter");
  await page.getByLabel("Find").fill("log.cleaner.backoff.ms");
  await shows(page, "tbody tr", /default.*\w+ \w+ \w+/);
  await press(page, "Change log.cleaner.backoff.ms");
  await submit(page, "Set", { Value: "12345" });
  await shows(page, "tbody tr", /12345.*this broker/);
  await isSound(page);
  await press(page, "Drain");
  await submit(page, "Preview");
  await shows(page, "dialog [role=alert]", "no other broker can take");
  await page.keyboard.press("Escape");
}

async function access(page: Page): Promise<void> {
  await go(page, "#/access");
  for (const name of [HOSTILE, "bob"]) {
    await press(page, "Create a user");
    await submit(page, "Save", { Name: name, Password: "b" });
    await dialog(page).waitFor({ state: "detached" });
  }
  await shows(page, "td", "onerror");
  await isSound(page);
  await press(page, /^Delete =</);
  await submit(page, "Delete");
  await page.locator("tr", { hasText: "onerror" }).waitFor({ state: "detached" });

  await go(page, "#/access/acls");
  for (const resource of ["topic:pages", `group:${HOSTILE}`, "topic:pages-t*"]) {
    await press(page, "Add an ACL");
    await submit(page, "Add", { User: "bob", Resource: resource });
    await dialog(page).waitFor({ state: "detached" });
  }
  await press(page, "Remove allow User:bob read topic:pages-t*");
  await submit(page, "Remove");
  await page.getByRole("link", { name: "topic:pages-t*" }).waitFor({ state: "detached" });
  await isSound(page);
  await page.getByRole("link", { name: "topic:pages", exact: true }).press("Enter");
  await shows(page, "tr", /bob\s*describe\s*allow.*allow bob read topic:pages/);
  await isSound(page);

  await go(page, "#/access/quotas");
  await press(page, "Set a quota");
  await submit(page, "Set", { "Client id": HOSTILE, "Limit": "1000000" });
  await shows(page, "tr", /onerror.*producer_byte_rate\s*1,000,000/);
  await isSound(page);
  await press(page, /^Remove =</);
  await submit(page, "Remove");
  await page.locator("tr", { hasText: "onerror" }).waitFor({ state: "detached" });
}

async function others(page: Page): Promise<void> {
  for (
    const [hash, text] of [["#/", "Busiest"], ["#/topics", "pages"], ["#/groups", "onerror"], [
      "#/quorum",
      "Node 1",
    ], ["#/manual/searching", "operators"]]
  ) {
    await go(page, hash!);
    await shows(page, "main", text!);
    await isSound(page);
  }
  assert.equal(await page.locator(".prose .scroll").evaluate((one) => one.scrollWidth - one.clientWidth), 0);
}

/** bob may read the topic "pages" and the hostile group. */
async function fewRights(shown: WatchedPage, url: string): Promise<void> {
  const { page } = shown;
  await logIn(shown, url, "bob", "b");
  await go(page, "#/topics");
  await shows(page, "tbody", "pages");
  assert.deepEqual(await page.locator("tbody td:first-child").allInnerTexts(), ["pages"]);
  await go(page, "#/groups");
  await shows(page, "tr", /onerror.*10/);
  await go(page, "#/topics/pages/records");
  await shows(page, ".panel", "10 matches; read all 10 records");
  assert.equal(await page.getByRole("link", { name: "Quorum" }).count(), 0);
  assert.deepEqual(shown.complaints, []);
  await go(page, "#/access/acls");
  await page.getByRole("alert").waitFor();
  await isSound(page);
}

/** Only Sluice has a registry. */
export async function schemas(page: Page): Promise<void> {
  const schemaOf = (...fields: object[]) =>
    JSON.stringify({ type: "record", name: "R", doc: HOSTILE, fields });
  const id = { name: "id", type: "int" };
  await go(page, "#/schemas");
  await press(page, "Register a schema");
  await submit(page, "Register", { Subject: HOSTILE, Schema: schemaOf(id) });
  await shows(page, "main", "Compatibility: BACKWARD");
  await press(page, "New version");
  await submit(page, "Check compatibility", { Schema: schemaOf(id, { name: "total", type: "int" }) });
  await shows(page, "dialog", "It is not compatible");
  await isSound(page);
  await submit(page, "Register", { Schema: schemaOf(id, { name: "total", type: "int", default: 0 }) });
  await shows(page, "h2", "Version 2");
  await page.getByLabel("Compare with").selectOption("1");
  await shows(page, "ins", '"total"');
  await press(page, "Change compatibility");
  await submit(page, "Set", { Level: "FULL" });
  await shows(page, "main", "Compatibility: FULL");
  await isSound(page);
  await go(page, "#/schemas");
  await shows(page, "tr", /onerror.*Avro\s*2/);
}

type Step = (page: Page, rest: Rest) => Promise<void>;

/** Runs the steps for every cluster, and then `more`. */
export async function checkPages(
  t: Deno.TestContext,
  browser: TestBrowser,
  url: string,
  more: readonly Step[] = [],
): Promise<void> {
  const rest = new Rest(url, "admin:a");
  await prepare(rest);
  const shown = await browser.show(PHONE);
  await logIn(shown, url, "admin", "a");
  for (const step of [records, topic, broker, access, others, ...more]) {
    await t.step(step.name, async () => {
      await step(shown.page, rest);
      // The steps provoke an invalid filter and an impossible drain.
      assert.deepEqual(shown.complaints.splice(0).filter((one) => !/status of (400|409)/.test(one)), []);
    });
  }
  await shown.page.close();
  await t.step("a user with few rights", async () => await fewRights(await browser.show(), url));
}
