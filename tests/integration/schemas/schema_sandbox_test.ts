/** Work on schemas and records that passes a limit fails alone, whoever asked for it. */

import assert from "node:assert/strict";
import { costlyRecords } from "../../unit/tools/registry/costly_records.ts";
import { encodeUtf8 } from "../../../src/common/core/bytes/bytes.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { withId } from "../../../src/common/schemas/wire_format.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { commands, runCommand } from "../../harness/command.ts";
import { Scrape } from "../../harness/metrics.ts";
import { createTopic, tryProduce } from "../../harness/requests.ts";
import { startNode } from "../../harness/node.ts";
import { REST_CONFIGS } from "../../harness/rest.ts";
import { WireClient } from "../../harness/wire.ts";

const CHECKING = { "confluent.value.schema.validation": "true", "schema.data.validation": "true" };
const LIMIT = /schema\.job\.max\.(ms|memory\.bytes)|is larger than/;

Deno.test("sandbox: a record whose decoding exceeds the time or memory limit fails broker validation, and REST reports the limit", async () => {
  await using node = await startNode({
    ...REST_CONFIGS,
    "schema.job.max.ms": 1_500,
    "schema.job.max.memory.bytes": 100_000_000,
  });
  using wire = await WireClient.connect(node.address);
  for (const [index, [name, { data, ...schema }]] of Object.entries(costlyRecords).entries()) {
    const [plain, checked] = [`t${index}`, `checked${index}`];
    await createTopic(wire, plain);
    await createTopic(wire, checked, { configs: CHECKING });
    await node.rest.done("POST", `/subjects/${checked}-value/versions`, schema);
    const { id } = await node.rest.done("POST", `/subjects/${plain}-value/versions`, schema);
    const records = batch([{ value: withId(id, data()) }], { compression: "gzip" });
    const { errorCode, recordErrors } = await tryProduce(wire, { topic: checked }, records);
    const refusal = recordErrors?.[0]?.batchIndexErrorMessage ?? "";
    if (name.includes("Protobuf") && errorCode === ErrorCode.NONE) assert.equal(refusal, "", "it is valid");
    else assert.match(refusal, name.includes("patterns") ? /must match|schema\.job/ : LIMIT, name);
    assert.equal((await tryProduce(wire, { topic: plain }, records)).errorCode, ErrorCode.NONE);
    // The bytes of the large ones would only cost the test time.
    if (records.length > 10_000) continue;
    const { records: [record] } = await node.rest.done("GET", `/topics/${plain}/partitions/0/consume`);
    assert.match(record.valueProblem, name.includes("patterns") ? /must match|schema\.job/ : LIMIT, name);
  }
});

Deno.test("sandbox: a record that exceeds schema.job.max.ms fails alone, and other records are processed, in REST and the CLI", async () => {
  await using node = await startNode({ ...REST_CONFIGS, "schema.job.max.ms": 1_000 });
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(node.address), SLUICE_SCHEMA_JOB_MAX_MS: "1s" };
  // Only the string takes long.
  const { definitions } = JSON.parse(costlyRecords["a JSON Schema that doubles allOf 60 times"].schema);
  const schema = JSON.stringify({
    if: { type: "string" },
    then: { $ref: "#/definitions/0" },
    definitions: { ...definitions, 60: true },
  });
  const { id } = await node.rest.done("POST", "/subjects/t-value/versions", { schemaType: "JSON", schema });

  const written = await runCommand(["produce", "t", "--schema", "t-value"], {
    env,
    input: `1\n2\n"slow"\n4\n`,
  });
  assert.match(
    written.stderr,
    /line 3: the value cannot be checked: it needs more than 1000 ms of CPU time \(schema.job.max.ms\)\n.*1 of 4 records/,
  );
  const refused = await node.rest.refused(422, "POST", "/topics/t/produce", {
    body: { value: "slow", valueSchema: { id } },
  });
  assert.match(refused.detail, /cannot be checked: .*schema.job.max.ms/);
  assert.match(node.log.join("\n"), /stopped processing a schema, because it exceeded.*writing t/);
  const metrics = await Scrape.of(`http://${bootstrapOf(node.node.httpAddress!)}`);
  assert.equal(metrics.value("sluice_schema_helper_stops_total", { reason: "limit" }), 1);

  for (const json of [`"slow"`, "5"]) {
    await node.rest.done("POST", "/topics/t/produce", {
      valueBase64: withId(id, encodeUtf8(json)).toBase64(),
    });
  }
  const read = await runCommand(["consume", "t", "--exit"], { env });
  assert.equal(read.stdout, `1\n2\n4\n\0\0\0\0\x01"slow"\n5\n`);
  assert.match(read.stderr, /^t-0 offset 3: the value is shown as bytes: schema 1: .*schema.job.max.ms\)\n$/);
  const page = async (offset: number) =>
    (await node.rest.done("GET", `/topics/t/partitions/0/consume?offset=${offset}`)).records;
  assert.deepEqual((await page(0)).map((one: { decodedValue?: number }) => one.decodedValue), [
    1,
    2,
    4,
    undefined,
  ]);
  assert.deepEqual((await page(3)).map((one: { decodedValue?: number }) => one.decodedValue), [undefined, 5]);
});

Deno.test("cli: consume decodes keys as --key-as specifies, and does not mistake a numeric key for another topic's schema id", async () => {
  await using node = await startNode(REST_CONFIGS);
  const folder = Deno.makeTempDirSync();
  try {
    const run = commands(node, { usesVariable: true }).run;
    Deno.writeTextFileSync(`${folder}/long.avsc`, `"long"`);
    Deno.writeTextFileSync(`${folder}/odd.avsc`, `{\n  "type": "array",\n  "items": "int",\n}\n`);
    assert.match(
      (await run(`produce other --schema ${folder}/odd.avsc`)).stderr,
      /odd.avsc: .* at line 4, column 1/,
    );
    assert.equal((await run(`produce other --schema ${folder}/long.avsc`, "7\n")).code, 0);
    const key = Uint8Array.of(0, 0, 0, 0, 1, 0x80, 0x80, 1).toBase64();
    await run("produce accounts --format json", `{"keyBase64":"${key}","value":"a"}\n`.repeat(2));
    const guessed = await run("consume accounts --exit --format json");
    assert.doesNotMatch(guessed.stdout, /decodedKey/);
    assert.match(
      guessed.stderr,
      /^[^\n]*may be a plain number rather than a schema id; set a type with --key-as\n$/,
    );
    assert.equal((await run("consume accounts -n 1 --key-as long --format %k")).stdout, "25198593\n");
    assert.equal(
      (await run(`consume accounts -n 1 --key-as ${folder}/long.avsc --format %k`)).stdout,
      "8192\n",
    );
    assert.match(
      (await run("consume accounts -n 1 --key-as lnog")).stderr,
      /neither a known type nor an existing schema file/,
    );
    assert.equal(
      (await node.rest.done("GET", "/topics/accounts/records?keyAs=long")).records[0].decodedKey,
      25198593,
    );
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});
