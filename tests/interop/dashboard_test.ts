/**
 * The dashboard in a real browser against a live cluster of three brokers (issue: operations in the same process).
 * Errors on the console and breaches of the content security policy fail it.
 */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Past } from "../../src/tools/http/dashboard/snapshot.ts";
import { BROWSER, findBrowser, TestBrowser, type WatchedPage, type Window } from "../harness/browser.ts";
import { DemoProcess } from "../harness/demo.ts";
import { becomes } from "../harness/eventually.ts";
import { fitsAndEscapes, isSound } from "../harness/page_checks.ts";
import { requires } from "../harness/requires.ts";

const browserPath = findBrowser();
const MOVES_WITHIN_MS = 120_000;

const windows: readonly Window[] = [
  { width: 360, height: 780, colours: "dark" },
  { width: 1920, height: 1080, colours: "light" },
];

/** Each with a text that shows that its data have arrived. */
const screens = [
  ["#/", /Busiest topics.*orders.*Groups by lag.*billing/s],
  ["#/brokers", /Broker 3.*orders/s],
  ["#/topics", /orders/],
  ["#/topics/orders", /Retention: .* · Cleanup: delete.*\d+ matches/],
  ["#/topics/orders/partitions", /Leader/],
  ["#/topics/orders/records", /\d+ matches/],
  ["#/topics/orders/configs", /retention\.ms/],
  ["#/groups", /billing/],
  ["#/groups/billing", /Member id/],
  ["#/flow", /billing takes/],
  ["#/quorum", /Node 3/],
  ["#/laboratory", /Node 3/],
] as const;

async function go(page: Page, place: string): Promise<void> {
  await page.evaluate((hash) => {
    location.hash = hash;
  }, place);
}

/** A dialog, while it is open. */
const dialog = (page: Page) => page.getByRole("dialog");

/** Waits until a text is there, however long clusters take. */
async function shows(page: Page, selector: string, text: string | RegExp): Promise<void> {
  await page.locator(selector).filter({ hasText: text }).first().waitFor({ timeout: MOVES_WITHIN_MS });
}

function figure(page: Page, label: string) {
  return page.locator(".figures div").filter({ has: page.getByText(label, { exact: true }) }).locator("dd");
}

async function overviewMoves({ page, bytes }: WatchedPage, url: string): Promise<void> {
  await page.goto(url);
  await shows(page, ".side footer", "Healthy");
  await becomes(() => figure(page, "Brokers online").innerText(), "3\u00a0of 3");
  await page.waitForFunction(
    () => {
      const items = [...document.querySelectorAll(".figures div")];
      const figure = (label: string) =>
        items.find((one) => one.textContent?.startsWith(label))?.querySelector("dd");
      const moves = (label: string) => parseFloat(figure(label)?.textContent ?? "0") > 0;
      return moves("Records in") && moves("Records consumed");
    },
    undefined,
    { timeout: MOVES_WITHIN_MS },
  );
  assert.equal(await page.locator("figure canvas").count(), 4);
  const sent = await bytes();
  assert(sent > 10_000 && sent < 150_000, `the page took ${sent} bytes`);
}

/** 18 of the sample traffic, 1 of dead letters, 3 of revenue, and 14 of the stream application. */
const PARTITIONS = 36;

async function brokersShowWhoLeads({ page }: WatchedPage): Promise<void> {
  await go(page, "#/brokers");
  for (const id of [1, 2, 3]) await page.getByRole("article", { name: `Broker ${id}` }).waitFor();
  await shows(page, "article", "Active controller");
  assert.equal(await page.locator(".rack h2").first().innerText(), "rack-a");
  await becomes(() => page.locator(".map .gate.leader").count(), PARTITIONS);
  await becomes(() => page.locator(".map .gate").count(), 3 * PARTITIONS);
  // Other places count the same partitions.
  const leads = () => page.locator(".broker-figures div:first-child dd").allInnerTexts();
  await becomes(async () => (await leads()).reduce((sum, text) => sum + parseInt(text), 0), PARTITIONS);
  await go(page, "#/");
  await shows(page, ".page-head", new RegExp(`${PARTITIONS} partitions and \\d+ internal`));
}

