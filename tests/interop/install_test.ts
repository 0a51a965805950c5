/**
 * What people install with npm and Bun runs by itself: from a packed file and from a git URL, in an empty folder, when
 * the checkout that it came from is gone.
 */

import assert from "node:assert/strict";
import npm from "../../package.json" with { type: "json" };
import { temporaryDirectory } from "../harness/broker.ts";
import { tryFeatures, tryOneRecord } from "../../scripts/trial/main.ts";
import { exists } from "../../scripts/checks/check.ts";
import { bunCommand, denoPath, hasProgram, oldestNodeCommand } from "../../scripts/runtimes.ts";

const root = new URL("../../", import.meta.url).pathname;

interface Place {
  /** Where commands run. */
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
}

async function run([program, ...args]: readonly [string, ...string[]], place: Place): Promise<string> {
  const child = new Deno.Command(program, { args, ...place, stdin: "null" });
  const { success, stdout, stderr } = await child.output();
  const decoder = new TextDecoder();
  assert(success, `${program} ${args.join(" ")}: ${decoder.decode(stdout)}${decoder.decode(stderr)}`);
  return decoder.decode(stdout);
}

/** An empty folder, into which npm and Bun install what they call global. */
function emptyPlace(): Place {
  const cwd = temporaryDirectory();
  return {
    cwd,
    env: {
      npm_config_audit: "false",
      npm_config_prefer_offline: "true",
      npm_config_prefix: `${cwd}/npm`,
      BUN_INSTALL: `${cwd}/bun`,
      PATH: `${cwd}/npm/bin:${cwd}/bun/bin:${Deno.env.get("PATH") ?? ""}`,
    },
  };
}

/** A clone that a test may throw away. */
async function cloneIn(place: Place): Promise<string> {
  const clone = `${place.cwd}/checkout`;
  await run(["git", "clone", "--quiet", root, clone], place);
  return clone;
}

/** The path of the oldest Node that the package is for. */
async function oldestNode(place: Place): Promise<string> {
  return (await run([...oldestNodeCommand(), "--print", "process.execPath"], place)).trim();
}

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

Deno.test("install: npm takes a packed file, and its sources are translated once", async () => {
  const place = emptyPlace();
  await run(["npm", "install", "--global", await packedFile()], place);
  assert.match(
    Deno.realPathSync(`${place.cwd}/npm/bin/sluice`),
    /\/sluice\.js$/,
    "Windows needs a plain first line",
  );
  await tryFeatures([await oldestNode(place), `${place.cwd}/npm/bin/sluice`]);

  const installed = `${place.cwd}/npm/lib/node_modules/sluice`;
  const bundles = `${installed}/node_modules/.cache/sluice`;
  const [made, ...others] = Array.from(Deno.readDirSync(bundles), ({ name }) => name);
  assert.deepEqual(others, []);
  // The bundle is what runs, until a source changes.
  Deno.writeTextFileSync(`${bundles}/${made}/main.ts.mjs`, 'console.log("bundle");');
  assert.equal(await run(["sluice", "--version"], place), "bundle\n");
  Deno.writeTextFileSync(`${installed}/src/core/version.ts`, 'export const VERSION = "0.2.0";\n');
  assert.equal(await run(["sluice", "--version"], place), "sluice 0.2.0\n");

  // The same where nothing can be kept.
  Deno.removeSync(bundles, { recursive: true });
  Deno.writeTextFileSync(bundles, "");
  const env = { ...place.env, XDG_CACHE_HOME: "/dev/null" };
  assert.equal(await run(["sluice", "--version"], { ...place, env }), "sluice 0.2.0\n");
  assert.match(await run(["sluice", "help", "limits"], { ...place, env }), /^Limits\n/);
  // And where only the user's cache takes it.
  const cache = { ...place.env, XDG_CACHE_HOME: `${place.cwd}/cache` };
  assert.equal(await run(["sluice", "--version"], { ...place, env: cache }), "sluice 0.2.0\n");
  assert.equal(Array.from(Deno.readDirSync(`${place.cwd}/cache/sluice/bundles`)).length, 1);
});

