import assert from "node:assert/strict";
import { object } from "@optique/core/constructs";
import { multiple as oneAtATime } from "@optique/core/modifiers";
import { parseSync } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import * as fc from "fast-check";
import { argument, integer, multiple, string } from "../../../../src/cli/shared/values/options.ts";

function parserWith(repeated: typeof multiple, yes = option("-y")) {
  return object({
    yes,
    names: repeated(argument(string())),
    numbers: repeated(option("-p", "--partition", integer())),
  });
}

Deno.test("repeated values give the same results and errors as with the library's own parser", async () => {
  const word = fc.constantFrom(
    "a",
    "b",
    "1",
    "2",
    "",
    "-",
    "--",
    "-y",
    "-p",
    "--partition",
    "--partition=3",
    "--x",
  );
  const [ours, theirs] = [parserWith(multiple), parserWith(oneAtATime)];
  await fc.assert(
    fc.property(
      fc.array(word),
      (words) => assert.deepEqual(parseSync(ours, words), parseSync(theirs, words)),
    ),
    { seed: 1, numRuns: 1_000 },
  );
});

Deno.test("other options are tried as often for 3,600 repeated values as for one", () => {
  const attempts = (count: number) => {
    let total = 0;
    const yes = option("-y");
    const parser = parserWith(multiple, { ...yes, parse: (context) => (total++, yes.parse(context)) });
    const names = Array.from({ length: count }, (_, index) => String(index));
    const result = parseSync(parser, [...names, ...names.flatMap((name) => ["-p", name])]);
    assert.deepEqual(result.success && result.value, { yes: false, names, numbers: names.map(Number) });
    return total;
  };
  assert.equal(attempts(3_600), attempts(1));
});
