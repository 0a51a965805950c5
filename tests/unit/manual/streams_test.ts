/** The applications on the manual's page about streams do what the page says, record by record. */

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { encodeUtf8, textOf } from "../../../src/common/core/bytes/bytes.ts";
import { manualPages, readPage } from "../../../src/manual/pages.ts";
import { LocalRun } from "../../../src/stream/local_run.ts";
import { orderNotes } from "../../../src/stream/graph/proof/notes.ts";
import { declared } from "../../../src/stream/graph/application.ts";
import { topologyOf } from "../../../src/stream/graph/subtopologies.ts";

const DAY = "2026-01-01T";

/** The lines with the records that an application writes for each that it reads, in the form of the page. */
async function linesOf(file: string, lines: readonly string[]): Promise<string[]> {
  const topology = topologyOf(await declared(() => import(pathToFileURL(file).href)), "app");
  topology.schemas.isTest = true;
  const seen: string[] = [];
  const warnings = [...orderNotes(topology)];
  const run = new LocalRun(topology, {
    wallMs: Date.parse(`${DAY}12:00:00Z`),
    written: (topic, { key, value }) => {
      if (topic.startsWith("app-")) return;
      seen.push(
        ["→", topic, ...[key, value].map((bytes) => bytes === null ? "null" : textOf(bytes))].join(" "),
      );
    },
    warn: ({ problem }) => void warnings.push(problem),
    failed: ({ error }) => {
      throw error;
    },
  });
  for (const line of lines.filter((line) => !line.startsWith("→"))) {
    const [, time, topic, key, value] = /^(\S+) (\S+) (\S+) (.+)$/.exec(line)!;
    seen.push(line);
    await run.process(topic!, {
      key: encodeUtf8(key!),
      value: encodeUtf8(value!),
      timestamp: Date.parse(`${DAY}${time}Z`),
      headers: [],
    });
  }
  assert.deepEqual(warnings, []);
  return seen;
}

Deno.test("the example applications on the manual's streams page produce the output records shown on that page", async () => {
  const blocks = await readPage(manualPages.find(({ name }) => name === "streams")!);
  const codes = blocks.flatMap((block) => block.kind === "code" ? [block.text.trim()] : []);
  const folder = Deno.makeTempDirSync();
  // The service that one of them asks.
  const { fetch } = globalThis;
  globalThis.fetch = () => Promise.resolve(Response.json(0.2));
  let application = "";
  let count = 0;
  for (const code of codes) {
    if (code.startsWith("import ")) application = code;
    if (!/^\d\d:/.test(code)) continue;
    const file = `${folder}/${count++}.ts`;
    Deno.writeTextFileSync(file, application);
    const lines = code.split("\n");
    assert.deepEqual(await linesOf(file, lines), lines);
  }
  globalThis.fetch = fetch;
  Deno.removeSync(folder, { recursive: true });
  assert.equal(count, 11);
});
