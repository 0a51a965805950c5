/** Hooks for Node: types become spaces, so that the lines of errors stay right, and pages of the manual text. */

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import swc from "@swc/wasm-typescript";

/** Enums and the like are more than types: they need other code, whose lines may move. */
function translated(text, url) {
  try {
    return swc.transformSync(text, { mode: "strip-only" }).code;
  } catch {
    try {
      return swc.transformSync(text, { mode: "transform" }).code;
    } catch ({ startLine, startColumn, message }) {
      throw new SyntaxError(`${fileURLToPath(url)}:${startLine}:${startColumn}: ${message}`);
    }
  }
}

export function load(url, context, nextLoad) {
  if (!url.startsWith("file:") || !/\.(ts|md)$/.test(url)) return nextLoad(url, context);
  const text = readFileSync(new URL(url), "utf8");
  const source = url.endsWith(".md") ? `export default ${JSON.stringify(text)};` : translated(text, url);
  return { format: "module", source, shortCircuit: true };
}
