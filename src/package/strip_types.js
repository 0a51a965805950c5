/**
 * Module hooks that let Node import TypeScript and Markdown files. Type annotations are replaced by spaces, so that
 * line numbers in errors stay correct. A Markdown file (a page of the manual) is imported as a string.
 */

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import swc from "@swc/wasm-typescript";

/**
 * Converts TypeScript to JavaScript. Removing the types is tried first. Syntax such as enums needs a full
 * transformation, which may change line numbers.
 */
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
