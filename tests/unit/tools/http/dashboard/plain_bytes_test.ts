import assert from "node:assert/strict";
import { plainBytes } from "../../../../../src/tools/http/dashboard/client/records/plain_bytes.ts";
import { readPlain } from "../../../../../src/tools/registry/reading/plain_types.ts";

Deno.test("text encoded as a primitive type, such as long, int or short, decodes to the same text", () => {
  const texts = [
    ["long", ["8", "-9223372036854775808", "1798445024164000001"]],
    ["int", ["-1", "2147483647"]],
    ["short", ["-32768"]],
    ["double", ["1.5", "-0.0", "NaN", "-Infinity", "1e+21"]],
    ["uuid", ["123e4567-e89b-12d3-a456-426614174000"]],
    ["hex", ["", "00ff"]],
  ] as const;
  for (const [type, all] of texts) {
    for (const text of all) {
      const json = new TextDecoder().decode(readPlain(type, plainBytes(type, text)).json!);
      assert.equal(json.replaceAll('"', ""), text);
    }
  }
});

Deno.test("malformed or out-of-range text for a long, int, short, double, uuid or hex value throws an error naming the type", () => {
  const texts = [
    ["long", ["", "1.5", "9223372036854775808", "0x10"]],
    ["int", ["2147483648"]],
    ["short", ["-32769"]],
    ["double", ["", "x", "1e999"]],
    ["uuid", ["00"]],
    ["hex", ["0", "zz"]],
  ] as const;
  for (const [type, all] of texts) {
    for (const text of all) assert.throws(() => plainBytes(type, text), new RegExp(`invalid ${type}`));
  }
});
