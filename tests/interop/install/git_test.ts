/** What people install from a git URL runs by itself, when the checkout that it came from is gone. */

import assert from "node:assert/strict";
import { root } from "../../../scripts/checks/check.ts";
import { bunPath } from "../../../scripts/runtimes.ts";
import { tryFeatures } from "../../../scripts/trial/main.ts";
import { IS_LONG, sized } from "../../harness/sample.ts";
import { cloneIn, freshPlace, NPM_VERSIONS, run } from "./place.ts";

/** In the gate, tarball_test.ts tries all features of the package. These need more of a checkout than its modules. */
const only = sized({ gate: /dashboard|stream program/, long: /./ });

const README = Deno.readTextFileSync(`${root}README.md`);
const [README_COMMAND] = /npm install [^`]*git\+file[^`]*/.exec(README)!;
const [README_DENO] = /npx -y deno@\S+/.exec(README)!;

for (const version of NPM_VERSIONS) {
  Deno.test(`install: npm ${version} installs from the README's git URL on a fresh machine, and the command runs after the clone is deleted`, async () => {
    const place = await freshPlace(version);
    const clone = await cloneIn(place);
    const commit = await run(["git", "rev-parse", "--short=8", "HEAD"], { ...place, cwd: clone });
    await run(["sh", "-c", README_COMMAND], { ...place, cwd: clone });
    await Deno.remove(clone, { recursive: true });
    assert.match(
      await run(["sluice", "--version", "--verbose"], place),
      new RegExp(`^build: .*-${commit}`, "m"),
    );
    assert.match(await run(["sh", "-c", `${README_DENO} --version`], place), /^deno \d/);
    await tryFeatures([`${place.cwd}/npm/bin/sluice`], { only });
  });
}

Deno.test("install: after bun add --global from a git URL, the sluice command runs without the checkout and without Node.js", async () => {
  const place = await freshPlace();
  const clone = await cloneIn(place);
  await run([bunPath(), "add", "--global", `git+file://${clone}`], place);
  await Deno.remove(clone, { recursive: true });
  const sluice = `${place.cwd}/bun/bin/sluice`;
  Deno.symlinkSync(bunPath(), `${place.cwd}/bun/bin/bun`);
  const env = { PATH: `${place.cwd}/bun/bin` };
  assert.match(await run([sluice, "--version", "--verbose"], { ...place, env }), /^sluice .*\nruntime: Bun /);
  await tryFeatures([sluice], { env, only });

  const project = { ...place, cwd: `${place.cwd}/bun/install/global` };
  const program = `const broker = await require("sluice").startBroker();
    const kafka = await require("sluice/client").connect(broker.bootstrap);
    console.log((await kafka.send("t", { value: 1 })).offset, typeof require("sluice/stream").table);
    await kafka.close();
    await broker.stop();`;
  assert.equal(await run([bunPath(), "--eval", program], project), "0 function\n");
  await assert.rejects(run(["node", sluice], place), /is not built.*allow that script, install the tarball/);
});

// These build the package once more each.
Deno.test("install: npx runs the sluice command from a git URL without a prior installation", {
  ignore: !IS_LONG,
}, async () => {
  const place = await freshPlace();
  const clone = await cloneIn(place);
  assert.match(
    await run(["npx", "-y", "--allow-git=all", `git+file://${clone}`, "--version"], place),
    /^sluice \d/,
  );
});

for (
  const [name, ...add] of [
    ["pnpm", "pnpm@12.32.0", "add", "--allow-build=sluice@URL"],
    ["Yarn", "yarn@1.22.22", "add", "--cache-folder", "cache"],
  ] as const
) {
  Deno.test(
    `install: ${name} installs the package from a git URL, and the installed sluice command prints its version`,
    { ignore: !IS_LONG },
    async () => {
      const place = await freshPlace();
      Deno.writeTextFileSync(`${place.cwd}/package.json`, '{ "private": true }');
      const url = `git+file://${await cloneIn(place)}`;
      await run(["npx", "-y", ...add.map((word) => word.replace("URL", url)), url], place);
      assert.match(await run([`${place.cwd}/node_modules/.bin/sluice`, "--version"], place), /^sluice \d/);
    },
  );
}
