/** `sluice stream run` with files as users write them: TypeScript with its own imports, outside of the sources. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { bootstrapOf, sharedBroker, temporaryDirectory } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { commands } from "../../harness/command.ts";
import { eventually } from "../../harness/eventually.ts";
import { freshTopic } from "../../harness/requests.ts";
import { runSluice, spawnCommand } from "../../harness/sluice_command.ts";
import { committedRecords, createStreamTopics, store } from "../../harness/stream_world.ts";

const shared = sharedBroker({
  http: "127.0.0.1:0",
  args: ["--set", "group.initial.rebalance.delay.ms=0"],
});

function fileWith(name: string, text: string, folder = temporaryDirectory()): string {
  Deno.writeTextFileSync(`${folder}/${name}`, text);
  return `${folder}/${name}`;
}

Deno.test("stream run processes records until Ctrl-C, and then exits with 0", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { numbers: 1, doubled: 1 });
  const folder = temporaryDirectory();
  fileWith("factor.ts", "export enum Factor { Two = 2 }", folder);
  const file = fileWith(
    "double.ts",
    `import { stream } from "sluice/stream";
    import { Factor } from "./factor.ts";
    stream<number>("numbers").mapValues((value: number): number => value * Factor.Two).to("doubled");`,
    folder,
  );
  const child = spawnCommand(["stream", "run", file, "-b", bootstrapOf(shared.address)]);
  const output = child.output();
  await store(cluster, "numbers", [["a", "21"]]);
  await eventually(async () => assert.deepEqual(await committedRecords(cluster, "doubled"), [["a", "42"]]));
  child.kill("SIGINT");
  const { code, stderr } = await output;
  assert.equal(new TextDecoder().decode(stderr), "double: runs task 0_0\n");
  assert.equal(code, 0);
});

Deno.test("stream run fails with the reason for a file with a syntax error, a top-level exception or no stream", async () => {
  for (
    const [text, reason, code] of [
      ["const x: = 5;", /bad\.ts:.*Unexpected/, 1],
      ['throw new Error("no settings");', /bad\.ts: no settings/, 1],
      ["export {};", /declares no stream/, 2],
    ] as const
  ) {
    const result = await runSluice(["stream", "run", fileWith("bad.ts", text)]);
    assert.match(result.stderr, reason);
    assert.equal(result.code, code);
  }
});

Deno.test("stream test reads UTF-16 input, and stream test, run and deploy refuse a Latin-1 source file with an error that names it", async () => {
  const text = `// Käse\nimport { stream } from "sluice/stream"; stream("in").to("out");`;
  const application = fileWith("app.ts", text);
  const utf16 = Buffer.from('\ufeff{"key":"Käse","value":1}\r\n', "utf16le");
  const tested = await runSluice(["stream", "test", application, "--format", "%k %v"], { input: utf16 });
  assert.deepEqual(tested, { code: 0, stdout: "Käse 1\n", stderr: "" });
  Deno.writeFileSync(application, Buffer.from(text, "latin1"));
  for (const command of ["test", "run", "deploy"]) {
    const { code, stderr } = await runSluice(["stream", command, application]);
    assert.match(stderr, /app\.ts is neither UTF-8 nor UTF-16 with a byte-order mark; save it as UTF-8/);
    assert.equal(code, 2);
  }
});

Deno.test("an input record that is not JSON makes stream run exit with 1, and print the record's offset and a configuration hint", async () => {
  const address = ["-b", bootstrapOf(shared.address)];
  const topic = freshTopic();
  await runSluice(["produce", topic, ...address], { input: "a line\n" });
  const application = fileWith(
    "lines.ts",
    `import { stream } from "sluice/stream"; stream("${topic}").to("${topic}-2");`,
  );
  await runSluice(["topic", "create", `${topic}-2`, ...address]);
  const { code, stderr } = await runSluice(["stream", "run", application, ...address]);
  assert.equal(code, 1);
  assert.match(stderr, /-0 at offset 0: .*JSON/);
  assert.match(stderr, /value: "text" .*\nUse --dead-letter-topic TOPIC/);
});

Deno.test("an error thrown before the first record is reported with its source location", async () => {
  const topic = freshTopic();
  const address = ["-b", bootstrapOf(shared.address)];
  await runSluice(["topic", "create", topic, ...address]);
  const application = fileWith(
    "throws.ts",
    `import { stream } from "sluice/stream";
    stream("${topic}").process(() => { throw new Error("no settings"); });`,
  );
  const { code, stderr } = await runSluice(["stream", "run", application, ...address]);
  assert.equal(code, 1);
  assert.match(stderr, /^sluice stream run: no settings\n {2}at .*throws\.ts:2:.*\n$/);
});

Deno.test("an application reads and writes records with schemas from the cluster's registry", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { purchases: 2, spent: 1 });
  const folder = temporaryDirectory();
  const purchase = fileWith(
    "purchase.avsc",
    `{"type":"record","name":"Purchase","fields":[{"name":"by","type":"string"},{"name":"total","type":"int"}]}`,
    folder,
  );
  const spent = fileWith("spent.proto", 'syntax = "proto3"; message Spent { int64 total = 1; }', folder);
  const application = fileWith(
    "spending.ts",
    `import { stream } from "sluice/stream";
    stream<{ by: string; total: number }>("purchases", { value: "schema" }).groupBy(({ by }) => by)
      .reduce((sum, { total }) => ({ total: sum.total + total }), { total: 0 })
      .to("spent", { value: "schema" });`,
    folder,
  );
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address), SLUICE_REGISTRY: shared.broker.httpUrl };
  const done = commands(null, { isProcess: true, env }).output;
  await done(["schema", "register", "spent-value", spent]);
  await done(
    ["produce", "purchases", "--schema", purchase],
    '{"by":"ann","total":7}\n{"by":"ann","total":30}\n',
  );
  // The topic has the schemas, too, so an application needs no way to the registry.
  const child = spawnCommand(["stream", "run", application], { SLUICE_BOOTSTRAP: env.SLUICE_BOOTSTRAP });
  const output = child.output();
  await eventually(async () => {
    assert.equal(
      await done(["consume", "spent", "--exit", "--format", "%k %v"]),
      'ann {"total":"7"}\nann {"total":"37"}\n',
    );
  });
  child.kill("SIGINT");
  assert.equal((await output).code, 0);

  const records = await done(["consume", "purchases", "--exit", "--format", "json"]);
  const tested = await runSluice(["stream", "test", application, "--format", "%k %v"], {
    env: { SLUICE_REGISTRY: env.SLUICE_REGISTRY },
    input: records,
  });
  assert.equal(tested.stdout, 'ann {"total":7}\nann {"total":37}\n');

  // The JSON of Protobuf has an int64 as text, and the application gets the number that it gets when it runs.
  const next = 'import { stream } from "sluice/stream";\n' +
    'stream("spent", { value: "schema" }).mapValues(({ total }) => total + 1).to("next");';
  const printed = await done(["consume", "spent", "--exit", "--format", "json"]);
  assert.equal(
    await done(["stream", "test", fileWith("next.ts", next), "--format", "%v"], printed),
    "8\n38\n",
  );
});

Deno.test("during a schema registry outage, an application retries its records without loss, and exits cleanly on Ctrl-C", async () => {
  using cluster = clientOf([shared.address]);
  await createStreamTopics(cluster, { waiting: 1, waited: 1 });
  let isDown = true;
  let askedCount = 0;
  await using registry = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
    askedCount++;
    if (isDown) return new Response("{}", { status: 503 });
    const { pathname, search } = new URL(request.url);
    return fetch(shared.broker.httpUrl + pathname + search);
  });
  const { hostname, port } = registry.addr as Deno.NetAddr;
  const schema = fileWith("word.json", '{"type":"string"}');
  const application = fileWith(
    "waiting.ts",
    `import { stream } from "sluice/stream";
    stream("waiting", { value: "schema" }).mapValues((word) => word).to("waited");`,
  );
  const env = { SLUICE_BOOTSTRAP: bootstrapOf(shared.address), SLUICE_REGISTRY: shared.broker.httpUrl };
  const produced = await runSluice(["produce", "waiting", "--schema", schema], { env, input: '"a"\n"b"\n' });
  assert.equal(produced.code, 0, produced.stderr);
  const run = ["stream", "run", application, "--registry", `http://${hostname}:${port}`];
  for (const isLast of [false, true]) {
    const child = spawnCommand(run, env);
    const output = child.output();
    const before = askedCount;
    await eventually(() => assert.ok(askedCount > before + 1));
    if (isLast) {
      isDown = false;
      await eventually(async () => assert.deepEqual((await committedRecords(cluster, "waited")).length, 2));
    }
    child.kill("SIGINT");
    const { code, stderr } = await output;
    assert.match(new TextDecoder().decode(stderr), /the schema registry does not respond: .* status 503/);
    assert.equal(code, 0);
  }
});