async function topicsCanBeMadeFilledAndChanged({ page }: WatchedPage): Promise<void> {
  await go(page, "#/topics");
  await page.getByRole("button", { name: "Create a topic" }).click();
  const create = dialog(page).getByRole("button", { name: "Create" });
  assert.equal(await create.isDisabled(), true);
  await dialog(page).getByLabel("Topic", { exact: true }).fill("orders");
  // What the broker says stands where it was asked.
  await dialog(page).getByRole("alert").filter({ hasText: /exists/i }).waitFor();
  assert.equal(await create.isDisabled(), true);
  await dialog(page).getByLabel("Topic", { exact: true }).fill("made-here");
  await dialog(page).getByLabel("Partitions").fill("2");
  await dialog(page).getByLabel("Configs").fill("retention.ms=3600000");
  await create.click();
  await page.getByRole("heading", { name: "made-here", level: 1 }).waitFor();
  await shows(page, ".page-head", /In sync.*Retention: 1h.* · Cleanup: delete/);

  await page.getByRole("button", { name: "Send a record" }).click();
  await dialog(page).getByLabel("Key").fill("k-1");
  await dialog(page).getByLabel("Value").fill('{"id":12345678901234567890,"state":"paid"}');
  await dialog(page).getByRole("button", { name: "Add a header" }).click();
  await dialog(page).getByLabel("Name of header 1").fill("trace");
  await dialog(page).getByLabel("Value of header 1").fill(" <b>7</b>");
  await dialog(page).getByRole("button", { name: "Send" }).click();
  await shows(page, "dialog .note", /Stored in partition \d at offset 0/);
  await dialog(page).getByRole("button", { name: "Remove header 1" }).click();
  await dialog(page).getByLabel("Value").fill("not json");
  await dialog(page).getByRole("button", { name: "Send" }).click();
  await shows(page, "dialog .note", /at offset 1/);
  await page.keyboard.press("Escape");
  await dialog(page).waitFor({ state: "detached" });
}

async function recordsAreFoundAndShown({ page }: WatchedPage): Promise<void> {
  await page.getByRole("link", { name: "Records", exact: true }).click();
  await shows(page, ".records tbody", "not json");
  await page.getByLabel("Value contains").fill("PAID");
  await page.getByRole("button", { name: "Search", exact: true }).click();
  await shows(page, ".panel", /1 match; read all 2 records/);
  // The address says what is looked for, so that a reload shows the same.
  await page.reload();
  await shows(page, ".panel", /1 match; read all 2 records/);
  assert.equal(await page.getByLabel("Value contains").inputValue(), "PAID");
  await page.locator("tr.record td.key").click();
  assert.deepEqual(await page.locator("tr.detail .facts > *").allTextContents(), ["trace", " <b>7</b>"]);
  assert.equal(
    await page.locator("tr.detail pre.json").innerText(),
    '{\n  "id": 12345678901234567890,\n  "state": "paid"\n}',
  );
  await page.getByLabel("Start at").selectOption("time");
  await page.getByLabel("Time").fill("-10m");
  await page.getByLabel("Value contains").fill("");
  await page.getByLabel("Key contains").fill("k-1");
  await page.getByRole("button", { name: "Search", exact: true }).click();
  await shows(page, ".panel", /2 matches; read all 2 records/);
}

async function recordsAreFollowed({ page }: WatchedPage, url: string): Promise<void> {
  await page.getByLabel("Key contains").fill("");
  await page.getByLabel("Start at").selectOption("follow");
  await page.getByRole("button", { name: "Follow" }).click();
  await shows(page, ".panel", "Waiting for the next record");
  // The stream says nothing of when it begins, so records are sent until one is seen.
  let isOver = false;
  const seen = shows(page, ".records tbody", /new: \d+/).finally(() => isOver = true);
  for (let sent = 0; !isOver; sent++) {
    const answer = await fetch(`${url}topics/made-here/produce`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ value: `new: ${sent}` }),
    });
    assert.equal(answer.status, 200, await answer.text());
    await page.waitForTimeout(100);
  }
  await seen;
  await page.locator("tr.record .expand").first().click();
  await shows(page, ".panel", "Paused");
  const body = JSON.stringify({ value: "during the pause" });
  const headers = { "content-type": "application/json" };
  await (await fetch(`${url}topics/made-here/produce`, { method: "POST", headers, body })).text();
  await page.getByRole("button", { name: "Resume" }).click();
  await shows(page, ".records tbody", "during the pause");
}

