/** Applications run in a test and by `sluice stream test`, without a broker. */

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Decimal, stream, table, testStream } from "../../../src/package/stream_library.ts";
import type { TestOutput } from "../../../src/stream/test_stream.ts";
import { runCommand } from "../../harness/command.ts";

const application = fileURLToPath(new URL("spent_application.ts", import.meta.url));

Deno.test("testStream can load the same application file repeatedly, each time with empty stores", async () => {
  for (let round = 0; round < 2; round++) {
    const app = await testStream(() => import("./spent_application.ts"));
    await app.send("orders", { key: "1", value: { customer: "ann", total: 70 }, timestamp: 1000 });
    await app.send("orders", { key: "2", value: { customer: "ann", total: 170 }, timestamp: 2000 });
    assert.deepEqual(app.read("large-orders"), [
      { key: "2", value: { customer: "ann", total: 170 }, timestamp: 2000, headers: [] },
    ]);
    const window = { key: "ann", start: 0, end: 300_000 };
    assert.deepEqual(app.read("spent").map(({ key, value }) => [key, value]), [[window, 70], [window, 240]]);
    assert.deepEqual(app.read("spent"), []);
  }
});

Deno.test("testStream's send() rejects with the application's error, and for a topic that the application does not use", async () => {
  const app = await testStream(() => {
    stream("in", { value: "text" }).mapValues((value) => value.length / 0 || assert.fail("empty")).to("out");
  });
  await assert.rejects(app.send("in", { value: "" }), /empty/);
  await assert.rejects(app.send("other", { value: "" }), /does not use the topic "other"/);
});

Deno.test("calling stream() outside an application throws an error that mentions sluice stream run", () => {
  assert.throws(() => stream("in"), /"sluice stream run", or declare it in start/);
});

Deno.test("a wall-clock timer in testStream fires when advance() moves the test clock past its interval", async () => {
  const app = await testStream(() => {
    stream("in", { value: "text" }).process<string, number>((context) => {
      context.schedule("1m", "wall", (now) => context.forward({ key: "now", value: now }));
      return () => {};
    }).to("out");
  }, { startMs: 1000 });
  await app.advance("59s");
  assert.deepEqual(app.read("out"), []);
  await app.advance("1s");
  assert.deepEqual(app.read("out").map(({ value }) => value), [61_000]);
});

Deno.test("sluice stream test prints the application's output, reports failing input lines by number, and exits with code 1", async () => {
  const input = [
    '{"key":"1","value":{"customer":"ann","total":170},"timestamp":1000}',
    '{"key":"2","value":"no order","timestamp":2000}',
    '{"topic":"others","value":"x"}',
    '{"topic":"orders","key":"3","value":{"customer":"bob","total":7},"timestamp":3000}',
    "null",
  ].join("\n");
  const result = await runCommand(["stream", "test", application, "--format", "%t %o %k %v"], { input });
  assert.equal(result.code, 1, result.stderr);
  assert.deepEqual(result.stdout.trimEnd().split("\n"), [
    'large-orders 0 1 {"customer":"ann","total":170}',
    'spent 0 {"key":"ann","start":0,"end":300000} 170',
    'spent 1 {"key":"bob","start":0,"end":300000} 7',
  ]);
  assert.match(result.stderr, /line 2: .*JSON/);
  assert.match(
    result.stderr,
    /line 3: the application does not read "others"; the input topics of the application are orders/,
  );
  assert.match(result.stderr, /line 5: expected an object such as/);
});

Deno.test("an error thrown while an application loads is printed with its file and line, even if the file is named main.ts", async () => {
  const file = `${Deno.makeTempDirSync()}/main.ts`;
  Deno.writeTextFileSync(file, 'throw new Error("no settings");');
  const { stderr } = await runCommand(["stream", "test", file], { input: "" });
  assert.match(stderr, /main\.ts: no settings\n {2}at .*main\.ts:1:7/);
});

