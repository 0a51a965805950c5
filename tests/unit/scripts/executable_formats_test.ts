import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { signatureState, withoutInvalidSignature } from "../../../scripts/build/code_signature.ts";
import { platformTag } from "../../../scripts/build/wheel.ts";

const CODE_BYTES = 5000;

/** A Mach-O file with one segment from byte 4096 on, and a signature of its two pages. */
function signedFile(): Buffer {
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const header = words(0xfeedfacf, 0, 0, 0, 2, 88, 0, 0);
  const segment = words(0x19, 72, 0, 0, 0, 0, 0, 0, 0, 0, 4096, 0, 1028, 0, 0, 0, 0, 0);
  segment.write("__LINKEDIT", 8);
  const code = Buffer.concat([header, segment, words(0x1d, 16, CODE_BYTES, 124)], CODE_BYTES);
  const index = words(0xfade0cc0, 124, 1, 0, 20).swap32();
  const directory = words(0xfade0c02, 104, 0, 0, 40, 0, 0, 2, CODE_BYTES, 0x2002000c).swap32();
  const hashes = [0, 4096].map((at) => createHash("sha256").update(code.subarray(at, at + 4096)).digest());
  return Buffer.concat([code, index, directory, ...hashes]);
}

Deno.test("a code signature is kept while it matches the file, and removed once a page has changed", () => {
  assert.equal(signatureState(withoutInvalidSignature(signedFile())), "valid");
  for (const at of [200, CODE_BYTES - 1]) {
    const changed = signedFile().fill(1, at, at + 1);
    assert.equal(signatureState(changed), "invalid");
    const unsigned = withoutInvalidSignature(changed);
    assert.equal(signatureState(unsigned), "missing");
    assert.equal(unsigned.length, CODE_BYTES);
    assert.equal(unsigned.readUInt32LE(80), CODE_BYTES - 4096, "the segment ends with the file");
  }
});

Deno.test("the tag of a wheel names the newest glibc version that the executable needs", () => {
  const tagOf = (...names: string[]) => platformTag(Buffer.from(`\0${names.join("\0")}\0`), "linux-x64");
  assert.equal(tagOf("GLIBC_2.2.5", "GLIBC_2.27", "GLIBC_2.9"), "manylinux_2_27_x86_64");
  assert.equal(tagOf("GLIBC_2.14", "text about GLIBC_2.40"), "manylinux_2_17_x86_64");
  assert.throws(() => tagOf("musl"), /names no version of glibc/);
});
