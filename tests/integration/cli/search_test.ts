/** A search misses nothing, in any order and in steps of any size, and `consume --filter` finds the same records. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { becomes } from "../../harness/eventually.ts";
import { Rest } from "../../harness/rest.ts";
import { writeTransactions } from "../../harness/transaction_states.ts";
import { checkExports, checkSearches } from "../../harness/record_properties.ts";

const shared = sharedBroker({ http: "127.0.0.1:0", configs: { "transaction.state.log.num.partitions": 1 } });
const rest = () => new Rest(shared.broker.httpUrl);
const sluice = commands(shared).run;

interface Found {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly transaction?: string;
}

/** Follows a search to its end; `between` runs after its first step. */
async function search(topic: string, query: Record<string, string>, between?: () => Promise<unknown>) {
  const records: Found[] = [];
  let [scanned, more] = [0, {}];
  let remaining: number | undefined;
  while (true) {
    const step = await rest().done(
      "GET",
      `/topics/${topic}/records?${new URLSearchParams({ ...query, ...more })}`,
    );
    if (remaining === undefined) await between?.();
    else assert.equal(step.total, remaining);
    records.push(...step.records);
    scanned += step.scanned;
    remaining = step.remaining;
    if (step.isDone) return { records, scanned, remaining };
    more = { continuation: step.continuation };
  }
}

const COUNT = 3_000;
const FILTER = 'value.n % 97 == 0 && key.startsWith("k")';
const expected = Array.from({ length: COUNT }, (_, n) => n).filter((n) => n % 97 === 0).map((n) => `k${n}`)
  .sort();

async function filled(topic: string): Promise<void> {
  await rest().done("POST", `/topics/${topic}`, { partitions: 3 });
  // Transactions leave markers, which are offsets without records.
  for (let first = 0; first < COUNT; first += 500) {
    const records = Array.from(
      { length: 500 },
      (_, at) => ({ key: `k${first + at}`, value: { n: first + at } }),
    );
    await rest().done("POST", "/transactions", { topics: { [topic]: records } });
  }
  // A commit is acknowledged before its markers are written, and a search ends at the first open transaction.
  await becomes(async () => (await search(topic, { filter: FILTER })).scanned, COUNT);
}

Deno.test("a record search in partition, oldest-first or newest-first order returns each match once and counts each record once", async () => {
  await filled("orders");
  for (const order of ["partition", "oldest", "newest"]) {
    for (const bounds of [{}, { limit: "1" }, { limit: "7", scan: "333" }]) {
      const { records, scanned, remaining } = await search("orders", { filter: FILTER, order, ...bounds });
      const what = `${order} ${JSON.stringify(bounds)}`;
      assert.deepEqual(
        [records.map(({ key }) => key).sort(), scanned, remaining],
        [expected, COUNT, 0],
        what,
      );
      for (const same of Map.groupBy(records, ({ partition }) => partition).values()) {
        const offsets = same.map(({ offset }) => order === "newest" ? -offset : offset);
        assert.deepEqual(offsets, offsets.toSorted((a, b) => a - b), what);
      }
    }
  }
  const { stdout } = await sluice(["consume", "orders", "--exit", "--filter", FILTER, "--format", "%k"]);
  assert.deepEqual(stdout.trim().split("\n").sort(), expected);
  const first = await sluice(["consume", "orders", "--filter", "value.n == 2999", "-n", "1"]);
  assert.equal(first.stdout, '{"n":2999}\n');
});

Deno.test("a search stops at the end offsets captured when it started, and skips records deleted meanwhile", async () => {
  for (const order of ["oldest", "newest"]) {
    await filled(order);
    const { records } = await search(order, { filter: FILTER, order, limit: "1" }, async () => {
      await rest().done("POST", `/topics/${order}/produce`, { key: "k-late", value: { n: 0 } });
      await rest().done("POST", `/topics/${order}/trim`, { before: "500" });
    });
    const left = (await search(order, { filter: FILTER })).records.map(({ key }) => key).filter((key) =>
      key !== "k-late"
    );
    assert(left.length > 5 && left.length < expected.length);
    assert.deepEqual(new Set(records.map(({ key }) => key)), new Set([records[0]!.key, ...left]), order);
  }
});

