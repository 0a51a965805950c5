/** `sluice/client` alone: small, without dependencies, and fit for the bundlers of serverless functions. */

import assert from "node:assert/strict";
import { bunPath } from "../../../scripts/runtimes.ts";
import { freePort } from "../../../scripts/testing/free_ports.ts";
import { bootstrapOf, startBroker, temporaryDirectory } from "../../harness/broker.ts";
import { IS_LONG } from "../../harness/sample.ts";
import { bytesIn, clientTarball, emptyPlace, run } from "./place.ts";

const HANDLER = `import { connect } from "sluice/client";
  connect(process.argv[2], { compression: "zstd", configs: JSON.parse(process.argv[4] ?? "{}") }).then(async (kafka) => {
    const topic = process.argv[3];
    await kafka.admin.createTopic({ topic });
    await kafka.send(topic, { value: "tea" });
    for await (const { value } of kafka.consume(topic, { from: "start" })) {
      console.log(value);
      break;
    }
    await kafka.close();
  });`;

const UNREACHABLE = `import { connect } from "sluice/client";
  await connect(process.argv[2], { timeout: 100 });`;

const esbuild = [
  "npx",
  "esbuild",
  "handler.mjs",
  "--bundle",
  "--minify",
  "--platform=node",
  "--log-level=warning",
] as const;

/** For each bundler, the file that it writes into `folder` and its command. */
const BUNDLERS = {
  esbuild: (folder: string) => ["handler.cjs", [...esbuild, `--outfile=${folder}/handler.cjs`]] as const,
  "esbuild-module": (folder: string) =>
    ["handler.mjs", [...esbuild, "--format=esm", `--outfile=${folder}/handler.mjs`]] as const,
  webpack: (folder: string) =>
    ["main.js", [
      "npx",
      "webpack",
      "./handler.mjs",
      "--target=node",
      "--mode=none",
      `--output-path=${folder}`,
    ]] as const,
  vite: (folder: string) =>
    ["handler.mjs", ["npx", "vite", "build", "--ssr=handler.mjs", `--outDir=${folder}`]] as const,
  bun: (folder: string) =>
    ["handler.mjs", [
      bunPath(),
      "build",
      "handler.mjs",
      "--target=node",
      `--outfile=${folder}/handler.mjs`,
    ]] as const,
};

Deno.test("install: the standalone client needs no other package and no home directory, and can be bundled", async (t) => {
  await using broker = await startBroker();
  const bootstrap = bootstrapOf(broker.address);
  const place = emptyPlace();
  const write = (name: string, text: string) => Deno.writeTextFileSync(`${place.cwd}/${name}`, text);
  write("package.json", '{ "private": true }');
  write("handler.mjs", HANDLER);
  write("vite.config.mjs", "export default { ssr: { noExternal: true } };");
  await run(["npm", "install", `sluice@file:${await clientTarball()}`], place);
  const names = Array.from(Deno.readDirSync(`${place.cwd}/node_modules`), ({ name }) => name);
  assert.deepEqual(names.filter((name) => !name.startsWith(".")), ["sluice"]);
  assert(bytesIn(`${place.cwd}/node_modules`) < 4.5e6);

  const env = { HOME: "/dev/null", XDG_CACHE_HOME: "/dev/null", TMPDIR: "/dev/null" };
  assert.equal(await run(["node", "handler.mjs", bootstrap, "plain"], { ...place, env }), "tea\n");
  write("unreachable.mjs", UNREACHABLE);
  await assert.rejects(
    run(["node", "unreachable.mjs", `127.0.0.1:${freePort()}`], place),
    ({ message }: Error) => {
      assert(message.length < 5_000, `an uncaught error has printed ${message.length} characters`);
      assert.match(message, /at throwPublic .*\[cause\]: UnreachableError/s);
      return true;
    },
  );

  const large = IS_LONG ? ["webpack@5.114.6", "webpack-cli@8.1.2", "vite@8.4.6"] : [];
  await run(["npm", "install", "esbuild@0.28.2", ...large], place);
  for (const [name, bundler] of Object.entries(BUNDLERS)) {
    if (!IS_LONG && ["webpack", "vite"].includes(name)) continue;
    await t.step(name, async () => {
      const cwd = temporaryDirectory();
      const [file, command] = bundler(cwd);
      await run(command, place);
      assert.equal(await run(["node", file, bootstrap, name], { cwd, env }), "tea\n");
      if (name !== "esbuild") return;
      assert(bytesIn(cwd) < 1.5e6, `${bytesIn(cwd)} bytes`);
      // A store that is neither PEM nor JKS is read as PKCS#12.
      Deno.writeTextFileSync(`${cwd}/trust.p12`, "0");
      const configs = JSON.stringify({
        "ssl.truststore.location": "trust.p12",
        "ssl.truststore.type": "PKCS12",
      });
      await assert.rejects(
        run(["node", file, bootstrap, name, configs], { cwd, env }),
        /cannot read PKCS#12 key stores; use PEM/,
      );
    });
  }
});
