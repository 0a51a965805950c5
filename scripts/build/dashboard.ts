/** Builds the dashboard once, for executables and packages. Their bundlers find it by the condition `built`. */

import npm from "../../package.json" with { type: "json" };
import { root } from "../checks/check.ts";

/** Writes the module that replaces src/package/dashboard.ts. */
export async function buildDashboard(): Promise<void> {
  const { files } = await import("../../src/package/dashboard.ts");
  const path = root + npm.imports["#dashboard"].built;
  Deno.mkdirSync(`${root}dist`, { recursive: true });
  // Another build may be reading the file.
  Deno.writeTextFileSync(`${path}.${Deno.pid}`, `export const files = ${JSON.stringify(files)};\n`);
  Deno.renameSync(`${path}.${Deno.pid}`, path);
}