Deno.test("a paged search sets hasMissed if unread records were deleted between two pages", async () => {
  await rest().done("POST", "/topics/cut/produce", {
    records: [0, 1, 2, 3].map((value) => ({ value, partition: 0 })),
  });
  const first = await rest().done("GET", "/topics/cut/records?limit=1");
  await rest().done("POST", "/topics/cut/trim", { before: "3" });
  const next = await rest().done("GET", `/topics/cut/records?continuation=${first.continuation}`);
  assert.deepEqual([first.hasMissed, next.hasMissed, next.records.length], [undefined, true, 1]);
});

Deno.test("a search for an exact key scans the partition that the key hashes to first, and then the other partitions", async () => {
  await rest().done("POST", "/topics/keyed", { partitions: 4 });
  const { partition: home } = await rest().done("POST", "/topics/keyed/produce", { key: "alice", value: 1 });
  assert.notEqual(home, 0);
  await rest().done("POST", "/topics/keyed/produce", { key: "alice", value: 2, partition: 0 });
  const { records } = await search("keyed", { filter: 'key == "alice"', limit: "1" });
  assert.deepEqual(records.map(({ partition }) => partition), [home, 0]);
});

Deno.test("a newest-first search finds the oldest record behind 2,000 small and 40 large records", async () => {
  const lines = (count: number, size: number) => `${"x".repeat(size)}\n`.repeat(count);
  await sluice(["produce", "mixed"], `first\n${lines(40, 600_000)}${lines(2_000, 5)}`);
  const { records, scanned } = await search("mixed", { order: "newest", value: "FIRST", ignoreCase: "true" });
  assert.deepEqual([records.map(({ offset }) => offset), scanned], [[0], 2_041]);
});

Deno.test("an invalid filter gets the same error message from consume and from the REST records and stream routes", async () => {
  await rest().done("POST", "/topics/empty", {});
  const reason = 'invalid filter: unknown name "total"';
  for (const path of ["records", "stream"]) {
    assert(
      (await rest().refused(400, "GET", `/topics/empty/${path}?filter=total`)).detail.startsWith(reason),
    );
  }
  const { code, stderr } = await sluice(["consume", "empty", "--exit", "--filter", "total"]);
  assert.deepEqual([code, stderr.includes(reason)], [2, true]);
});

Deno.test("the search parameters since and until accept ISO 8601 times, and refuse invalid or ambiguous times", async () => {
  const records = [10, 11, 12].map((hour) => ({
    key: `${hour}`,
    value: "",
    timestamp: `2126-01-31T${hour}:00:00Z`,
  }));
  await rest().done("POST", "/topics/timed", { configs: { "message.timestamp.after.max.ms": 2 ** 52 } });
  await rest().done("POST", "/topics/timed/produce", { records });
  const found = await search("timed", { since: "2126-01-31T12:00+01:00", until: "2126-01-31T12:00:00Z" });
  assert.deepEqual(found.records.map(({ key }) => key), ["11"]);
  assert.deepEqual((await search("timed", { from: "latest", since: "2020-01-01T00:00:00Z" })).records, []);
  for (const since of ["soon", "-1", "1969-01-01", "2026-02-31"]) {
    const { detail } = await rest().refused(400, "GET", `/topics/timed/records?since=${since}`);
    assert.match(detail, /"since": .* is not a time/);
  }
  for (const name of ["since", "until"]) {
    const { detail } = await rest().refused(400, "GET", `/topics/timed/records?${name}=20261230`);
    assert.match(detail, /looks like a date; for that time write 2026-12-30/);
  }
  await rest().done("POST", "/topics/recent/produce", { value: "now" });
  const seconds = Math.ceil(Date.now() / 1000) + 60;
  for (const name of ["since", "until"]) {
    const { detail } = await rest().refused(422, "GET", `/topics/recent/records?${name}=${seconds}`);
    assert.match(detail, /looks like a time that is not in milliseconds/);
  }
});

const UNCOMMITTED = { isolation: "read_uncommitted" };

Deno.test("searched and streamed records have a transaction field that shows an aborted or open transaction", async () => {
  await rest().done("POST", "/topics/marked", { partitions: 1 });
  using cluster = clientOf([shared.address]);
  await writeTransactions(cluster, "marked", "marker");
  for (const query of [{ order: "oldest" }, { order: "newest" }, { limit: "1" }]) {
    const { records } = await search("marked", { ...query, ...UNCOMMITTED });
    assert.deepEqual(
      records.sort((a, b) => a.offset - b.offset).map(({ key, transaction }) => [key, transaction]),
      [["committed", undefined], ["aborted", "aborted"], ["open", "pending"], ["plain", undefined]],
    );
  }
  const marks = [undefined, "aborted", "pending", undefined];
  const { records } = await rest().done(
    "GET",
    "/topics/marked/partitions/0/consume?isolation=read_uncommitted",
  );
  assert.deepEqual(records.map(({ transaction }: { transaction?: string }) => transaction), marks);
  const events = await (await rest().request(
    "GET",
    "/topics/marked/stream?from=earliest&limit=4&isolation=read_uncommitted",
  )).text();
  const streamed = [...events.matchAll(/^event: record\ndata: (.*)$/gm)];
  assert.deepEqual(streamed.map(([, data]) => JSON.parse(data!).transaction), marks);
  assert.deepEqual((await search("marked", {})).records.map(({ key }) => key), [
    "committed",
  ]);
});