const PROGRAM = `const broker = await startBroker({ log: (line) => lines.push(line) });
  await broker.stop();
  console.log(/^127\\.0\\.0\\.1:\\d+$/.test(broker.bootstrap), lines.some((line) => line.includes("registered")));`;

Deno.test("install: programs get the libraries in modules, CommonJS, Jest, Deno and TypeScript", async () => {
  const place = emptyPlace();
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${place.cwd}/${name}`, text);
  write("package.json", '{ "private": true, "jest": { "testMatch": ["**/jest.js"] } }');
  await run(["npm", "install", await packedFile(), "jest@30.5.2"], place);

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
    const { stream, testStream } = require("sluice/stream");
    test("counts", async () => {
      const app = await testStream(() => stream(/^in$/).groupByKey().aggregate(() => new Set(), (all, n) => all.add(n)).to("out"));
      await app.send("in", { key: "a", value: 1 });
      expect(app.read("out")).toMatchObject([{ key: "a", value: [1] }]);
    });`,
  );
  await run(["npx", "jest"], place);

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
    const runtime of [[await oldestNode(place)], bunCommand(), [denoPath(), "run", "--quiet", "-A"]] as const
  ) {
    assert.equal(await run([...runtime, "service.mjs"], place), "1 1\nnull\n");
  }

  // Without the types of Node.
  const typed = `import { startBroker } from "sluice";
    export const port: Promise<number> = startBroker({ log: "debug" }).then((broker) => broker.port);
    // @ts-expect-error: a port is a number.
    void startBroker({ port: "9092" });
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

Deno.test("install: npm takes a git URL, and needs the checkout no more", async () => {
  const place = emptyPlace();
  const clone = await cloneIn(place);
  await run(["npm", "install", "--global", `git+file://${clone}`], place);
  await Deno.remove(clone, { recursive: true });
  // npm packs the clone, so its files are those of the packed file, whose features are all tried.
  await tryOneRecord([`${place.cwd}/npm/bin/sluice`], {});
});

Deno.test("install: Bun takes a git URL, and needs neither the checkout nor Node", async () => {
  const place = emptyPlace();
  const clone = await cloneIn(place);
  await run([...bunCommand(), "add", "--global", `git+file://${clone}`], place);
  await Deno.remove(clone, { recursive: true });
  const sluice = `${place.cwd}/bun/bin/sluice`;
  await tryOneRecord([sluice], {});

  const bun = await run([...bunCommand(), "--print", "process.execPath"], place);
  Deno.symlinkSync(bun.trim(), `${place.cwd}/bun/bin/bun`);
  const env = { PATH: `${place.cwd}/bun/bin` };
  assert.match(await run([sluice, "--version", "--verbose"], { ...place, env }), /^sluice .*\nruntime: Bun /);
  await tryFeatures([sluice], { env });
});

Deno.test("install: pnpm and Yarn link a command that Windows can start", () => {
  // They skip names with a folder, and their launchers for Windows call the program of the first line.
  const linked = Object.entries(npm.bin).filter(([name]) => !name.includes("/"));
  const firstLine = (path: string) => Deno.readTextFileSync(root + path).split("\n")[0];
  assert.deepEqual(linked.map(([name, path]) => [name, firstLine(path)]), [[
    "sluice",
    "#!/usr/bin/env node",
  ]]);
});

Deno.test("install: npx runs a git URL without installing it", async () => {
  const place = emptyPlace();
  const clone = await cloneIn(place);
  assert.match(await run(["npx", "-y", `git+file://${clone}`, "--version"], place), /^sluice \d/);
});

Deno.test("install: the files that an image is built from are enough to compile", async () => {
  const place = emptyPlace();
  const left = Deno.readTextFileSync(`${root}scripts/deploy/Dockerfile.dockerignore`).trim().split("\n");
  const clone = await cloneIn(place);
  for (const path of left) await Deno.remove(`${clone}/${path}`, { recursive: true }).catch(() => {});
  const task = ["task", "compile", "--no-trial", "--output", `${place.cwd}/sluice`];
  await run([denoPath(), ...task], { ...place, cwd: clone });
  assert.match(await run([`${place.cwd}/sluice`, "--version"], place), /^sluice \d/);
});

