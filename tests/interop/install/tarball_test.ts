/** What people install from the tarball runs by itself, in an empty folder, on every runtime. */

import assert from "node:assert/strict";
import npm from "../../../package.json" with { type: "json" };
import { root } from "../../../scripts/checks/check.ts";
import { bunPath, denoPath } from "../../../scripts/runtimes.ts";
import { tryFeatures } from "../../../scripts/trial/main.ts";
import { IS_LONG } from "../../harness/sample.ts";
import { bytesIn, emptyPlace, run } from "./place.ts";

let packed: Promise<string> | undefined;

/** Packs the sources as npm publishes them, and returns the file. */
function packedFile(): Promise<string> {
  return packed ??= (async () => {
    const place = emptyPlace();
    await run(["npm", "pack", "--pack-destination", place.cwd, root], { ...place, cwd: root });
    const names = Array.from(Deno.readDirSync(place.cwd), ({ name }) => name);
    return `${place.cwd}/${names.find((name) => name.endsWith(".tgz"))}`;
  })();
}

Deno.test("install: the npm tarball takes less than 45 MB when installed, and running the sluice command builds no further files", async () => {
  const manifest = Deno.readTextFileSync(`${root}package.json`);
  const place = emptyPlace();
  await run(["npm", "install", "--global", await packedFile()], place);
  assert.equal(Deno.readTextFileSync(`${root}package.json`), manifest);
  assert.match(Deno.realPathSync(`${place.cwd}/npm/bin/sluice`), /\/sluice\.js$/);
  const installed = Deno.readTextFileSync(`${place.cwd}/npm/lib/node_modules/sluice/package.json`);
  assert.equal(JSON.parse(installed).scripts.prepare, undefined, "npm warns about a prepare script");
  const installedBytes = bytesIn(place.cwd);
  assert(installedBytes < 45e6, `${installedBytes} bytes`);

  const env = { HOME: "/dev/null", XDG_CACHE_HOME: "/dev/null" };
  assert.match(
    await run(["sluice", "help", "limits"], { ...place, env: { ...place.env, ...env } }),
    /^Limits\n/,
  );
  await tryFeatures(["node", `${place.cwd}/npm/bin/sluice`]);
  assert.equal(bytesIn(place.cwd), installedBytes);
});

const PROGRAM = `const broker = await startBroker({ log: (line) => lines.push(line) });
  await broker.stop();
  console.log(/^127\\.0\\.0\\.1:\\d+$/.test(broker.bootstrap), lines.some((line) => line.includes("registered")));`;

