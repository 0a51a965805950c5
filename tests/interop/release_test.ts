/** What a release is made with: Deno's bundle, the trial that decides about a build, and the install script. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { root, runProgram } from "../../scripts/checks/check.ts";
import { BUNDLE_ADDON, BUNDLE_ENTRY, bundleForDeno } from "../../scripts/build/deno_bundle.ts";
import { RELEASE_FILES, tagProblem } from "../../scripts/release.ts";
import { VERSION } from "../../src/common/core/version.ts";
import { denoPath } from "../../scripts/runtimes.ts";
import { tryFeatures } from "../../scripts/trial/main.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import { sluiceProgram } from "../harness/sluice_command.ts";

Deno.test("the bundle built for deno compile passes the smoke test without access to npm or remote packages", async () => {
  const folder = temporaryDirectory();
  await bundleForDeno(folder);
  await tryFeatures([
    denoPath(),
    "run",
    "-A",
    "--no-config",
    "--no-npm",
    "--no-remote",
    `${folder}/${BUNDLE_ENTRY}`,
  ]);
});

Deno.test("if the bundler's addon cannot be loaded, Deno's bundle names the temporary directory and the remedy", async () => {
  const [folder, temporary] = [temporaryDirectory(), temporaryDirectory()];
  await bundleForDeno(folder);
  // Only a compiled executable copies the addon. Loading an empty file fails at the same call as loading that copy.
  Deno.truncateSync(`${folder}/${BUNDLE_ADDON}`);
  Deno.writeTextFileSync(
    `${folder}/copy.ts`,
    'import { stream } from "sluice/stream";\nstream("in").to("out");\n',
  );
  const { success, output } = await runProgram("env", [
    `TMPDIR=${temporary}`,
    ...[denoPath(), "run", "-A", "--no-config", "--no-npm", "--no-remote", `${folder}/${BUNDLE_ENTRY}`],
    ...["stream", "test", `${folder}/copy.ts`],
  ]);
  assert.equal(success, false);
  assert(output.includes(`cannot load the bundler from the temporary directory ${temporary}: `), output);
  assert.match(output, /rolldown\.node.*read-only or mounted noexec, set TMPDIR/);
  assert.doesNotMatch(output, /npm/);
});

Deno.test("when a build lacks a codec, the smoke test fails with an error that states the failing feature and command", async () => {
  const script = 'case "$*" in *snappy*) echo "no such codec" >&2; exit 1;; esac; exec "$@"';
  await assert.rejects(
    tryFeatures(["sh", "-c", script, "-", ...sluiceProgram()]),
    /^Error: records with each codec: sluice produce codecs -z snappy .* ended with 1: no such codec$/,
  );
});

Deno.test("a release tag other than the current version is rejected, and the workflow uploads only the release files", () => {
  assert.equal(tagProblem(`v${VERSION}`), null);
  for (const tag of [undefined, VERSION, "v0.0.1"]) {
    assert.match(tagProblem(tag)!, /^invalid tag .* expected v\d/);
  }
  const workflow = Deno.readTextFileSync(`${root}.github/workflows/release.yml`);
  assert.match(workflow, /gh release create .* dist\/release\/\*\n/);
  for (const [, file] of workflow.matchAll(/ file: (\S+)/g)) assert(RELEASE_FILES.includes(file!), file);
});

Deno.test("the install script installs the downloaded executable only if its SHA-256 checksum matches", async () => {
  const name = `sluice-${Deno.build.os}-${Deno.build.arch === "aarch64" ? "arm64" : "x64"}`;
  const program = (version: string) => `#!/bin/sh\necho sluice ${version}\n`;
  const sum = createHash("sha256").update(program("1.0.0")).digest("hex");
  const files = new Map([
    [name, program("1.0.0")],
    ["SHA256SUMS", `${"0".repeat(64)}  ${name}.exe\n${sum}  ${name}\n`],
  ]);
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    const file = files.get(new URL(url).pathname.replace("/v1/", ""));
    return new Response(file, { status: file === undefined ? 404 : 200 });
  });
  const folder = `${temporaryDirectory()}/my programs`;
  const install = () =>
    runProgram("env", [
      "no_proxy=*",
      "sh",
      `${root}scripts/install.sh`,
      `http://127.0.0.1:${server.addr.port}/v1/`,
      folder,
    ]);
  assert.deepEqual(await install(), {
    success: true,
    output: `installed sluice 1.0.0 as ${folder}/sluice\nadd ${folder} to your PATH`,
  });

  for (
    const [corruption, reason] of [
      [() => files.set(name, program("6.6.6")), /invalid checksum \w+ of sluice-/],
      [() => files.delete(name), /cannot download http:.*\/v1\/sluice-/],
      [() => files.set("SHA256SUMS", ""), /has no checksum for sluice-/],
    ] as const
  ) {
    corruption();
    const { success, output } = await install();
    assert.match(output, reason);
    assert.equal(success, false);
    assert.deepEqual(Array.from(Deno.readDirSync(folder), ({ name }) => name), ["sluice"]);
    assert.equal((await runProgram(`${folder}/sluice`, [])).output, "sluice 1.0.0");
  }
});
