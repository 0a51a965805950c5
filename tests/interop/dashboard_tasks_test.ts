/** Tasks on records, groups, queues and schemas that the dashboard once got wrong, in a browser. */

import assert from "node:assert/strict";
import type { Locator, Page, Route } from "playwright-core";
import { sharedBroker } from "../harness/broker.ts";
import { BROWSER, findBrowser, TestBrowser } from "../harness/browser.ts";
import { commands } from "../harness/command.ts";
import { becomes, eventually } from "../harness/eventually.ts";
import { createTopic } from "../harness/requests.ts";
import { requires } from "../harness/requires.ts";
import { Rest } from "../harness/rest.ts";
import {
  ACCEPT,
  newQueue,
  progressOf,
  REJECT,
  RELEASE,
  send,
  SHARE_CONFIGS,
  ShareMember,
} from "../harness/share_member.ts";
import { WireClient } from "../harness/wire.ts";
import { dialog, go, press, rowsOf, shows, submit } from "./console/steps.ts";

const shared = sharedBroker({ http: "127.0.0.1:0", configs: SHARE_CONFIGS });

/** Declares a test whose `open` shows a page of the dashboard at 1280 x 800. */
function test(name: string, run: (rest: Rest, open: (hash: string) => Promise<Page>) => Promise<void>): void {
  requires(BROWSER).test(name, async () => {
    await using browser = await TestBrowser.open(findBrowser()!);
    const { page, complaints } = await browser.show({ width: 1280, height: 800, colours: "light" });
    await run(new Rest(shared.broker.httpUrl), async (hash) => {
      await page.goto(`${shared.broker.httpUrl}/${hash}`);
      return page;
    });
    assert.deepEqual(complaints.filter((one) => !one.startsWith("Failed to load resource")), []);
  });
}

const produce = (rest: Rest, topic: string, length: number, recordOf: (index: number) => object) =>
  rest.done("POST", `/topics/${topic}/produce`, {
    records: Array.from({ length }, (_, index) => recordOf(index)),
  });
const reset = (rest: Rest, group: string, body: object) =>
  eventually(() => rest.done("POST", `/consumer-groups/${group}/reset`, body));
const button = (page: Page, name: string) => dialog(page).getByRole("button", { name, exact: true });

test(
  "the newest records are the newest of all partitions, and a search gives its total",
  async (rest, open) => {
    await rest.done("POST", "/topics/mixed", { partitions: 3 });
    const timestamp = Date.now() - 3_600_000;
    await produce(
      rest,
      "mixed",
      400,
      (n) => ({ value: "old", partition: 1 + n % 2, timestamp: timestamp + n }),
    );
    await produce(
      rest,
      "mixed",
      100,
      (n) => ({ value: "new", partition: 0, timestamp: Date.now() - 1_000 + n }),
    );
    const page = await open("#/topics/mixed/records");
    await shows(page, ".panel header", /Records\s*50 matches/);
    assert.deepEqual(await page.locator("td.value").allTextContents(), Array(50).fill("new"));
    await press(page, "Count all matches");
    await submit(page, "Count");
    await shows(page, "dialog", "The total is 500 matches.");
    await page.keyboard.press("Escape");

    await page.getByLabel("Start at").selectOption("time");
    await page.getByLabel("Time (UTC)").fill("-10m");
    await press(page, "Search");
    await shows(page, ".panel header", "50 matches so far; read 50 of 100");
    await press(page, "Export all matches");
    await submit(page, "Export");
    await shows(page, ".notice", "Exported 100 records");
    for (const name of ["Partitions", "Records"]) await page.getByRole("link", { name, exact: true }).click();
    assert.equal(await page.getByLabel("Time (UTC)").inputValue(), "-10m");
  },
);

test("following counts the records that a pause has skipped, and survives a send", async (rest, open) => {
  await rest.done("POST", "/topics/followed", {});
  const page = await open("#/topics/followed/records");
  await page.getByLabel("Start at").selectOption("follow");
  await Promise.all([page.waitForResponse(/\/stream\?/), press(page, "Follow")]);
  await produce(rest, "followed", 1, () => ({ value: "first" }));
  await page.locator("tr.record .expand").click();
  await press(page, "Send again");
  await produce(rest, "followed", 500, (n) => ({ value: `later ${n}` }));
  await shows(page, ".panel header", "Paused: 1 record shown, 501 arrived");
  await press(page, "Cancel");
  await press(page, "Resume");
  await shows(page, ".records", /later 300\s*300 records skipped here.*first/s);
  await press(page, "Send a record");
  await submit(page, "Send", { Value: "by hand" });
  await shows(page, ".panel header", "202 records shown, 502 arrived, 300 skipped");
});

