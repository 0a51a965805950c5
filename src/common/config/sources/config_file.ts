/**
 * Reads a config file in Kafka's .properties format or in YAML. It detects the format and the text encoding from the
 * content. A name that ends in .properties decides only if the content is ambiguous.
 */

import { UsageError } from "../../core/errors.ts";
import { propertiesText, savedText } from "../../core/text/text_file.ts";
import { parseProperties } from "./properties_file.ts";
import { parseYamlConfig } from "./yaml_file.ts";

/** The name and raw content of a config file. */
export interface ConfigFile {
  readonly name: string;
  readonly content: Uint8Array | string;
}

/** The settings of a config file, and whether it counts as a .properties file, by its content or by its name. */
export interface ConfigFileEntries {
  readonly isKafkas: boolean;
  readonly entries: ReadonlyMap<string, string>;
}

/** Matches an unindented `name=value` line, which identifies a .properties file. */
const assignment = /^[A-Za-z][\w.-]*[ \t]*=/m;
/** Matches a line that can only be YAML: a name followed by a colon and a space, or a YAML marker. */
const yamlLine = /^(---|\{|[A-Za-z"'][\w.\-"']*:([ \t]|$))/m;

/** Reads a config file. Throws {@link UsageError} with the file name when it is not a valid config file. */
export async function readConfigFile({ name, content }: ConfigFile): Promise<ConfigFileEntries> {
  const isNamedKafkas = /\.properties$/i.test(name);
  const place = `config file ${name}`;
  // A single carriage return ends a line in both formats, but the YAML parser does not recognize it.
  const text = (typeof content === "string" ? content : propertiesText(place, content)).replace(
    /\r\n?/g,
    "\n",
  );
  if (assignment.test(text) || (isNamedKafkas && !yamlLine.test(text))) {
    return { isKafkas: true, entries: parseProperties(text) };
  }
  // Only .properties files may be in ISO 8859-1.
  if (typeof content !== "string") savedText(place, content);
  try {
    return { isKafkas: isNamedKafkas, entries: await parseYamlConfig(text) };
  } catch (error) {
    if (error instanceof UsageError) throw new UsageError(`${place}: ${error.message}`);
    throw error;
  }
}
