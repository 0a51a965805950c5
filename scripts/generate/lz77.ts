/**
 * Assembles the inner loops of snappy and LZ4 (src/common/records/compression/lz/lz77.wat) and embeds them as base64 in
 * src/common/records/compression/lz/lz77_wasm.ts.
 *
 *   deno run -A scripts/generate/lz77.ts            writes the file
 *   deno run -A scripts/generate/lz77.ts --check    fails when the file is not what this script would write
 */

import { readFile } from "node:fs/promises";
import { embed } from "./embed_wasm.ts";

const source = new URL("../../src/common/records/compression/lz/lz77.wat", import.meta.url);

const wat = await readFile(source, "utf8");

/** The module's only use of SIMD: a move of 16 bytes. Its two addresses have no side effects. */
const VECTOR_MOVE =
  /\(v128\.store align=1 (\(local\.get \$\w+\))\s+\(v128\.load align=1 ((?:\((?:[^()]|\([^()]*\))*\)))\)\)/g;
const halfAt = (offset: number) =>
  `(i64.store offset=${offset} align=1 $1 (i64.load offset=${offset} align=1 $2))`;

await embed({
  script: "scripts/generate/lz77.ts",
  target: new URL("../../src/common/records/compression/lz/lz77_wasm.ts", import.meta.url),
  wat,
  scalarWat: wat.replace(VECTOR_MOVE, `${halfAt(0)} ${halfAt(8)}`),
  constants: `/** How many bytes at the beginning of the module's memory the table of positions takes. */
export const TABLE_BYTES = ${2 << 14};`,
  doc:
    "The module: exports memory, lz4Compress, lz4Decompress, snappyCompress, snappyDecompress; see lz77.wat.",
});