test(
  "a trim names the groups that lose records, says what it did, and updates the list",
  async (rest, open) => {
    await produce(rest, "trimmed", 35, (n) => ({ value: `v${n}` }));
    await reset(rest, "behind", { to: "3", topics: [{ topic: "trimmed" }] });
    await reset(rest, "ahead", { to: "30", topics: [{ topic: "trimmed" }] });
    const page = await open("#/topics/trimmed");
    await shows(page, ".panel", "35 matches");
    await press(page, "Trim");
    await dialog(page).getByLabel("Before").fill("yesterday");
    await shows(page, "dialog .field:has(input) [role=alert]", 'invalid position "yesterday"');
    await dialog(page).getByLabel("Before").fill("-6");
    await shows(
      page,
      "dialog",
      /group "behind" would lose unread records.*Up to 29 records will be deleted/s,
    );
    await submit(page, "Delete records", { "Type trimmed to confirm": "trimmed" });
    await shows(page, ".notice", "Up to 29 records were deleted");
    await shows(page, ".panel", "6 matches");
    await press(page, "Delete");
    await shows(page, "dialog", 'groups "ahead", "behind" would lose unread records');
    await go(page, "#/topics/trimmed/records?partition=0&from=offset&offset=4");
    await shows(page, ".note", "has no record to show at offset 4");
    await go(page, "#/topics/trimmed/records?from=offset&offset=35");
    await shows(page, ".panel", "No records at or after this position");
  },
);

test(
  "a refused topic shows its reason in plain words, and a clone shows its settings",
  async (rest, open) => {
    await rest.done("POST", "/topics/taken", { partitions: 4, configs: { "retention.ms": "1d" } });
    const page = await open("#/topics");
    await press(page, "Create a topic");
    await dialog(page).getByLabel("Topic", { exact: true }).fill("a b");
    await shows(page, "dialog .field [role=alert]", "is not a topic name: 1 to 249 ASCII letters");
    await dialog(page).getByLabel("Topic", { exact: true }).fill("taken");
    await shows(page, "dialog footer [role=alert]", "exists");
    assert.doesNotMatch(await dialog(page).innerText(), /This creates/);
    assert.ok(await button(page, "Create").isDisabled());
    const configs = dialog(page).getByLabel("Configs");
    await dialog(page).getByLabel("Topic", { exact: true }).fill("free");
    await configs.fill("retention.ms=2");
    await shows(page, "dialog .note.warn", "after 2 milliseconds");
    await configs.fill("retention.ms=2 days");
    await shows(
      page,
      "dialog footer",
      '"2 days" is not a duration; expected a whole number of milliseconds or',
    );
    await configs.fill("retention.ms=2d");
    await shows(page, "dialog td", "retention.ms: 2d");
    await go(page, "#/topics/taken/configs?find=retention.ms");
    await press(page, "Change retention.ms");
    assert.ok(await button(page, "Preview").isDisabled());
    await dialog(page).getByLabel("Value").fill("1d");
    await shows(page, "dialog footer", "This changes nothing.");
    await submit(page, "Set", { Value: "2d" });
    await shows(page, ".page-head", "Retention: 2d");
    await press(page, "Clone");
    await shows(page, "dialog td", /partitions: 4.*retention.ms: 172800000/);
  },
);

test("a reset covers whole topics, and a group's offsets can be sorted", async (rest, open) => {
  await rest.done("POST", "/topics/wide", { partitions: 120 });
  await produce(rest, "wide", 7, () => ({ value: "v", partition: 110 }));
  await reset(rest, "partial", { to: "latest", topics: [{ topic: "wide", partitions: [0] }] });
  const page = await open("#/groups/partial");
  await press(page, "Reset offsets");
  await dialog(page).getByLabel("Shift").fill("0");
  await shows(page, "dialog footer", "This changes nothing.");
  await submit(page, "Reset", { "Shift": "", "To": "-10m", "Type partial to confirm": "partial" });
  await shows(page, ".notice", "119 offsets");
  await shows(page, "main", "Rows 1 to 100 of 120");
  await page.getByLabel("Find in Offsets").fill("11");
  await becomes(() => rowsOf(page, "Offsets", ["Partition"]), [["11"]]);
  await page.getByLabel("Find in Offsets").fill("");
  await page.getByRole("region", { name: "Offsets" }).getByRole("button", { name: "Lag" }).click();
  await eventually(async () =>
    assert.deepEqual((await rowsOf(page, "Offsets", ["Partition", "Lag"]))[0], ["110", "7"])
  );
});

