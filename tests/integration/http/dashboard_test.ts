/** The dashboard without a browser: its files, its events, and what nobody who watches costs. */

import assert from "node:assert/strict";
import { Kafka, logLevel } from "kafkajs";
import type { Past } from "../../../src/tools/http/dashboard/snapshot.ts";
import { startBroker } from "../../harness/broker.ts";
import { patientKafkaJs } from "../../harness/patient_clients.ts";
import { eventsOf, eventWhere, type ServerEvent } from "../../harness/events.ts";
import { until } from "../../harness/eventually.ts";
import { runSluice } from "../../harness/sluice_command.ts";

/** How often an API was asked, by the metrics page. */
async function requestsOf(url: string, api: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  return Number(new RegExp(`^sluice_requests_total\\{api="${api}"\\} (\\d+)`, "m").exec(text)?.[1] ?? 0);
}

Deno.test("dashboard files are served compressed and cacheable, with a strict content security policy", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const url = broker.httpUrl;
  const page = await fetch(`${url}/`);
  const policy = page.headers.get("content-security-policy")!;
  assert.match(policy, /^default-src 'none'; script-src 'self';/);
  assert.doesNotMatch(policy, /unsafe|\*|http/);
  const html = await page.text();
  assert.doesNotMatch(html, /<script>|style=|https?:\/\//);
  const again = await fetch(`${url}/`, { headers: { "if-none-match": page.headers.get("etag")! } });
  assert.deepEqual([again.status, await again.text()], [304, ""]);

  const names = [...html.matchAll(/(?:href|src)="(assets\/[^"]+)"/g)].map(([, name]) => name!);
  assert.equal(names.length, 3);
  for (const name of names) {
    const file = await fetch(`${url}/${name}`);
    assert.equal(file.status, 200, name);
    assert.match(file.headers.get("cache-control")!, /immutable/);
    assert.equal(file.headers.get("x-content-type-options"), "nosniff");
    const text = await file.text();
    const { length } = new Uint8Array(
      await new Response(
        new Response(text).body!.pipeThrough(new CompressionStream("gzip")),
      ).arrayBuffer(),
    );
    assert(length < 80_000, `${name} has ${length} bytes`);
  }
  assert.equal((await fetch(`${url}/assets/none.js`)).status, 404);
  assert.equal((await fetch(`${url}/assets/index.html`)).status, 404);
  assert.deepEqual(await (await fetch(`${url}/dashboard/session`)).json(), { demo: false });
  assert.equal((await fetch(`${url}/demo/nodes`)).status, 404);
});

Deno.test("GET /dashboard/manual lists the manual's pages, serves each page by name, and returns 404 for an unknown page", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const manual = `${broker.httpUrl}/dashboard/manual`;
  const pages: { name: string }[] = await (await fetch(manual)).json();
  assert(pages.some(({ name }) => name === "limits"));
  const [title] = await (await fetch(`${manual}/limits`)).json();
  assert.deepEqual(title, { kind: "heading", level: 1, text: [{ kind: "text", text: "Limits" }] });
  assert.equal((await fetch(`${manual}/none`)).status, 404);
});

Deno.test("a dashboard update event lists partition and committed offsets in the partition order of the preceding layout event", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const bootstrap = ["--bootstrap", `${broker.address.host}:${broker.address.port}`];
  const events = `${broker.httpUrl}/dashboard/events`;
  for (const topic of ["b", "a"]) {
    await runSluice(["topic", "create", topic, "--partitions", "2", ...bootstrap]);
  }
  await runSluice(["produce", "b", "--partition", "1", ...bootstrap], { input: "one\ntwo\nthree\n" });
  await runSluice(["consume", "b", "--group", "g", "--count", "2", "--from", "start", ...bootstrap]);

  let layout: { version: number; topics: { name: string; isInternal: boolean }[] } | null = null;
  for await (const { name, data } of eventsOf(events)) {
    if (name === "layout") layout = data;
    const group = data.groups?.find((one: { groupId: string }) => one.groupId === "g");
    if (name !== "pulse" || group === undefined || data.offsets === null) continue;
    assert.equal(data.version, layout!.version);
    const named = layout!.topics.map(({ name }, index) => [name, data.offsets[index].ends] as const);
    assert.deepEqual(named.filter(([name]) => !name.startsWith("__")), [["a", [0, 0]], ["b", [0, 3]]]);
    const committed = group.committed.filter(({ partition }: { partition: number }) => partition === 1);
    assert.deepEqual(committed, [{ topic: "b", partition: 1, offset: 2 }]);
    assert.equal(data.quorum.leaderId, 1);
    if (data.storage === null) continue;
    const [disk] = data.storage.disks;
    const df = new Deno.Command("df", { args: ["-B1", "--output=size,avail", disk.path] }).outputSync();
    const [size, available] = new TextDecoder().decode(df.stdout).split("\n")[1]!.match(/\d+/g)!.map(Number);
    assert.equal(disk.totalBytes, size);
    assert(Math.abs(disk.usableBytes - available!) < 2 ** 30);
    break;
  }
});

