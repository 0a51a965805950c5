/** Readers paste shell blocks into interactive zsh or bash 3.2, the two shells of macOS. */

import assert from "node:assert/strict";
import { root } from "../../../scripts/checks/check.ts";
import { manualPages } from "../../../src/manual/pages.ts";

const PAGES = [
  "README.md",
  ".github/CONTRIBUTING.md",
  "scripts/site/front_page.md",
  ...manualPages.map(({ name }) => `src/manual/${name}.md`),
];

/** Patterns for the text outside of quotes. */
const PITFALLS = [
  [/(^|\s)#/, "interactive zsh has no comments"],
  [/(?<!\$)\?|\w\[\w*\]|=\S*\*/, "zsh fails on a pattern that matches no file"],
  [/(source|\.) <\(/, "bash 3.2 cannot source a process substitution"],
  [/\|&|&>>|\b(mapfile|readarray)\b/, "bash 3.2 lacks this syntax"],
] as const;

function pitfallsIn(page: string): string[] {
  return [...page.matchAll(/^ *```(sh|console)\n([^]*?)^ *```/gm)].flatMap(([, kind, block]) => {
    const script = kind === "sh" ? block! : block!.match(/^ *\$ .*/gm)?.join("\n") ?? "";
    return script.replaceAll(/\\.|'[^']*'|"(\\.|[^"\\])*"/g, "''").split("\n").flatMap((line) =>
      PITFALLS.filter(([pattern]) => pattern.test(line)).map(([, reason]) => `${reason}: ${line}`)
    );
  });
}

Deno.test("the shell block check finds comments, unquoted patterns and syntax that bash 3.2 lacks", () => {
  const count = (line: string) => pitfallsIn(["```sh", line, "```"].join("\n")).length;
  for (const line of ["ls # all", "# all", "curl host/a?b=1", "pip install a[b]", "source <(a)", "a |& b"]) {
    assert.equal(count(line), 1, line);
  }
  for (const line of ["curl 'host/a?b=1'", 'echo "a # b" $?', "npm install url#v1"]) {
    assert.equal(count(line), 0, line);
  }
});

Deno.test("the shell blocks of the documentation can be pasted into zsh and bash 3.2", () => {
  const found = PAGES.flatMap((path) =>
    pitfallsIn(Deno.readTextFileSync(root + path)).map((pitfall) => `${path}: ${pitfall}`)
  );
  assert.deepEqual(found, []);
});
