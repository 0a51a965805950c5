import assert from "node:assert/strict";
import { root } from "../../../scripts/checks/check.ts";
import { omittedExtensions, taggedFieldRows } from "../../../scripts/generate/extensions_reference.ts";

Deno.test("the docs check reports a Sluice-specific API, file name, marker or config that the manual's extensions page omits", () => {
  const page = Deno.readTextFileSync(`${root}src/manual/extensions.md`);
  const declarations = {
    "UpdateMirror": "common/protocol/own/mirrors",
    ".sluice_owner": "engine/log/files/file_names",
    "0x4c4f5354": "engine/log/corruption/placeholder",
    "remote.storage.terms": "common/metadata/store_use",
    "-2": "common/metadata/mirrors",
    "reserved": "common/metadata/mirrors",
  };
  for (const [name, path] of Object.entries(declarations)) {
    const source = Deno.readTextFileSync(`${root}src/${path}.ts`);
    assert.deepEqual(omittedExtensions([source], page.replaceAll(`\`${name}`, "")), [name]);
  }
});

Deno.test("a tagged field is listed with its doc comment in the extensions reference, and a missing comment throws", () => {
  const sourceWith = (
    comment: string,
  ) => `const teaRequest = message("TeaRequest", { fields: { cups: array("0+", {
      size: int32("0+", { tag: 0 }),
      ${comment}
      hasMilk: bool("0+", { tag: OWN_TAGS + 2 }),
    }) } });`;
  assert.deepEqual(taggedFieldRows(sourceWith("/** Sluice extension: true with milk. */")), [
    "| TeaRequest / cups | `hasMilk` | 10002 | True with milk. |",
  ]);
  assert.throws(() => taggedFieldRows(sourceWith("")), /TeaRequest.cups.hasMilk needs a doc comment/);
});