test("a missing offset makes the lag of only its own topic unknown", async (rest, open) => {
  await rest.done("POST", "/topics/half-read", { partitions: 2 });
  await rest.done("POST", "/topics/all-read", { partitions: 1 });
  await produce(rest, "half-read", 10, (n) => ({ value: "v", partition: n % 2 }));
  await produce(rest, "all-read", 7, () => ({ value: "v" }));
  for (const topic of ["half-read", "all-read"]) {
    await reset(rest, "halves", { to: "1", topics: [{ topic, partitions: [0] }] });
  }
  const page = await open("#/groups/halves");
  await becomes(
    async () => (await rowsOf(page, "Lag by topic", ["Topic", "Lag"])).sort(),
    [["all-read", "6"], ["half-read", "unknown"]],
  );
  for (const [topic, lag] of [["all-read", "6"], ["half-read", "unknown"]]) {
    await open(`#/topics/${topic}/clients`);
    await becomes(() => rowsOf(page, "Consumer groups", ["Group", "Lag"]), [["halves", lag]]);
  }
  await open(`#/topics?find=${encodeURIComponent(" ALL-read ")}`);
  await becomes(() => rowsOf(page, "Topics", ["Topic"]), [["all-read"]]);
});

test("deleting the group of an application with stores is refused until it is forced", async (rest, open) => {
  for (const topic of ["counted", "counter-sluice-application", "counter-counts-changelog"]) {
    await rest.done("POST", `/topics/${topic}`, { partitions: 1 });
  }
  await produce(rest, "counted", 3, () => ({ value: "v" }));
  await reset(rest, "counter", { to: "latest", topics: [{ topic: "counted" }] });
  const page = await open("#/groups/counter");
  await press(page, "Remove offsets of a topic");
  await shows(page, "dialog footer [role=alert]", "count twice");
  await press(page, "Cancel");
  await press(page, "Delete");
  await shows(page, "dialog footer [role=alert]", "count twice");
  assert.ok(await button(page, "Confirm deletion").isDisabled());
  await dialog(page).getByText("More options").click();
  await dialog(page).getByLabel("Force").check();
  await shows(page, "dialog footer", /3 records will be read again.*may count records twice/);
});

