/** Writes the files of a security case: the recorded certificates and keys, its config file and its JAAS file. */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { formatProperties } from "../../../src/common/config/sources/properties_file.ts";
import { type SecurityCase, securityCase } from "./mistakes.ts";

/** The content of each file in base64, by name. */
export type SecurityFiles = Readonly<Record<string, string>>;

export function writeSecurityFiles(files: SecurityFiles, directory: string): void {
  for (const [name, content] of Object.entries(files)) {
    Deno.writeFileSync(`${directory}/${name}`, Buffer.from(content, "base64"));
  }
}

/** Returns the path of the config file. `more` are configs that have nothing to do with security. */
export function writeCase(
  { properties, jaasSections }: SecurityCase,
  directory: string,
  more: Readonly<Record<string, string>>,
): string {
  const sections = [...jaasSections].map(([name, entries]) => `${name} {\n${entries.join("\n")}\n};\n`);
  Deno.writeTextFileSync(`${directory}/jaas.conf`, sections.join(""));
  const path = `${directory}/server.properties`;
  Deno.writeTextFileSync(path, formatProperties([...properties, ...Object.entries(more)]));
  return path;
}

/** Identifies the inputs of a case, so that a recording is not compared with a case that has changed since. */
export function fingerprintOf(id: Parameters<typeof securityCase>[0]): string {
  const { properties, jaasSections, javaProperties } = securityCase(id, {
    directory: "/files",
    ports: [1, 2, 3, 4],
  });
  const inputs = JSON.stringify([...properties, ...jaasSections, ...javaProperties]);
  return createHash("sha256").update(inputs).digest("hex").slice(0, 12);
}