async function configsChange({ page }: WatchedPage): Promise<void> {
  await page.getByRole("link", { name: "Configs" }).click();
  const row = page.getByRole("row").filter({ hasText: /^retention\.ms/ });
  await shows(page, "tr", /^retention\.ms\s*3600000\s*1h\s*this topic/);
  await row.getByRole("button").click();
  await dialog(page).getByLabel("Value").fill("7200000");
  await dialog(page).getByRole("button", { name: "Set" }).click();
  await shows(page, "tr", /^retention\.ms\s*7200000\s*2h\s*this topic/);
  await row.getByRole("button").click();
  await dialog(page).getByLabel("Reset to default").check();
  await dialog(page).getByRole("button", { name: "Set" }).click();
  await page.locator("tr").filter({ hasText: /^retention\.ms.*this topic/ }).waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Partitions and replicas" }).click();
  await dialog(page).getByLabel("Partitions", { exact: true }).fill("4");
  await dialog(page).getByRole("button", { name: "Change", exact: true }).click();
  await dialog(page).waitFor({ state: "detached" });
  await page.getByRole("link", { name: "Partitions", exact: true }).click();
  await page.waitForFunction(() => document.querySelectorAll("tbody tr").length === 4);
}

async function groupsShowLagAndMove({ page, complaints }: WatchedPage, url: string): Promise<void> {
  await go(page, "#/groups");
  await page.getByRole("link", { name: "analytics" }).click();
  await shows(page, ".page-head", "Stable");
  assert.equal(await page.getByRole("button", { name: "Reset offsets" }).isDisabled(), true);
  await shows(page, "td", /^analytics-\d$/);
  await page.getByRole("img", { name: /^Lag of analytics/ }).waitFor();
  const reset = await fetch(`${url}consumer-groups/nobody/reset`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ to: "latest", topics: [{ topic: "made-here" }] }),
  });
  assert.equal(reset.status, 200, await reset.text());
  await go(page, "#/groups/nobody");
  await page.getByRole("button", { name: "Reset offsets" }).click();
  const move = dialog(page).getByRole("button", { name: "Reset", exact: true });
  assert.equal(await move.isDisabled(), true);
  await dialog(page).getByLabel("To", { exact: true }).fill("earliest");
  await shows(page, "dialog td", /\d read again/);
  // The preview follows the form.
  await dialog(page).getByLabel("To", { exact: true }).fill("latest");
  await dialog(page).getByText("read again").first().waitFor({ state: "detached" });
  await shows(page, "dialog td", "no change");
  await dialog(page).getByLabel("To", { exact: true }).fill("earliest");
  await shows(page, "dialog td", /\d read again/);
  await dialog(page).getByLabel("Type nobody to confirm").fill("nobody");
  await move.click();
  await page.waitForFunction(() => /^[1-9]/.test(document.querySelector(".figures dd")?.textContent ?? ""));
  await staleShiftFollowsTheForm(page, url);
  complaints.splice(0, complaints.length, ...complaints.filter((one) => !one.includes("409")));
  await page.getByRole("button", { name: "Delete" }).click();
  await dialog(page).getByLabel("Type nobody to confirm").fill("nobody");
  await dialog(page).getByRole("button", { name: "Confirm deletion" }).click();
  await page.getByRole("heading", { name: "Groups", level: 1 }).waitFor();
  // The group's page may refresh itself between the deletion and its response.
  complaints.splice(0, complaints.length, ...complaints.filter((one) => !one.includes("404")));
}