test("dead jobs can be inspected beyond the first hundred, and redriven by selection", async (_, open) => {
  using client = await WireClient.connect(shared.broker.address);
  await createTopic(client, "dlq.many", { configs: { "errors.deadletterqueue.group.enable": "true" } });
  const queue = await newQueue(client, {
    "errors.deadletterqueue.topic.name": "dlq.many",
    "errors.deadletterqueue.copy.record.enable": true,
  });
  await send(client, queue, 130);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.acknowledge([[0, 129, REJECT]]);
  await becomes(async () => (await progressOf(client, queue))[1], 0);
  const page = await open(`#/groups/${queue.groupId}`);
  await page.getByRole("group", { name: "Pages of Jobs" }).getByRole("button", { name: "Last" }).click();
  const name = (offset: number) => `${queue.topic}-0@${offset}`;
  await press(page, `Show the value of ${name(120)}`);
  await shows(page, "tr", /@120.*dead.*job 120.*\d{4}-\d\d-\d\d/);
  for (const offset of [120, 129]) await page.getByLabel(`Select ${name(offset)}`).check();
  await page.getByLabel("Find").fill("@12");
  await page.getByRole("link", { name: name(120) }).click();
  await page.goBack();
  await becomes(() => page.locator("td input:checked").count(), 2);
  assert.equal(await page.getByLabel("Find").inputValue(), "@12");
  await page.getByLabel("Find").fill("");
  await press(page, "Redrive dead-letter records");
  await shows(page, "dialog footer", "2 dead jobs will be redriven.");
  await submit(page, "Redrive");
  await shows(page, ".notice", "2 dead jobs were redriven.");
  await page.getByRole("link", { name: name(120) }).waitFor({ state: "detached" });
  assert.equal(
    await commands(shared.broker).output(`consume ${queue.topic} --from 130 --exit`),
    "job 120\njob 129\n",
  );

  // The position of redrives is no group, and the remaining dead jobs are in view.
  await go(page, `#/groups?find=${queue.groupId}`);
  await shows(page, "tr", "Over 100 dead jobs");
  assert.deepEqual(await rowsOf(page, "Groups", ["Group"]), [[queue.groupId]]);
  await go(page, `#/groups/${queue.groupId}.redrive`);
  await shows(page, "main", "There is no such group");
  assert.match(
    (await commands(shared.broker).run(`group describe ${queue.groupId}`)).stderr,
    /over 100 dead jobs/,
  );
  assert.match((await commands(shared.broker).run("doctor")).stdout, /over 100 dead jobs/);
  await go(page, `#/groups/${queue.groupId}?state=dead`);
  await page.getByLabel("Select all").check();
  await press(page, "Redrive selected");
  await shows(page, "dialog footer", "128 dead jobs will be redriven.");
  await press(page, "Cancel");

  // The redrive's transaction marker is in the lag, but is no job.
  await shows(page, ".figures", /Lag\s*up to 3\srecords/);
  for (const table of ["Lag by topic", "Offsets"]) {
    assert.deepEqual(await rowsOf(page, table, ["Lag"]), [["up to 3"]]);
  }
  for (const command of [`describe ${queue.groupId}`, "list"]) {
    const { stdout } = await commands(shared.broker).run(`group ${command}`, { isTerminal: true });
    assert.match(stdout, /up to 3/);
  }
  for (
    const [hash, selector] of [
      ["", ".figures"],
      ["groups", "td"],
      ["flow", "svg"],
      [`topics/${queue.topic}/clients`, "td"],
    ] as const
  ) {
    await go(page, `#/${hash}`);
    await shows(page, selector, /up to \d/);
  }
  await go(page, `#/groups/${queue.groupId}`);
  await page.getByRole("group", { name: "Pages of Jobs" }).getByRole("button", { name: "Last" }).click();

  // The row of the job goes while its dialog is open.
  await press(page, `Cancel job: ${name(130)}`);
  await commands(shared.broker).succeed(
    `group cancel-job ${queue.groupId} --topic ${queue.topic} --partition 0 --offset 130`,
  );
  await page.locator("td a", { hasText: name(130) }).waitFor({ state: "detached" });
  await shows(page, "dialog h2", `Cancel job: ${name(130)}`);
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: name(121) }).click();
  await shows(page, "tr.record", "job 121");
});

test("a new version of a schema begins with the latest, and a refusal is in view", async (rest, open) => {
  const schemaOf = (...names: string[]) =>
    JSON.stringify({
      type: "record",
      name: "R",
      fields: names.map((name) => ({ name, type: "int", default: 0 })),
    });
  const many = Array.from({ length: 25 }, (_, index) => `f${index}`);
  await rest.done("POST", "/subjects/s/versions", { schema: schemaOf(...many) });
  const page = await open("#/schemas/s");
  await shows(page, "h2", "Version 1");
  await rest.done("POST", "/subjects/s/versions", { schema: schemaOf(...many, "added") });
  await press(page, "New version");
  const editor = dialog(page).getByLabel("Schema", { exact: true });
  const text = await editor.inputValue();
  assert.match(text, /"added"/);
  await editor.fill(text.replace('"int"', '"boolean"').replace('"default": 0', '"default": true'));
  const refusal = dialog(page).getByRole("alert").filter({ hasText: "f0" });
  const box = (await refusal.boundingBox())!;
  assert.ok(box.y >= 0 && box.y < 800);
  assert.ok((await dialog(page).locator("footer").boundingBox())!.height <= 300);
  assert.ok(await button(page, "Register").isDisabled());

  await editor.fill(text);
  await shows(page, "dialog footer", "This changes nothing.");
  await editor.fill(schemaOf(...many, "added", "mine"));
  await shows(page, "dialog", "new AVRO version");
  await rest.done("POST", "/subjects/s/versions", { schema: schemaOf(...many, "added", "meanwhile") });
  await press(page, "Register");
  await shows(page, "dialog footer", /began with version 2 .* is now 3/);
  await page.keyboard.press("Escape");
  await shows(page, "dialog footer", "Press Escape again");
  await press(page, "Cancel");
  await press(page, "New version");
  await submit(page, "Register", { Schema: schemaOf(...many, "added", "meanwhile", "mine") });
  await shows(page, ".notice", /Registered version 4 of s, with id \d+\./);
});