Deno.test("dashboard events report a long-open transaction, with the read_committed consumers that it blocks", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const address = `${broker.address.host}:${broker.address.port}`;
  const kafka = new Kafka({
    clientId: "t",
    brokers: [address],
    logLevel: logLevel.NOTHING,
    ...patientKafkaJs,
  });
  const producer = kafka.producer({ transactionalId: "pay-7", maxInFlightRequests: 1, idempotent: true });
  await runSluice(["topic", "create", "paid", "--bootstrap", address]);
  await runSluice(["produce", "paid", "--bootstrap", address], { input: "before\n" });
  await producer.connect();
  try {
    const beforeMs = Date.now();
    const transaction = await producer.transaction();
    await transaction.send({ topic: "paid", messages: [{ value: "one" }, { value: "two" }] });
    const afterMs = Date.now();
    const isTold = (amount: number) => ({ data }: ServerEvent) => data.transactions?.length === amount;
    const { data } = await eventWhere(`${broker.httpUrl}/dashboard/events`, isTold(1));
    const [{ transactionalId, holds, startMs }] = data.transactions;
    assert.deepEqual(
      [transactionalId, holds],
      ["pay-7", [{ topic: "paid", partition: 0, offset: 1, waiting: 2 }]],
    );
    assert(startMs >= beforeMs && startMs <= afterMs && data.atMs - startMs > 2_000);
    await transaction.commit();
    await eventWhere(`${broker.httpUrl}/dashboard/events`, isTold(0));
  } finally {
    await producer.disconnect();
  }
});

Deno.test("creating a topic sends connected dashboards a layout event that includes the topic", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const bootstrap = ["--bootstrap", `${broker.address.host}:${broker.address.port}`];
  let wasMade = false;
  for await (const { name, data } of eventsOf(`${broker.httpUrl}/dashboard/events`)) {
    if (name !== "layout") continue;
    if (data.topics.some((topic: { name: string }) => topic.name === "later")) break;
    if (!wasMade) await runSluice(["topic", "create", "later", ...bootstrap]);
    wasMade = true;
  }
});

Deno.test("the dashboard history includes a group's lag that was sampled before any dashboard was opened", async () => {
  const startedSeconds = Date.now() / 1_000;
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const bootstrap = ["--bootstrap", `${broker.address.host}:${broker.address.port}`];
  await runSluice(["produce", "early", ...bootstrap], { input: "one\ntwo\nthree\n" });
  await runSluice(["consume", "early", "--group", "g", "--count", "1", "--from", "start", ...bootstrap]);
  let past: Past = { times: [], series: {} };
  const isKept = async () => {
    past = await (await fetch(`${broker.httpUrl}/dashboard/history`)).json();
    return past.series["lag:g"]?.at(-1) === 2;
  };
  await until(isKept, "the history");
  assert(past.times[0]! > startedSeconds - 1 && past.times[0]! < Date.now() / 1_000 + 1);
});

/** There is a look every second, so that these take much longer to have one each. */
const WATCHERS = 20;

Deno.test("the node rarely polls the cluster state while no dashboard is open, and open dashboards share one poll", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const url = broker.httpUrl;
  const events = `${url}/dashboard/events`;
  assert.equal(await requestsOf(url, "ListGroups"), 0);
  const isThird = () => {
    let pulses = 0;
    return ({ name }: { name: string }) => name === "pulse" && ++pulses === 3;
  };
  await Promise.all(Array.from({ length: WATCHERS }, () => eventWhere(events, isThird())));
  const watched = await requestsOf(url, "ListGroups");
  assert(watched >= 1 && watched < WATCHERS, `asked ${watched} times`);
  // The look that was under way when the last one left may still be counted.
  await new Promise((resolve) => setTimeout(resolve, 1_500));
  const left = await requestsOf(url, "ListGroups");
  await new Promise((resolve) => setTimeout(resolve, 3_000));
  // The history takes a look every ten seconds.
  assert(await requestsOf(url, "ListGroups") - left <= 1);
});

Deno.test("the dashboard's event stream ends when the node stops", async () => {
  await using broker = await startBroker({ http: "127.0.0.1:0" });
  const seen: string[] = [];
  let stopped: Promise<unknown> | null = null;
  for await (const { name } of eventsOf(`${broker.httpUrl}/dashboard/events`)) {
    seen.push(name);
    if (name === "pulse") stopped ??= broker.stop();
  }
  await stopped;
  assert.deepEqual(seen.slice(0, 2), ["layout", "pulse"]);
});