/** The new plan of a stale shift starts at the group's new offset, and does not keep the old target. */
async function staleShiftFollowsTheForm(page: Page, url: string): Promise<void> {
  const post = async (path: string, body: object) => {
    const headers = { "content-type": "application/json" };
    const response = await fetch(url + path, { method: "POST", headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200, await response.text());
  };
  await post("topics/made-here/produce", { records: Array(30).fill({ value: "v", partition: 0 }) });
  await page.getByRole("button", { name: "Reset offsets" }).click();
  await dialog(page).getByLabel("Shift").fill("7");
  await shows(page, "dialog td", /0 -> 7\b/);
  await shows(page, "dialog p", /Up to \d+ records will be skipped/);
  await post("consumer-groups/nobody/reset", { offsets: [{ topic: "made-here", partition: 0, offset: 20 }] });
  await dialog(page).getByLabel("Type nobody to confirm").fill("nobody");
  await dialog(page).getByRole("button", { name: "Reset", exact: true }).click();
  await shows(page, "dialog td", /20 -> 27/);
  await dialog(page).getByRole("button", { name: "Reset", exact: true }).click();
  await dialog(page).waitFor({ state: "detached" });
}

async function topicsAreDeletedByName({ page, complaints }: WatchedPage): Promise<void> {
  await go(page, "#/topics/made-here");
  await page.getByRole("button", { name: "Delete" }).click();
  const remove = dialog(page).getByRole("button", { name: "Confirm deletion" });
  await dialog(page).getByLabel("Type made-here to confirm").fill("made-her");
  assert.equal(await remove.isDisabled(), true);
  await dialog(page).getByLabel("Type made-here to confirm").fill("made-here");
  await remove.click();
  await page.getByRole("heading", { name: "Topics", level: 1 }).waitFor();
  await page.getByRole("link", { name: "made-here" }).waitFor({ state: "detached" });
  // The topic's page may refresh itself between the deletion and its response.
  complaints.splice(0, complaints.length, ...complaints.filter((one) => !one.includes("404")));
}

async function flowAndQuorumAreDrawn({ page }: WatchedPage): Promise<void> {
  await go(page, "#/flow");
  await page.waitForFunction(() => document.querySelectorAll(".flow .drops").length >= 5);
  await shows(page, ".flow-words", /orders: .* into 6 partitions;.*billing takes/);
  await go(page, "#/quorum");
  await shows(page, "tr", /Node \d\s*Leader/);
  await becomes(() => page.locator("tr").filter({ hasText: /Node \d\s*Voter/ }).count(), 2);
}

async function keyboardAndThemes({ page }: WatchedPage, url: string): Promise<void> {
  await page.goto("about:blank");
  await page.goto(`${url}#/topics`);
  await page.getByRole("heading", { name: "Topics", level: 1 }).waitFor();
  await page.keyboard.press("Tab");
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), "Skip to the content");
  await page.keyboard.press("Enter");
  assert.equal(await page.evaluate(() => document.activeElement?.tagName), "H1");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await dialog(page).waitFor();
  await page.keyboard.press("Escape");
  await dialog(page).waitFor({ state: "detached" });
  assert.equal(await page.evaluate(() => document.activeElement?.textContent), "Create a topic");
  const ground = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
  const light = await ground();
  await page.getByRole("button", { name: /^Theme: system/ }).click();
  await page.getByRole("button", { name: /^Theme: light/ }).click();
  assert.notEqual(await ground(), light);
  await page.reload();
  await page.getByRole("button", { name: /^Theme: dark/ }).click();
  assert.equal(await ground(), light);
}

/** With several brokers and with traffic, no screen is wider than its window, and every control has a name. */
async function everyScreenFits({ page }: WatchedPage): Promise<void> {
  for (const [screen, text] of screens) {
    await go(page, screen);
    await shows(page, "main", text);
    await fitsAndEscapes(page);
    const nameless = await page.evaluate(() => {
      const used = [...document.querySelectorAll<HTMLElement>("button, a, input, select, textarea")];
      const nameOf = (one: HTMLElement) =>
        one.getAttribute("aria-label") || one.textContent?.trim() ||
        (one as HTMLInputElement).labels?.[0]?.textContent;
      return used.filter((one) => !nameOf(one)).map((one) => one.outerHTML);
    });
    assert.deepEqual({ screen, nameless }, { screen, nameless: [] });
  }
}

