/** The dashboard's search of records against a broker, without a browser. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { UnknownOutcome, write } from "../../../src/tools/http/dashboard/client/api.ts";
import { RecordSearch } from "../../../src/tools/http/dashboard/client/records/record_search.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";
import { becomes, until } from "../../harness/eventually.ts";
import { FaultyProxy } from "../../harness/faulty_proxy.ts";
import { Rest } from "../../harness/rest.ts";
import { sized, TEST_SEED } from "../../harness/sample.ts";

const shared = sharedBroker({ http: "127.0.0.1:0" });
const rest = () => new Rest(shared.broker.httpUrl);
let topics = 0;

/** Creates a topic, and its search as a page behind a proxy has it. */
async function newPage(partitions: number) {
  const topic = `cursor-${topics++}`;
  await rest().done("POST", `/topics/${topic}`, { partitions });
  const { topicId } = await rest().done("GET", `/topics/${topic}`);
  const search = new RecordSearch(topic, { topicId, isNew: false });
  const proxy = new FaultyProxy(() => shared.broker.httpUrl);
  const { fetch } = globalThis;
  globalThis.fetch = (url, init) => fetch(typeof url === "string" ? new URL(url, proxy.url) : url, init);
  return {
    topic,
    search,
    proxy,
    produce: (records: readonly object[]) => rest().done("POST", `/topics/${topic}/produce`, { records }),
    shown: () => search.found.value.map(({ value }) => value),
    idle: () => until(() => !search.isBusy.value, "the end of the search"),
    async [Symbol.asyncDispose]() {
      search.stop();
      globalThis.fetch = fetch;
      await proxy[Symbol.asyncDispose]();
    },
  };
}

const numbered = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, at) => ({ value: `${from + at}` }));

Deno.test("each page of a search is the beginning of all matches in the order of time", async () => {
  const partition = fc.record({ start: fc.nat(3_000), step: fc.nat(20), length: fc.nat({ max: 150 }) });
  const startMs = Date.now() - 60_000;
  await fc.assert(
    fc.asyncProperty(
      fc.array(partition, { minLength: 1, maxLength: 5 }),
      fc.constantFrom("newest", "earliest", "time"),
      fc.constantFrom("", "7"),
      async (partitions, from, contained) => {
        await using page = await newPage(partitions.length);
        const all = partitions.flatMap(({ start, step, length }, partition) =>
          Array.from(
            { length },
            (_, at) => ({ partition, timestamp: startMs + start + at * step, value: `${partition} ${at}` }),
          )
        );
        if (all.length > 0) await page.produce(all);
        const sinceMs = from === "time" ? startMs + 500 : 0;
        const matches = all.filter(({ value, timestamp }) =>
          value.includes(contained) && timestamp >= sinceMs
        )
          .sort((a, b) => a.timestamp - b.timestamp).map(({ value }) => value);
        if (from === "newest") matches.reverse();
        page.search.open(new URLSearchParams({ from, time: `${sinceMs}`, value: contained }));
        await page.idle();
        for (let wanted = 50; !page.search.progress.value!.isDone;) {
          assert.deepEqual(page.shown(), matches.slice(0, wanted));
          page.proxy.isDown = true;
          await page.search.continue();
          page.proxy.isDown = false;
          wanted = page.shown().length + 50;
          assert.deepEqual(page.shown(), matches.slice(0, wanted - 50));
          if (!page.search.progress.value!.isDone) await page.search.continue();
        }
        assert.deepEqual(page.shown(), matches);
      },
    ),
    { seed: TEST_SEED, endOnFailure: true, numRuns: sized({ gate: 25, long: 300 }) },
  );
});

Deno.test("a search says so if the timestamps of a partition do not rise, and still pauses", async () => {
  await using page = await newPage(2);
  await page.produce(
    numbered(0, 4_000).map((one, at) => ({ ...one, partition: at % 2, timestamp: Date.now() - 9 * at })),
  );
  page.search.open(new URLSearchParams({ from: "earliest" }));
  await page.idle();
  assert.deepEqual([page.search.isUnordered.value, page.search.progress.value!.isDone], [true, false]);
});

Deno.test("following shows each record once after a search, a cut inside a batch, and a restart behind a proxy", async () => {
  await using page = await newPage(1);
  const { search, proxy } = page;
  const showsUpTo = (end: number) =>
    becomes(page.shown, numbered(0, end).map(({ value }) => value).reverse());
  search.open(new URLSearchParams());
  await page.idle();
  await page.produce(numbered(0, 3));
  search.open(new URLSearchParams({ from: "follow" }));
  await showsUpTo(3);

  proxy.cutAfter = 20;
  await page.produce(numbered(3, 43));
  await showsUpTo(43);
  assert.equal(proxy.streams, 2);

  proxy.isDown = true;
  await shared.broker.restart();
  await page.produce(numbered(43, 50));
  await until(() => search.problem.value?.includes("502") === true, "the note about the outage");
  proxy.isDown = false;
  await showsUpTo(50);
  assert.deepEqual([search.problem.value, search.followed.value], [null, { arrived: 50, skipped: 0 }]);
});

Deno.test("resuming shows the newest records of all partitions", async () => {
  await using page = await newPage(3);
  const { search, proxy } = page;
  search.open(new URLSearchParams({ from: "follow" }));
  await until(() => proxy.streams === 1, "the stream");
  search.pause();
  const startMs = Date.now() - 60_000;
  await page.produce(
    numbered(0, 900).map((one, at) => ({ ...one, partition: at % 3, timestamp: startMs + at })),
  );
  await becomes(() => search.followed.value!.arrived, 900);
  search.resume();
  assert.deepEqual(page.shown(), numbered(700, 900).map(({ value }) => value).reverse());
});

Deno.test("a change that the browser repeats is made once, and its outcome is unknown", async () => {
  await using page = await newPage(1);
  const send = () => write("POST", `/topics/${page.topic}/produce`, { records: [{ value: "once" }] });
  page.proxy.repeatsPost = true;
  await assert.rejects(send, UnknownOutcome);
  await send();
  page.search.open(new URLSearchParams());
  await page.idle();
  assert.deepEqual(page.shown(), ["once", "once"]);
});

Deno.test("following marks the records that were trimmed or skipped during an outage", async () => {
  await using page = await newPage(2);
  const { search, proxy, topic } = page;
  const { succeed } = commands(shared);
  search.open(new URLSearchParams({ from: "follow" }));
  await until(() => proxy.streams === 1, "the stream");
  [proxy.isDown, proxy.cutAfter] = [true, 0];
  await succeed(`produce ${topic} -p 0`, "a\nb\nc\n");
  await succeed(`topic trim ${topic} --before end`);
  await succeed(`produce ${topic} -p 1`, "x\n".repeat(150_000));
  proxy.isDown = false;
  await becomes(() => [...search.gaps.value.values()].sort(), [
    "Partition 0 no longer has offset 0, and continues at offset 3.",
    "Partition 1 was far behind, and has skipped from offset 0 to 149800.",
  ]);
  await becomes(() => page.shown().length, 200);
});

Deno.test("a produce request with a topic id neither creates the topic nor writes to its successor", async () => {
  await using page = await newPage(1);
  const address = `/topics/${page.topic}/produce?topicId=${page.search.topicId}`;
  await rest().done("POST", address, { value: "first" });
  await rest().done("DELETE", `/topics/${page.topic}`);
  await rest().refused(404, "POST", address, { body: { value: "lost" } });
  await rest().done("POST", `/topics/${page.topic}`, {});
  await rest().refused(409, "POST", address, { body: { value: "lost" } });
});
