/**
 * Every page of the dashboard in a browser at phone width, for any cluster with one broker and the super user "admin"
 * with the password "a".
 */

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { pageAt, PAGES } from "../../../src/tools/http/dashboard/client/state/pages.ts";
import { hrefOf, parseRoute } from "../../../src/tools/http/dashboard/client/state/route.ts";
import type { Address } from "../../../src/common/platform/network/network.ts";
import type { TestBrowser, WatchedPage, Window } from "../../harness/browser.ts";
import { clientOf } from "../../harness/client.ts";
import { fitsAndEscapes, isSound, passesAxe, worksByKeyboard } from "../../harness/page_checks.ts";
import { Rest } from "../../harness/rest.ts";
import { isSampled } from "../../harness/sample.ts";
import { BUSY_GROUP, HOSTILE, prepare } from "./scene.ts";
import { dialog, go, logIn, shows } from "./steps.ts";
import { tasks } from "./tasks.ts";

export interface Target {
  /** The address of the dashboard. */
  readonly url: string;
  /** A listener on which clients without a login are super users. */
  readonly broker: Address;
  readonly isKafka: boolean;
  readonly colours: Window["colours"];
}

/** An address, the text that admin sees there, and the text that bob sees. */
type Visit = readonly [at: string, admin: RegExp, bob: RegExp];

const REFUSED = /may not|AUTHORIZATION_FAILED/;

const visits = ({ isKafka }: Target): readonly Visit[] => [
  ["#/", /Open transactions.*onerror.*Busiest.*by lag.*onerror/, /Busiest.*pages.*by lag.*onerror/],
  ["#/brokers", /Broker 1.*Ready/, /Broker 1/],
  [
    "#/brokers/connections",
    isKafka ? /broker 1 are missing/ : /onerror.*ANONYMOUS/,
    isKafka ? /broker 1 are missing/ : REFUSED,
  ],
  ["#/brokers/1?find=log.cleaner.backoff", /log.cleaner.backoff.ms.*default/, REFUSED],
  ["#/topics", /classified.*pages/, /pages/],
  ["#/topics/pages", /Cleanup: delete.*Offset/, /Offset/],
  ["#/topics/pages/partitions", /Records, at most\s*120/, /Records, at most\s*120/],
  ["#/topics/pages/records?filter=value.total<3&columns=note", /3 matches.*onerror/, /3 matches.*onerror/],
  [
    "#/topics/classified/records?from=earliest&isolation=read_uncommitted",
    /committed.*aborted\s*aborted.*open\s*pending.*plain/,
    /no such topic/,
  ],
  ["#/topics/pages/clients", /onerror.*120.*Producer id/, /onerror.*120.*Producer id/],
  ["#/topics/pages/configs?find=retention.ms", /retention.ms/, REFUSED],
  ["#/mirrors", /No mirrors/, isKafka ? /No mirrors/ : REFUSED],
  ["#/groups", /onerror.*120.*failing.*onerror/, /onerror.*120/],
  [hrefOf(["groups", HOSTILE]), /onerror.*Lag\s*120/, /onerror.*Lag\s*120/],
  [hrefOf(["groups", BUSY_GROUP]), /Member id.*onerror/, /Member id.*onerror/],
  ["#/schemas", /onerror.*Avro.*pages-value/, /pages-value/],
  ["#/schemas/pages-value", /Version 1.*onerror/, /Version 1.*onerror/],
  ["#/programs", /failing.*onerror/, /No applications/],
  ["#/programs/classified-job", /failing.*onerror.*Output.*onerror/, REFUSED],
  ["#/access", /bob.*onerror/, REFUSED],
  ["#/access/acls", /onerror.*topic:pages/, REFUSED],
  ["#/access/quotas", /onerror.*4.9 KiB\/s/, REFUSED],
  ["#/access/check?resource=topic:pages", /allow bob read topic:pages.*onerror/, REFUSED],
  ["#/flow", /As a table.*pages.*onerror/, /As a table.*pages.*onerror/],
  ["#/quorum", /Leader\s*Node 1/, /not visible.*The quorum is not visible/],
  ["#/manual", /searching/, /searching/],
  ["#/manual/searching", /operators/, /operators/],
  ["#/manual/searching/filters", /operators/, /operators/],
  // Only `sluice demo` has a laboratory; dashboard_test.ts checks it there.
  ["#/laboratory", /does not exist/, /does not exist/],
];

async function open(page: Page, at: string, text: RegExp): Promise<void> {
  await go(page, at);
  await shows(page, "main", new RegExp(text.source, `${text.flags}s`)).catch(async (cause) => {
    throw new Error(`${at} lacks ${text}:\n${await page.locator("main").textContent()}`, { cause });
  });
}