/** Only the demo has this page. */
async function laboratoryIsSound({ page }: WatchedPage): Promise<void> {
  await go(page, "#/laboratory");
  await shows(page, 'article[aria-label="Node 3"]', "Running");
  await isSound(page);
}

/** What matters most of a row is in sight on a phone, without scrolling to the side. */
async function rowsFitAPhone({ page }: WatchedPage, url: string): Promise<void> {
  const ends = async (selector: string) => {
    const box = await page.locator(selector).first().boundingBox();
    assert(box !== null && box.width > 0, selector);
    return box.x + box.width;
  };
  await page.goto(`${url}#/groups`);
  await shows(page, "tbody td:nth-child(2)", /^[\d,]+$/);
  assert(await ends("tbody td:nth-child(2)") <= 360);
  await go(page, "#/groups/analytics");
  await shows(page, "th", "Lag");
  assert(await ends('[aria-label="Offsets"] th:nth-child(3)') <= 360);
  await go(page, "#/topics/orders/records");
  await page.locator("tr.record").first().waitFor();
  for (const part of ["key", "value"]) assert(await ends(`tr.record td.${part}`) <= 360, part);
}

/** The charts of a page that has just been opened show the time before it was. */
async function chartsBeginBefore({ page }: WatchedPage, url: string): Promise<void> {
  const samples = async () => (await (await fetch(`${url}dashboard/history`)).json() as Past).times;
  await becomes(async () => (await samples()).length >= 3, true);
  const times = await samples();
  // A pixel may stand for some seconds.
  const early = times.slice(0, 5).map((time) => new Date(time * 1_000).toISOString().slice(11, 19));
  await page.goto(url);
  await shows(page, ".side footer", "Healthy");
  await page.locator("figure .u-over").first().hover({ position: { x: 1, y: 20 } });
  await shows(page, "figure .legend", new RegExp(`at (${early.join("|")})`));
}

/** A proxy may serve the node below a prefix of its own: everything that the page asks for stays below it. */
async function worksBelowAPrefix({ page }: WatchedPage, url: string): Promise<void> {
  await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    const { pathname, search } = new URL(request.url);
    if (!pathname.startsWith("/tools/sluice/")) return new Response(null, { status: 404 });
    const answer = await fetch(url + pathname.slice("/tools/sluice/".length) + search);
    const headers = { "content-type": answer.headers.get("content-type") ?? "" };
    return new Response(answer.body, { status: answer.status, headers });
  });
  await page.goto(`http://127.0.0.1:${proxy.addr.port}/tools/sluice/#/topics/orders/records`);
  await page.locator("tr.record").first().waitFor();
  await go(page, "#/laboratory");
  await shows(page, 'article[aria-label="Node 1"]', "Running");
  await page.goto("about:blank");
}

/** The dialog closes when the node has done as it was told: to start takes long on a busy machine. */
async function act(page: Page, node: string, action: string): Promise<void> {
  await page.getByRole("article", { name: `Node ${node}` }).getByRole("button", { name: action }).click();
  await dialog(page).getByRole("button", { name: `${action} node ${node}` }).click();
  await dialog(page).waitFor({ state: "detached", timeout: MOVES_WITHIN_MS });
}

