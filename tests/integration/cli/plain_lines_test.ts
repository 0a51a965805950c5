/** `sluice produce` copies most plain lines straight into a batch. That must not change what it stores or reports. */

import assert from "node:assert/strict";
import { sharedBroker } from "../../harness/broker.ts";
import { commands } from "../../harness/command.ts";

const shared = sharedBroker({});
const sluice = commands(shared).run;

Deno.test("produce stores lines with LF or CRLF endings intact across batches, and reports the number of an oversized line", async () => {
  const lines = Array.from({ length: 6_000 }, (_, n) => `{${n}é`.padEnd(200, "x").slice(0, (n + 2) % 200));
  const input = lines.toSpliced(5_500, 0, "x".repeat(1_100_000))
    .map((line, n) => line + (n % 3 === 0 ? "\r\n" : "\n")).join("");
  const { stderr } = await sluice("produce lines", `${input}last`);
  assert.match(stderr, /line 5501 is longer .*\n.*1 of 6,002 records/);
  const { stdout } = await sluice("consume lines --exit --null - --format %k%v");
  assert.equal(stdout, [...lines, "last"].map((line) => `-${line}\n`).join(""));
});

Deno.test("produce stops at the first JSON object for a topic that has no subject, but whose values have a schema", async () => {
  await sluice("produce typed --format json", '{"valueBase64":"AAAAAAEC"}');
  assert.match((await sluice("produce typed", "a\nb\nc\n{}\nd\n{}\n{}\n")).stderr, /line 4: .*plain JSON/);
});