test("a reset that keeps a queue's start offset says that finished jobs run again", async (_, open) => {
  using client = await WireClient.connect(shared.broker.address);
  const queue = await newQueue(client);
  await send(client, queue, 8);
  const member = new ShareMember(client, queue);
  await member.take();
  await member.close([[0, 0, RELEASE], [1, 7, ACCEPT]]);
  const page = await open(`#/groups/${queue.groupId}`);
  await page.getByRole("button", { name: "Reset offsets", disabled: false }).click();
  await dialog(page).getByLabel("To", { exact: true }).fill("0");
  await shows(page, "dialog footer", "Up to 7 finished jobs will run again");
  await submit(page, "Reset", { [`Type ${queue.groupId} to confirm`]: queue.groupId });
  await shows(page, ".notice", "Up to 7 finished jobs will run again");
});

test("the row of all topic policies asks for a prefix", async (rest, open) => {
  const page = await open("#/brokers/1?find=topic.policy");
  await press(page, "Change topic.policy.PREFIX");
  await submit(page, "Set", { "Topic prefix": "shop.", "Value": "max.topics=20" });
  await shows(page, "tr", /topic.policy.shop.\s*max.topics=20/);
  await rest.done("PATCH", "/cluster/configs", { configs: { "topic.policy.shop.": null } });
});

test(
  "pages keep their columns in view, refresh, and mark data that they cannot refresh",
  async (rest, open) => {
    const long = "a-rather-long-name-of-many-words.".repeat(3);
    await produce(rest, long, 1, () => ({ value: "v" }));
    await reset(rest, long, { to: "earliest", topics: [{ topic: long }] });
    await rest.done("PATCH", "/quotas", {
      user: long,
      clientId: long,
      limits: { producer_byte_rate: 10_485_760 },
    });
    using client = await WireClient.connect(shared.broker.address);
    await createTopic(client, "connected");
    const page = await open("#/");
    for (
      const at of [
        "",
        "topics",
        "groups",
        `groups/${long}`,
        "brokers",
        "brokers/connections",
        "access/quotas",
      ]
    ) {
      await go(page, `#/${at}`);
      await shows(page, "td", at === "brokers/connections" ? "127.0.0.1" : at === "" ? /./ : long);
      const hidden = await page.locator(".scroll").evaluateAll((all) =>
        all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.ariaLabel)
      );
      assert.deepEqual(hidden, [], at);
    }
    await rest.done("PATCH", "/quotas", {
      user: long,
      clientId: long,
      limits: { producer_byte_rate: 2_048 },
    });
    await shows(page, "td", /^2(\.0)? KiB\/s/);
    await page.route("**/quotas", (route) => route.abort());
    await shows(page, ".lost", "could not be refreshed");
    await shows(page, "td", long);

    await go(page, "#/manual");
    await page.getByLabel("Search the manual").fill("decommission");
    await page.getByRole("link", { name: "Decommission a broker" }).click();
    await page.goBack();
    await page.getByRole("link", { name: "Decommission a broker" }).waitFor();
  },
);