/** Kills the node that leads the quorum and serves the page, and sees the others take over. */
async function failuresAreSeen({ page }: WatchedPage): Promise<void> {
  await go(page, "#/brokers");
  await shows(page, ".side footer", "Healthy");
  const active = page.getByRole("article").filter({ hasText: "Active controller" }).getByRole("heading");
  const id = (await active.innerText()).replace("Broker ", "");
  await go(page, "#/laboratory");
  await page.getByRole("article", { name: `Node ${id}` }).getByRole("button", { name: "Kill" }).click();
  await dialog(page).waitFor();
  await page.keyboard.press("Escape");
  await dialog(page).waitFor({ state: "detached" });
  await shows(page, `article[aria-label="Node ${id}"]`, "Running");
  await act(page, id, "Kill");
  await shows(page, `article[aria-label="Node ${id}"]`, "Stopped");
  await shows(page, `article[aria-label="Node ${id}"]`, "Fenced");
  await shows(page, ".side footer", "Degraded");
  await shows(page, "article", "Active controller");
  // What it led is led by others, and where it had copies they are behind.
  await page.waitForFunction(
    (column) => {
      const cells = [...document.querySelectorAll(`.map tbody tr td:nth-child(${column + 1})`)];
      return cells.every((cell) => cell.querySelectorAll(".leader, .in-sync").length === 0);
    },
    Number(id),
    { timeout: MOVES_WITHIN_MS },
  );
  await becomes(() => page.locator(".map .gate.leader").count(), PARTITIONS);
  await act(page, id, "Start");
  await shows(page, ".side footer", "Healthy");
  await shows(page, `article[aria-label="Node ${id}"]`, "Ready");
}

/** Cuts the active controller off, then lets a node stand still: both are fenced, and come back. */
async function isolationAndPausesAreSeen({ page }: WatchedPage): Promise<void> {
  await go(page, "#/laboratory");
  const active = page.getByRole("article").filter({ hasText: "Active controller" }).getByRole("heading");
  const id = (await active.innerText()).replace("Node ", "");
  for (
    const [node, harm, state, remedy] of [
      [id, "Isolate", "Isolated", "Heal"],
      ["2", "Freeze", "Frozen", "Thaw"],
    ] as const
  ) {
    await act(page, node, harm);
    await shows(page, `article[aria-label="Node ${node}"]`, state);
    await shows(page, `article[aria-label="Node ${node}"]`, "Fenced");
    await act(page, node, remedy);
    await shows(page, `article[aria-label="Node ${node}"]`, "Ready");
    await shows(page, ".side footer", "Healthy");
  }
}

requires(BROWSER).test({
  name:
    "the dashboard shows the demo cluster's data, applies changes to the cluster, and shows a node's failure and recovery",
  async fn(t) {
    await using demo = await DemoProcess.start();
    await using browser = await TestBrowser.open(browserPath!);
    const shown = await browser.show();
    const { url } = demo;
    const step = (name: string, run: () => Promise<void>) =>
      t.step(name, async () => {
        await run();
        assert.deepEqual(shown.complaints, []);
      });
    await step("the overview moves", () => overviewMoves(shown, url));
    await step("brokers show who leads what", () => brokersShowWhoLeads(shown));
    await step("topics can be made and filled", () => topicsCanBeMadeFilledAndChanged(shown));
    await step("records are found and shown", () => recordsAreFoundAndShown(shown));
    await step("records are followed", () => recordsAreFollowed(shown, url));
    await step("configs and partitions change", () => configsChange(shown));
    await step("groups show their lag and can be moved", () => groupsShowLagAndMove(shown, url));
    await step("topics are deleted by name", () => topicsAreDeletedByName(shown));
    await step("flow and quorum are drawn", () => flowAndQuorumAreDrawn(shown));
    await step("keyboard and colours", () => keyboardAndThemes(shown, url));
    await step("a prefix of a proxy is kept", () => worksBelowAPrefix(shown, url));
    await shown.resize(windows[0]!);
    await step("lag, keys and values fit a phone", () => rowsFitAPhone(shown, url));
    await step("the laboratory is sound", () => laboratoryIsSound(shown));
    for (const window of windows) {
      await shown.resize(window);
      await step(`every screen fits ${window.width} pixels`, () => everyScreenFits(shown));
    }
    await shown.resize();
    await step("charts begin before the page", () => chartsBeginBefore(shown, url));
    await step("failures are seen", () => failuresAreSeen(shown));
    await step("isolation and pauses are seen", () => isolationAndPausesAreSeen(shown));
    await t.step("Ctrl-C stops the demo and leaves no process or file behind", async () => {
      await shown.page.close();
      assert.equal([...Deno.readDirSync(demo.directory)].length, 1);
      assert.equal(await demo.end(), 0);
      assert.deepEqual([...Deno.readDirSync(demo.directory)], []);
    });
  },
});