Deno.test("install: the libraries load from ES modules, CommonJS, Jest, Deno and TypeScript", async () => {
  const place = emptyPlace();
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${place.cwd}/${name}`, text);
  write("package.json", '{ "private": true, "jest": { "testMatch": ["**/jest.js"] } }');
  await run(["npm", "install", await packedFile(), "jest@30.5.2", "vitest@5.1.2"], place);

  const module = `import { startBroker } from "sluice";\nconst lines = [];\n${PROGRAM}`;
  write("program.mjs", module);
  assert.equal(await run(["node", "program.mjs"], place), "true true\n");
  assert.equal(await run([denoPath(), "run", "--quiet", "-A", "program.mjs"], place), "true true\n");
  const required = 'const { startBroker } = require("sluice");\nconst lines = [];\n';
  write("program.cjs", `${required}(async () => {\n${PROGRAM}\n})();`);
  assert.equal(await run(["node", "program.cjs"], place), "true true\n");
  write(
    "jest.js",
    `${required}test("serves", async () => {
      const broker = await startBroker();
      const { connect, isKafkaError } = require("sluice/client");
      const kafka = await connect(broker.bootstrap);
      await kafka.send("jest", { value: new Uint8Array(1), headers: { raw: new Uint8Array(1) } });
      expect(await kafka.admin.createTopic({ topic: "jest", configs: {} }).catch(isKafkaError)).toBe(true);
      await kafka.close();
      await broker.stop();
      expect(broker.port).toBeGreaterThan(0);
    }, 60_000);
    test("under Jest, a node of a test cluster can be killed and restarted, and starting it twice is rejected", async () => {
      const cluster = await startBroker({ brokers: 1, configs: { "num.partitions": 2 } });
      await cluster.node(1).kill();
      await cluster.node(1).start();
      expect(await cluster.admin.listFaults()).toStrictEqual([]);
      await expect(cluster.node(1).start()).rejects.toBeInstanceOf(Error);
      await cluster.stop();
    }, 60_000);
    test("under Jest, values and errors returned by the client are instances of the sandbox's own classes", async () => {
      const broker = await startBroker();
      const kafka = await require("sluice/client").connect(broker.bootstrap, { onWarning() {} });
      const schema = '{"type":"record","name":"Order","fields":[{"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}}]}';
      const avro = { value: { typed: true, writer: { type: "AVRO", schema } } };
      const first = async (...args) => { for await (const record of kafka.consume(...args)) return record; };
      expect(await kafka.send("plain", { value: '{ "a": [1] }' }, { value: "text" })).toStrictEqual({ partition: 0, offset: 0 });
      await kafka.send("orders", { value: { at: new Date(5) } }, avro);
      const plain = await first("plain");
      expect([plain.value, plain.headers]).toStrictEqual([{ a: [1] }, {}]);
      expect((await first("orders", avro)).value).toStrictEqual({ at: new Date(5) });
      await kafka.send("copies", plain);
      expect((await first("copies", { value: "text" })).value).toBe('{ "a": [1] }');
      const job = await new Promise((resolve) => kafka.work("orders", avro, resolve));
      expect(job.value.at).toBeInstanceOf(Date);
      await expect(kafka.admin.createTopic({ topic: "plain" })).rejects.toBeInstanceOf(Error);
      await expect(first("plain", avro)).rejects.toMatchObject({ code: "INVALID_RECORD", record: { offset: 0 } });
      expect(() => kafka.consume([])).toThrow(TypeError);
      await kafka.close();
      await broker.stop();
    }, 60_000);
    const { stream, testStream } = require("sluice/stream");
    test("counts", async () => {
      const app = await testStream(() => stream(/^in$/).groupByKey().aggregate(() => new Set(), (all, n) => all.add(n)).to("out"));
      await app.send("in", { key: "a", value: 1 });
      expect(app.read("out")).toMatchObject([{ key: "a", value: [1] }]);
    });`,
  );
  await run(["npx", "jest"], place);
  write(
    "timers.test.mjs",
    `import { expect, test, vi } from "vitest";
    import { startBroker } from "sluice";
    import { connect } from "sluice/client";
    vi.useFakeTimers();
    test("with the test runner's fake timers enabled, the test broker starts and the client sends and processes a job", async () => {
      const broker = await startBroker();
      const kafka = await connect(broker.bootstrap, { linger: 5 });
      await kafka.send("jobs", { value: 1 });
      expect(await new Promise((resolve) => kafka.work("jobs", {}, (job) => resolve(job.value)))).toBe(1);
      await kafka.close();
      await broker.stop();
    }, 60_000);`,
  );
  await run(["npx", "vitest", "run"], place);

  write(
    "service.mjs",
    `import { startBroker } from "sluice";
    import { connect } from "sluice/client";
    import { start, stream } from "sluice/stream";
    const broker = await startBroker();
    const kafka = await connect(broker.bootstrap, { compression: "zstd" });
    await kafka.admin.createTopic({ topic: "in" });
    await kafka.transaction("id", ({ send }) => send("jobs", { value: { id: 1 } }));
    for await (const { value } of kafka.consume("jobs", { group: "readers" })) {
      console.log(value.id, await new Promise((resolve) => kafka.work("jobs", {}, (job) => resolve(job.value.id))));
      break;
    }
    await kafka.close();
    const declare = () => stream("in").groupByKey().count({ store: "counts" });
    const app = await start(declare, { bootstrap: broker.bootstrap, applicationId: "app", stateDir: "state" });
    console.log(await app.store("counts").get("a"));
    await app.stop();
    await broker.stop();`,
  );
  for (
    const runtime of [["node"], [bunPath()], [denoPath(), "run", "--quiet", "-A"]] as const
  ) {
    assert.equal(await run([...runtime, "service.mjs"], place), "1 1\nnull\n");
  }

  // Without the types of Node.
  const typed = `import { startBroker } from "sluice";
    export const port: Promise<number> = startBroker({ log: "debug" }).then((broker) => broker.port);
    // @ts-expect-error: a port is a number.
    void startBroker({ port: "9092" });
    export const leader: Promise<number> = startBroker({ brokers: 3 }).then((cluster) => cluster.moveLeader("orders"));
    export const faults = startBroker().then((broker) => broker.admin.addFault({ api: "produce", count: 1 }));
    import { connect } from "sluice/client";
    export const total = connect("host").then(async (kafka): Promise<number> => {
      const { partitions } = await kafka.admin.createTopic({ topic: "orders" });
      const [sent] = await kafka.send("orders", [{ value: { total: partitions } }], { value: "schema" });
      // @ts-expect-error: the option is called group.
      kafka.consume("orders", { groupId: "billing" });
      for await (const { value } of kafka.consume<{ total: number }>("orders")) return value.total;
      return sent.offset;
    });
    import { stream } from "sluice/stream";
    // @ts-expect-error: a removed row has no value.
    stream<string>("in").groupByKey().count().toStream().mapValues((count) => count + 1);`;
  for (const name of ["typed.ts", "typed.mts"]) write(name, typed);
  const compiler = `${root}node_modules/typescript/bin/tsc`;
  for (const [module, resolution] of [["node16", "node16"], ["esnext", "bundler"]]) {
    const options = { noEmit: true, strict: true, types: [], target: "es2022", lib: ["es2022"], module };
    const compilerOptions = { ...options, moduleResolution: resolution };
    write("tsconfig.json", JSON.stringify({ compilerOptions, files: ["typed.ts", "typed.mts"] }));
    await run(["node", compiler, "--project", "."], place);
  }
});

for (
  const [name, add] of [
    ["pnpm", ["npx", "-y", "pnpm@12.32.0", "add"]],
    ["Yarn", ["npx", "-y", "yarn@1.22.22", "add", "--cache-folder", "cache"]],
    ["Bun", [bunPath(), "add"]],
  ] as const
) {
  Deno.test(
    `install: ${name} installs the npm tarball, and the installed sluice command runs a stream application`,
    { ignore: name !== "Bun" && !IS_LONG },
    async () => {
      const place = emptyPlace();
      Deno.writeTextFileSync(`${place.cwd}/package.json`, '{ "private": true }');
      await run([...add, await packedFile()], place);
      // The command that Bun links needs a `bun` on the PATH, and npm's file has another name.
      Deno.mkdirSync(`${place.cwd}/bun/bin`, { recursive: true });
      Deno.symlinkSync(bunPath(), `${place.cwd}/bun/bin/bun`);
      Deno.writeTextFileSync(
        `${place.cwd}/app.ts`,
        'import { stream } from "sluice/stream"; stream("in").to("out");',
      );
      const line = `echo '{ "value": { "tea": 1 } }' | node_modules/.bin/sluice stream test app.ts`;
      const { topic, value } = JSON.parse(await run(["sh", "-c", line], place));
      assert.deepEqual([topic, JSON.parse(value)], ["out", { tea: 1 }]);
    },
  );
}

Deno.test("install: every bin entry has a /usr/bin/env node or bun shebang, which Windows launchers can run", () => {
  // Their launchers for Windows call the program that the first line names, and Windows has no shell at /bin/sh.
  const firstLine = (path: string) => Deno.readTextFileSync(root + path).split("\n")[0];
  assert.deepEqual(Object.entries(npm.bin).map(([name, path]) => [name, firstLine(path)]), [
    ["bun/sluice", "#!/usr/bin/env bun"],
    ["sluice", "#!/usr/bin/env node"],
    ["npm/sluice", "#!/usr/bin/env node"],
  ]);
});