test("the labels of Flow do not overlap on a phone", async (rest, open) => {
  for (const index of [1, 2, 3]) {
    const name = `a-long-name-of-a-flow-${index}`;
    await produce(rest, name, 1, () => ({ value: "v" }));
    await reset(rest, name, { to: "earliest", topics: [{ topic: name }] });
  }
  const page = await open("#/flow");
  await page.setViewportSize({ width: 360, height: 780 });
  await shows(page, ".flow-group", /^a-long-nam…$/);
  const boxes = await page.locator("svg.flow text").evaluateAll((all) =>
    all.map((one) => ({ ...one.getBoundingClientRect().toJSON(), text: one.textContent }))
  );
  const overlaps = boxes.flatMap((a, index) =>
    boxes.slice(0, index)
      .filter((b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)
      .map((b) => [a.text, b.text])
  );
  assert.deepEqual(overlaps, []);
});

test("names, binary headers, schema references and empty searches are not misread", async (rest, open) => {
  await produce(rest, "binary", 1, () => ({ value: "v", headers: [{ key: "h", valueBase64: "/w==" }] }));
  const page = await open("#/topics/binary");
  await page.locator("tr.record .expand").click();
  await shows(page, "main", "base64 /w==");

  const recordOf = (name: string, type: string) =>
    JSON.stringify({ type: "record", name, fields: [{ name: "f", type }] });
  for (const [index, type] of ["int", "long"].entries()) {
    await rest.done("POST", "/subjects/inner/versions", { schema: recordOf("Inner", type) });
    await rest.done("POST", "/subjects/outer/versions", {
      schema: recordOf("Outer", "Inner"),
      references: [{ name: "Inner", subject: "inner", version: index + 1 }],
    });
  }
  await go(page, "#/schemas/outer?compare=1");
  await shows(page, "ins", "inner, version 2");
  await go(page, "#/topics/_schemas");
  await shows(page, "tr.record", /./);
  assert.equal(await page.getByRole("button", { name: "Send a record" }).count(), 0);

  await rest.done("POST", "/users/shop", { password: "secret" });
  await go(page, "#/access?find=nobody");
  await shows(page, "main", /match/);
  assert.doesNotMatch(await page.locator("main").innerText(), /No users/);
  await press(page, "Create a user");
  await dialog(page).getByLabel("User", { exact: true }).fill("shop ");
  await submit(page, "Preview", { Password: "other" });
  await shows(page, "dialog [role=alert]", /"shop" .*exists/);
});

test("a deleted topic is undeleted, and purged", async (rest, open) => {
  const { succeed } = commands(shared);
  await succeed("produce regretted", "a\n");
  const page = await open("#/topics/regretted");
  const dialog = page.getByRole("dialog");
  const confirmation = { "Type regretted to confirm": "regretted" };
  await press(page, "Delete");
  await shows(page, "dialog", /kept with its configs, offsets and jobs for .*About \d+ B will stay/s);
  await submit(page, "Confirm deletion", confirmation);
  await shows(page, "h1", "Topics");
  await succeed("produce regretted", "newer\n");
  await rest.done("DELETE", "/topics/regretted");
  await succeed("produce regretted", "purged\n");
  await go(page, "#/topics/regretted");
  await press(page, "Delete");
  await dialog.getByLabel("Purge").check();
  await shows(page, "dialog footer", "will be freed");
  await submit(page, "Confirm deletion", confirmation);
  await shows(page, "h1", "Topics");
  await go(page, "#/topics?find=regretted");
  const deleted = page.getByRole("region", { name: "Deleted topics" });
  await becomes(() => rowsOf(page, "Deleted topics", ["Partitions kept"]), [["1 of 1"], ["1 of 1"]]);
  await deleted.getByRole("button", { name: "Undelete" }).last().click();
  await shows(page, "dialog", "This creates 1 topic");
  await dialog.getByRole("button", { name: "Undelete" }).click();
  await becomes(() => deleted.locator("tbody tr").count(), 1);
  assert.equal((await succeed("consume regretted --from start --exit")).stdout, "a\n");

  await deleted.getByRole("button", { name: "Purge" }).click();
  await dialog.getByRole("textbox").fill("regretted");
  await dialog.getByRole("button", { name: "Delete records" }).click();
  await deleted.waitFor({ state: "detached" });
});

test("a dialog keeps its entries and its cancellation when its form arrives late", async (rest, open) => {
  await rest.done("POST", "/topics/late", {});
  const page = await open("#/topics");
  /** Opens a dialog in a new document, and returns a function that lets its form arrive. */
  const openEarly = async (hash: string, label: string) => {
    const { promise: requested, resolve } = Promise.withResolvers<Route>();
    await page.route("**/openapi.json", resolve, { times: 1 });
    await page.goto("about:blank");
    await open(hash);
    await press(page, label);
    const route = await requested;
    return async () => {
      await route.continue();
      await page.locator("dialog .note").filter({ hasText: "Loading" }).waitFor({ state: "detached" });
    };
  };
  const hasFocus = (field: Locator) => field.evaluate((one) => one === document.activeElement);

  let arrive = await openEarly("#/topics", "Create a topic");
  await arrive();
  assert.ok(await hasFocus(dialog(page).getByLabel("Topic", { exact: true })));

  arrive = await openEarly("#/topics/late", "Delete");
  const confirmation = dialog(page).getByLabel("Type late to confirm");
  await confirmation.fill("late");
  await arrive();
  assert.equal(await confirmation.inputValue(), "late");
  assert.ok(await hasFocus(confirmation));

  // The browser hides a dialog at once and reports that later, so the form can arrive in between.
  arrive = await openEarly("#/topics", "Create a topic");
  await page.evaluate(() => addEventListener("close", (event) => event.stopPropagation(), { capture: true }));
  await page.keyboard.press("Escape");
  await arrive();
  assert.equal(await dialog(page).count(), 0);
  assert.ok(await hasFocus(page.getByRole("button", { name: "Create a topic" })));
});