Deno.test("an error thrown by an application's function is printed with its line in the application's file", async () => {
  const testOf = async (operator: string) => {
    const folder = Deno.makeTempDirSync();
    Deno.writeTextFileSync(
      `${folder}/app.ts`,
      `import { stream } from "sluice/stream";\nstream("in").${operator}.to("out");`,
    );
    return (await runCommand(["stream", "test", `${folder}/app.ts`], { input: 'no JSON\n{"value":1}' }))
      .stderr;
  };
  const lines = await testOf('mapValues(() => { throw new Error("bad luck"); })');
  assert.match(lines, /line 1: it is not JSON[^]*line 2: bad luck\n {2}at .*app\.ts:2:/);
  const start = await testOf('process(() => { throw new Error("no settings"); })');
  assert.match(start, /^sluice stream test: no settings\n {2}at .*app\.ts:2:.*\n$/);
});

Deno.test("an application that imports the type KStream as a value gets an error that suggests a type import", async () => {
  const file = `${Deno.makeTempDirSync()}/app.ts`;
  Deno.writeTextFileSync(file, 'import { KStream } from "sluice/stream"; console.log(KStream);');
  const { stderr } = await runCommand(["stream", "test", file], { input: "" });
  assert.match(
    stderr,
    /app\.ts:1:10: "KStream" is not exported by "sluice\/stream".*\nTypes are .* import { stream, type KStream }/,
  );
});

Deno.test("sluice stream test prints the records of an output topic whose name begins with test", async () => {
  const file = `${Deno.makeTempDirSync()}/copy.ts`;
  Deno.writeTextFileSync(file, 'import { stream } from "sluice/stream"; stream("in").to("test-out");');
  const result = await runCommand(["stream", "test", file, "--format", "%t %v"], { input: '{"value":1}' });
  assert.equal(result.stdout, "test-out 1\n", result.stderr);
});

Deno.test("in testStream, a stream-table join emits the record combined with the table row of its key", async () => {
  const app = await testStream(() => {
    const users = table<{ city: string }>("users");
    stream<number>("visits").join(users, (count, user) => ({ count, city: user.city })).to("cities");
  });
  await app.send("users", { key: "ann", value: { city: "Rome" } });
  await app.send("visits", { key: "ann", value: 3 });
  assert.deepEqual(app.read("cities").map(({ value }) => value), [{ count: 3, city: "Rome" }]);
});

Deno.test("read() returns keys and values as the application wrote them", async () => {
  const digits = new Decimal("0.12345678901234567891");
  const texts = ["10115", "1.10", "null", '{"a":1}', "ann"];
  for (const written of [...texts, Uint8Array.of(255), { n: 2n ** 60n + 1n }, [digits], 1e20]) {
    const app = await testStream(() =>
      stream("in", { value: "text" }).map(() => [written, written]).to("out")
    );
    await app.send("in", { value: "a" });
    const [{ key, value }] = app.read("out") as [TestOutput<unknown, unknown>];
    assert.deepEqual([key, value, app.warnings], [written, written, []]);
  }
});

Deno.test("read() decodes each record with the serde of the sink that wrote it", async () => {
  const app = await testStream(() => {
    const numbers = stream<number>("in");
    numbers.mapValues((one) => one).to(() => "out", { value: "int" });
    numbers.mapValues((one) => BigInt(one) ** 20n).to("out");
  });
  await app.send("in", { value: 7 });
  assert.deepEqual(app.read("out").map(({ value }) => value), [7, 7n ** 20n]);
});

Deno.test("forward() with headers that are not an array fails with an error that states the expected form", async () => {
  const app = await testStream(() =>
    stream("in").process(({ forward }) => (record) => forward({ ...record, headers: { n: "1" } as never }))
      .to("out")
  );
  await assert.rejects(app.send("in", { key: "k", value: 1 }), /headers are not a list; expected/);
});

Deno.test("read() decodes a topic with the serde of the sink that names it, not that of a sink with a dynamic topic", async () => {
  const app = await testStream(() => {
    stream<string>("other").to(() => "elsewhere", { value: "text" });
    stream("in").to("out");
  });
  await app.send("in", { value: { id: 1 } });
  assert.deepEqual(app.read("out").map(({ value }) => value), [{ id: 1 }]);
});
