/**
 * Supports the variables that Kafka's container images use to locate key stores and passwords. Each variable names a
 * file in the secrets directory.
 */

import { savedText } from "../../core/text/text_file.ts";

const DIRECTORY = "/etc/kafka/secrets";

/**
 * The environment variables that name a secret file. Each maps to a second variable, which is set to the file's path or
 * content.
 */
const files: Readonly<Record<string, { readonly path?: string; readonly content?: string }>> = {
  KAFKA_SSL_KEYSTORE_FILENAME: { path: "KAFKA_SSL_KEYSTORE_LOCATION" },
  KAFKA_SSL_KEYSTORE_CREDENTIALS: { content: "KAFKA_SSL_KEYSTORE_PASSWORD" },
  KAFKA_SSL_KEY_CREDENTIALS: { content: "KAFKA_SSL_KEY_PASSWORD" },
  KAFKA_SSL_TRUSTSTORE_FILENAME: { path: "KAFKA_SSL_TRUSTSTORE_LOCATION" },
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: { content: "KAFKA_SSL_TRUSTSTORE_PASSWORD" },
};

/**
 * Returns the environment with its secret files resolved. Each variable that names a secret file is replaced by another
 * variable, which holds the file's path or content, unless that variable is already set. Throws the errors of
 * `readFile`.
 */
export function withImageSecrets(
  environment: Readonly<Record<string, string | undefined>>,
  disk: { readFile(path: string): Uint8Array },
): Readonly<Record<string, string | undefined>> {
  const all = { ...environment };
  for (const [variable, { path, content }] of Object.entries(files)) {
    const name = environment[variable];
    if (!name) continue;
    delete all[variable];
    const place = `${DIRECTORY}/${name}`;
    if (path !== undefined) all[path] ??= place;
    if (content !== undefined) {
      all[content] ??= savedText(place, disk.readFile(place)).replace(/[\r\n]+$/, "");
    }
  }
  return all;
}