Deno.test({
  name: "install: a Debian package holds the program, its service and its settings",
  // The gate has compiled it.
  ignore: !exists("dist/sluice"),
}, async () => {
  const place = emptyPlace();
  const file = await run([denoPath(), "run", "-A", "scripts/package_deb.ts"], { ...place, cwd: root });
  await run(["dpkg-deb", "--extract", file.trim(), "package"], place);
  assert.match(await run([`${place.cwd}/package/usr/bin/sluice`, "--version"], place), /^sluice \d/);
  assert.match(await run(["dpkg-deb", "--field", file.trim(), "Description"], place), /runtime is Bun \d/);
  const unit = Deno.readTextFileSync(`${place.cwd}/package/usr/lib/systemd/system/sluice.service`);
  const settings = /--config (\S+)/.exec(unit)?.[1];
  assert.match(Deno.readTextFileSync(`${place.cwd}/package${settings}`), /^log\.dirs=/m);
});

Deno.test({
  name:
    "install: an upgrade of the Debian package leaves disabled what was disabled, and purging leaves records",
  ignore: !hasProgram("deb-systemd-helper", ["--help"]),
}, async () => {
  const place = emptyPlace();
  const system = `${place.cwd}/system`;
  const write = (path: string, text: string) => {
    Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
    Deno.writeTextFileSync(path, text, { mode: 0o755 });
  };
  Deno.mkdirSync(`${system}/run/systemd/system`, { recursive: true });
  write(
    `${system}/usr/lib/systemd/system/sluice.service`,
    Deno.readTextFileSync(`${root}scripts/deploy/sluice.service`),
  );
  for (const name of ["adduser", "install", "systemctl", "deb-systemd-invoke"]) {
    write(`${place.cwd}/programs/${name}`, `#!/bin/sh\necho "$(basename "$0") $*" >>"${place.cwd}/calls"\n`);
  }
  const env = {
    PATH: `${place.cwd}/programs:${Deno.env.get("PATH")}`,
    DPKG_ROOT: system,
    DPKG_MAINTSCRIPT_PACKAGE: "sluice",
  };
  const script = (name: string, ...args: string[]) =>
    run(["sh", `${root}scripts/deploy/debian/${name}`, ...args], { ...place, env });
  const link = `${system}/etc/systemd/system/multi-user.target.wants/sluice.service`;
  const isEnabled = () => Array.from(Deno.readDirSync(link.slice(0, link.lastIndexOf("/")))).length > 0;
  const invoked = () => {
    const calls = Deno.readTextFileSync(`${place.cwd}/calls`).split("\n");
    return calls.filter((call) => call.startsWith("deb-systemd-invoke")).map((call) => call.split(" ")[1]);
  };

  await script("postinst", "configure", "");
  assert.equal(isEnabled(), true);
  await script("prerm", "upgrade", "0.2.0");
  await script("postinst", "configure", "0.1.0");
  assert.equal(isEnabled(), true);
  assert.deepEqual(invoked(), ["start", "restart"]);

  Deno.removeSync(link);
  await script("postinst", "configure", "0.1.0");
  assert.equal(isEnabled(), false);

  await script("prerm", "remove");
  assert.equal(invoked().at(-1), "stop");
  Deno.mkdirSync(`${system}/var/lib/sluice`, { recursive: true });
  await script("postrm", "purge");
  assert(Deno.statSync(`${system}/var/lib/sluice`).isDirectory);
});

Deno.test("install: the command of the image leaves its settings to the environment", () => {
  const command = /^CMD (.*)$/m.exec(Deno.readTextFileSync(`${root}scripts/deploy/Dockerfile`))?.[1];
  assert.deepEqual(JSON.parse(command ?? ""), ["broker"]);
});