/** Opens each kind of dialog of a page by keyboard, checks it, and expects Escape to return to its button. */
async function checkDialogs(page: Page, seen: Set<string>): Promise<void> {
  const buttons = page.locator("main :is(button.changes, .page-head .actions > button):enabled");
  const place = pageAt(parseRoute(new URL(page.url()).hash).path)!.replace(/\*\/.*/, "*");
  for (const [index, label] of (await buttons.allTextContents()).entries()) {
    if (seen.has(`${place} ${label}`)) continue;
    seen.add(`${place} ${label}`);
    await buttons.nth(index).press("Enter");
    await dialog(page).waitFor();
    await isSound(page, "dialog");
    await page.keyboard.press("Escape");
    // A closed dialog loses its role at once, but its buttons count until it is removed.
    await page.locator("dialog").waitFor({ state: "detached" });
    await buttons.nth(index).and(page.locator(":focus")).waitFor();
  }
}

/** A failed step may wait for a minute, and later steps often fail for the same reason. */
const MAX_FAILED_STEPS = 3;

/** Runs steps that must cause no error in the browser, except for responses with the `expected` status. */
function stepsOn(t: Deno.TestContext, { complaints }: WatchedPage) {
  let failed = 0;
  return async (name: string, run: () => Promise<void>, expected?: RegExp) => {
    complaints.length = 0;
    const hasPassed = await t.step(name, async () => {
      await run();
      assert.deepEqual(complaints.filter((one) => !expected?.test(one)), []);
    });
    assert(hasPassed || ++failed < MAX_FAILED_STEPS, "too many steps have failed");
  };
}

export async function checkPages(t: Deno.TestContext, browser: TestBrowser, target: Target): Promise<void> {
  const all = visits(target);
  assert.deepEqual(
    PAGES.filter((page) => !all.some(([at]) => pageAt(parseRoute(at).path) === page)),
    [],
    "pages without a visit",
  );
  const rest = new Rest(target.url, "admin:a");
  using cluster = clientOf([target.broker], { clientId: HOSTILE });
  await prepare(rest, cluster);
  const shown = await browser.show({ width: 360, height: 780, colours: target.colours });
  const { page } = shown;
  const step = stepsOn(t, shown);
  await using _ = { [Symbol.asyncDispose]: () => page.close() };
  const enter = async (name: string, password: string, status: string) => {
    await logIn(page, name, password);
    await shows(page, ".side", status);
  };

  await step("the login page", async () => {
    await page.goto(`${target.url}/#/topics/pages`);
    await logIn(page, HOSTILE, "wrong");
    await page.getByRole("alert").waitFor();
    await isSound(page);
  }, /status of 401/);
  await enter("bob", "b", "Not checked");
  await step("a link survives the login page", () => shows(page, "h1", "pages"));
  for (const [at, , text] of all) {
    await step(`bob at ${at.slice(0, 50)}`, async () => {
      await open(page, at, text);
      await fitsAndEscapes(page);
      // A page may repeat the name in its own address.
      if (!at.includes("classified")) {
        assert.doesNotMatch((await page.locator("body").textContent())!, /classified/);
      }
    }, text === REFUSED ? /status of 403/ : undefined);
  }
  await step("a refusal, and the frame", async () => {
    await open(page, "#/access/acls", REFUSED);
    await passesAxe(page);
    assert.equal(await page.getByRole("link", { name: "Quorum" }).count(), 0);
    await worksByKeyboard(page, ".side");
  }, /status of 403/);

  await page.goto("about:blank");
  await page.context().clearCookies();
  await page.goto(target.url);
  // Only admin may see the failing stream application.
  await enter("admin", "a", "Degraded");
  const seenDialogs = new Set<string>();
  // A dialog that stays open for long enough requests its plan, and the drain of the only broker is refused.
  const refusedPlan = /status of 409/;
  for (const [index, [at, text]] of all.entries()) {
    await step(`admin at ${at.slice(0, 50)}`, async () => {
      await open(page, at, text);
      // The markup is the same for every cluster, so with Kafka a sample is enough for axe and the keyboard.
      await (!target.isKafka || isSampled(index, 5) ? isSound(page) : fitsAndEscapes(page));
      // The dialogs are the same for every cluster; the tasks use them with Kafka too.
      if (!target.isKafka) await checkDialogs(page, seenDialogs);
    }, refusedPlan);
  }
  // The tasks provoke an invalid filter and an impossible drain.
  for (const task of tasks) await step(task.name, () => task(page, rest), /status of (400|409)/);
}
