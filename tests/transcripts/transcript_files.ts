/** Turns the transcripts of a folder into tests. */

import assert from "node:assert/strict";

/** Runs the commands of one transcript in order, and returns the lines that each of them causes. */
export type Player = (command: string) => readonly string[];

/** The transcript with what really happens. */
function play(text: string, run: Player): string {
  const output: string[] = [];
  for (const line of text.split("\n")) {
    const isComment = line.startsWith("#");
    if (!isComment && !line.startsWith("> ")) continue;
    if (output.length > 0 && !output.at(-1)!.startsWith("#")) output.push("");
    output.push(line);
    if (!isComment) output.push(...run(line.slice(2)));
  }
  return output.join("\n") + "\n";
}

/** Adds a test for each `.txt` file of `folder`. With the argument `--record`, the tests rewrite the files. */
export function testTranscripts(subject: string, folder: URL, newPlayer: () => Player): void {
  for (
    const { name } of [...Deno.readDirSync(folder)].sort((left, right) => left.name < right.name ? -1 : 1)
  ) {
    if (!name.endsWith(".txt")) continue;
    Deno.test(`${subject} transcript: ${name}`, () => {
      const file = new URL(name, folder);
      const expected = Deno.readTextFileSync(file);
      const actual = play(expected, newPlayer());
      if (Deno.args.includes("--record")) Deno.writeTextFileSync(file, actual);
      else assert.equal(actual, expected);
    });
  }
}
