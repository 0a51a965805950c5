/** The documented ways to build from a clone work as the first command on a machine. git_test.ts covers git URLs. */

import assert from "node:assert/strict";
import { root } from "../../../scripts/checks/check.ts";
import { IS_LONG } from "../../harness/sample.ts";
import { cloneIn, freshPlace, NPM_VERSIONS, run } from "./place.ts";

const LINES = ["README.md", "src/manual/installation.md"]
  .flatMap((path) => Deno.readTextFileSync(root + path).split("\n"));

function documented(pattern: RegExp): string {
  const command = LINES.find((line) => /^np[mx] /.test(line) && pattern.test(line));
  assert(command !== undefined, `no documented command matches ${pattern}`);
  return command;
}

const METHODS = [{
  name: "puts the executable on the PATH, and builds the Debian package",
  commands: [
    documented(/task compile/),
    LINES.find((line) => line.startsWith("export PATH"))!,
    'mkdir -p dist && cp "$(command -v sluice)" dist/sluice',
    documented(/task package-deb/),
    "dist/sluice --version",
  ],
  expected: /\.deb\nsluice \d/,
}, {
  name: "runs the broker command from the sources",
  commands: [documented(/task start/) + " --help"],
  expected: /--data-dir/,
}, {
  name: "packs the tarball, and installs it globally and in a project",
  commands: [
    documented(/task package$/),
    documented(/install -g .*tgz/),
    documented(/install --prefix .*tgz/),
    "../npm/bin/sluice --version",
    "../shop/node_modules/.bin/sluice --version",
  ],
  expected: /^sluice \d.*\nsluice \d/m,
}];

for (const [index, { name, commands, expected }] of METHODS.entries()) {
  // All methods begin with the same npx command, so the sample gives each of them another npm.
  for (const version of IS_LONG ? NPM_VERSIONS : [NPM_VERSIONS[index % NPM_VERSIONS.length]]) {
    Deno.test(`install: on a fresh machine, npm ${version} ${name}`, async () => {
      const place = await freshPlace(version);
      const cwd = await cloneIn(place);
      assert.match(await run(["sh", "-ec", commands.join("\n")], { ...place, cwd }), expected);
    });
  }
}
