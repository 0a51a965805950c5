/** The daily tasks in the dashboard, done by keyboard on the cluster of scene.ts. */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { isSound } from "../../harness/page_checks.ts";
import type { Rest } from "../../harness/rest.ts";
import { HOSTILE, schemaOf } from "./scene.ts";
import { dialog, go, press, shows, submit } from "./steps.ts";

async function records(page: Page, rest: Rest): Promise<void> {
  await go(page, "#/topics/pages/records");
  await shows(page, ".panel", /50 matches so far; read \d+ of 120/);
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
  await isSound(page, "dialog");
  const download = page.waitForEvent("download");
  await submit(page, "Export", { Format: "csv" });
  const lines = Deno.readTextFileSync(await (await download).path()).trimEnd().split("\r\n");
  assert.deepEqual([lines.length, lines.slice(1).every((line) => line.includes(`,"'=<img`))], [4, true]);

  await press(page, "Send again");
  await isSound(page, "dialog");
  await submit(page, "Send", { "To topic": "classified-copies", "Value": "edited" });
  await shows(page, "dialog", "Sent to classified-copies");
  await page.keyboard.press("Escape");
  await page.getByLabel("Filter").fill("value.total == 1");
  await press(page, "Send all matches again");
  await shows(page, "dialog", "press Search first");
  await page.keyboard.press("Escape");
  await page.getByLabel("Filter").fill("value.total >= 117");
  await press(page, "Send all matches again");
  await shows(page, "dialog", "filter: value.total >= 117");
  await submit(page, "Send", { "To topic": "classified-copies" });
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
  assert.deepEqual(new Set(await read("/topics/classified-copies/records")), new Set([edited, ...originals]));
}

async function topic(page: Page, rest: Rest): Promise<void> {
  await go(page, "#/topics/pages/clients");
  await shows(page, '[aria-label="Consumer groups"] tr', /onerror.*120/);
  await shows(page, '[aria-label="Producers"] tr', "0, 1");
  await page.getByRole("link", { name: /onerror/ }).press("Enter");
  await shows(page, "h1:focus", "onerror");
  await go(page, "#/topics/pages");
  await press(page, "Trim");
  await submit(page, "Preview", { Before: "-5" });
  await shows(page, "dialog tr", /pages-0.*offsets 0 to \d+.*loses data/);
  await submit(page, "Delete records", { "Type pages to confirm": "pages" });
  await dialog(page).waitFor({ state: "detached" });
  assert.equal((await rest.done("GET", "/topics/pages/records")).records.length, 10);
  await press(page, "Clone");
  await submit(page, "Create");
  await shows(page, "h1", "pages-copy");
  await page.getByRole("link", { name: "Partitions", exact: true }).click();
  await shows(page, ".figures", /Partitions\s*2/);
}

async function broker(page: Page): Promise<void> {
  await go(page, "#/brokers");
  await page.getByRole("link", { name: "Broker 1" }).press("Enter");
  await page.getByLabel("Find").fill("log.cleaner.backoff.ms");
  await shows(page, "tbody tr", /default.*\w+ \w+ \w+/);
  await press(page, "Change log.cleaner.backoff.ms");
  await submit(page, "Set", { Value: "12345" });
  await shows(page, "tbody tr", /12345.*this broker/);
  await press(page, "Drain");
  await submit(page, "Preview");
  await shows(page, "dialog [role=alert]", "no other broker can take");
  await page.keyboard.press("Escape");
}

async function access(page: Page): Promise<void> {
  const user = `new${HOSTILE}`;
  const isGone = () => page.locator("tr", { hasText: "new=" }).waitFor({ state: "detached" });
  for (
    const [at, add, action, fields, row, remove] of [
      ["#/access", "Create a user", "Save", { User: user, Password: "b" }, /new=<img/, "Delete"],
      [
        "#/access/acls",
        "Add an ACL",
        "Add",
        { User: user, Resources: `group:${HOSTILE}` },
        /new=<img.*group:=<img/,
        "Remove",
      ],
      [
        "#/access/quotas",
        "Set a quota",
        "Set",
        { "Client id": user, "Limits": "producer_byte_rate=10MiB" },
        /new=<img.*producer_byte_rate\s*10(\.0)? MiB\/s/,
        "Remove",
      ],
    ] as const
  ) {
    await go(page, at);
    await press(page, add);
    await submit(page, action, fields);
    await shows(page, "tr", row);
    await press(page, new RegExp(`^${remove} .*new=<`));
    await shows(page, "dialog tr", /delete (user|acl|quota) /);
    await submit(page, remove);
    await dialog(page).waitFor({ state: "detached" });
    await isGone();
  }
  await go(page, "#/access/acls");
  await page.getByRole("link", { name: "topic:pages", exact: true }).first().press("Enter");
  await shows(page, "tr", /bob\s*describe\s*allow.*allow bob read topic:pages/);
}

async function programs(page: Page, rest: Rest): Promise<void> {
  await go(page, "#/programs/classified-job");
  // The dialog keeps its action when the application is paused elsewhere.
  await press(page, "Pause");
  await rest.done("POST", "/programs/classified-job/pause", {});
  await shows(page, ".page-head", "Resume");
  await shows(page, "dialog h2", "Pause classified-job");
  await go(page, "#/groups/classified-job");
  await shows(page, ".note", "classified-job is paused");
  await go(page, "#/programs/classified-job");
  for (const action of ["Resume", "Pause"]) {
    await press(page, action);
    await submit(page, action);
    await dialog(page).waitFor({ state: "detached" });
  }
  await press(page, "Remove");
  await submit(page, "Confirm deletion", { "Type classified-job to confirm": "classified-job" });
  await shows(page, "main", "No applications");
  await go(page, "#/programs/classified-job");
  await shows(page, ".note", "This application is not deployed");
}

async function manual(page: Page): Promise<void> {
  await go(page, "#/manual");
  await page.getByLabel("Search the manual").fill("decommission");
  await page.getByRole("link", { name: "Decommission a broker" }).waitFor();
  await go(page, "#/manual/searching");
  assert.equal(await page.locator(".prose .scroll").evaluate((one) => one.scrollWidth - one.clientWidth), 0);
}

async function schemas(page: Page): Promise<void> {
  await go(page, "#/schemas");
  await press(page, "Register a schema");
  await submit(page, "Register", { Subject: HOSTILE, Schema: schemaOf() });
  await shows(page, "main", "Compatibility: BACKWARD");
  await press(page, "New version");
  await submit(page, "Preview", { Schema: schemaOf({ name: "total", type: "int" }) });
  await shows(page, "dialog", "refuses the schema");
  await isSound(page, "dialog");
  await submit(page, "Register", { Schema: schemaOf({ name: "total", type: "int", default: 0 }) });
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

export const tasks: readonly ((page: Page, rest: Rest) => Promise<void>)[] = [
  records,
  topic,
  broker,
  access,
  schemas,
  programs,
  manual,
];