Deno.test("a filtered search over random records finds the same matches as a reference filter, and counts undecodable records", () =>
  checkSearches(shared.address, rest(), 10));

Deno.test("random records keep their bytes when exported with consume and imported with produce", () =>
  checkExports(shared.address, rest(), 8));

Deno.test("a JSON import leaves out aborted records, and refuses pending ones", async () => {
  await rest().done("POST", "/topics/partly", { partitions: 1 });
  using cluster = clientOf([shared.address]);
  await writeTransactions(cluster, "partly", "copier");
  const committed = await sluice(["consume", "partly", "--exit"]);
  assert.match(committed.stderr, /ends early, at an open transaction in partly-0/);
  const { stdout } = await sluice(["consume", "partly", "--exit", "--uncommitted", "--format", "json"]);
  const { stderr } = await sluice(["produce", "partly-copy", "--format", "json"], stdout);
  assert.match(
    stderr,
    /left out 1 record of aborted transactions[^]*line 3: field "transaction" is "pending"/,
  );
  assert.deepEqual((await search("partly-copy", {})).records.map(({ key }) => key), [
    "committed",
    "plain",
  ]);
});

Deno.test("REST produce refuses a re-imported record whose transaction was aborted or is still open", async () => {
  await rest().done("POST", "/topics/unsettled", { partitions: 1 });
  using cluster = clientOf([shared.address]);
  await writeTransactions(cluster, "unsettled", "resender");
  const { records } = await search("unsettled", UNCOMMITTED);
  await assert.rejects(
    rest().done("POST", "/topics/unsettled-copy/produce", { records }),
    /transaction.*aborted/,
  );
  const others = records.filter(({ transaction }) => transaction !== "aborted");
  await assert.rejects(
    rest().done("POST", "/topics/unsettled-copy/produce", { records: others }),
    /transaction.*pending/,
  );
});

Deno.test("consume --filter reports the number of records that could not be decoded for filtering", async () => {
  await rest().done("POST", "/topics/undecoded/produce", { valueBase64: "AAAAY2MC" });
  const { stdout, stderr } = await sluice(["consume", "undecoded", "--exit", "--filter", "value.n != 1"]);
  assert.deepEqual(
    [stdout, /1 record could not be read, and may match too/.test(stderr)],
    ["", true],
    stderr,
  );
});

Deno.test("produce and REST refuse a record whose timestamp is so old that retention may delete it immediately", async () => {
  const old = { key: "k", value: "v", timestamp: Date.now() - 30 * 86_400_000 };
  const records = [old, { ...old, timestamp: Date.now() - 3_600_000 }, { key: "k", value: "v" }];
  const cases = [
    [{}, true],
    [{ "cleanup.policy": "compact,delete" }, true],
    [{ "cleanup.policy": "compact" }, false],
    [{ "retention.ms": -1 }, false],
    [{ "retention.ms": 40 * 86_400_000 }, false],
    [{ "message.timestamp.type": "LogAppendTime" }, false],
  ] as const;
  for (const [index, [configs, expires]] of cases.entries()) {
    const topic = `expiring-${index}`;
    await rest().done("POST", `/topics/${topic}`, { partitions: 1, configs });
    const lines = records.map((one) => JSON.stringify(one)).join("\n");
    const { stderr } = await sluice(["produce", topic, "--format", "json"], lines);
    assert.equal(stderr.includes("the topic's retention.ms"), expires, topic);
    const path = `/topics/${topic}/produce`;
    for (
      const [to, body] of [
        [path, old],
        [path, { records }],
        ["/transactions", {
          topics: { [topic]: records },
        }],
      ] as const
    ) {
      assert.equal((await rest().ask("POST", to, { body })).status, expires ? 422 : 200, topic);
    }
    assert.equal((await search(topic, {})).records.length === 0, expires, topic);
  }
});
