/** Identifies the JavaScript runtime in which this process runs. */

import process from "node:process";

/** See `Process.runtime`. */
export function runtimeDescription(): string {
  const { bun, deno, node } = process.versions;
  const runtime = bun !== undefined ? `Bun ${bun}` : deno !== undefined ? `Deno ${deno}` : `Node ${node}`;
  return `${runtime} on ${process.platform}-${process.arch}`;
}
