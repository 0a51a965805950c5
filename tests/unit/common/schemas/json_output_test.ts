/** Numbers that are written without making a string of them. */

import assert from "node:assert/strict";
import { JsonOutput } from "../../../../src/common/schemas/json_output.ts";

Deno.test("JsonOutput formats a double exactly as JavaScript's number-to-string conversion does", () => {
  const output = new JsonOutput();
  const values = [0.1 + 0.2, 2147483.647, 2147483.648, 1e21, 1e-7, -1.5];
  for (let step = 0; step < 30_000; step++) values.push(step / 1000, step / 7, step * 71.583, step / 10_000);
  for (const value of values) {
    output.reset();
    output.float(value);
    assert.equal(output.textFrom(0), `${value}`);
  }
});
