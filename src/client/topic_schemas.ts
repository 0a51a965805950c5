/**
 * Finds out whether a topic has a schema, so that no writer stores plain text or JSON in it. Such a record would stop
 * every consumer that decodes the topic. A topic has a schema if its subject `TOPIC-key` or `TOPIC-value` exists.
 */

import { ErrorCode } from "../common/protocol/error_codes.ts";
import { findSchema } from "../common/protocol/own/find_schema.ts";
import type { Cluster } from "./cluster.ts";
import { NotServedError } from "./errors.ts";

const PARTS = ["key", "value"] as const;
export type SchemaParts = readonly (typeof PARTS)[number][];

/**
 * Returns the parts of a topic's records that have a subject. `hasSubject` queries a registry that the user has named.
 * By default the brokers are queried, and those of Apache Kafka know no subjects.
 */
export async function partsWithSubject(
  cluster: Cluster,
  topic: string,
  hasSubject = (subject: string) => hasClusterSubject(cluster, subject),
): Promise<SchemaParts> {
  const found = await Promise.all(PARTS.map((part) => hasSubject(`${topic}-${part}`)));
  return PARTS.filter((_, index) => found[index]);
}

async function hasClusterSubject(cluster: Cluster, subject: string): Promise<boolean> {
  try {
    const { errorCode, registryCode } = await cluster.sendToAny(findSchema, {
      subject,
      schema: new Uint8Array(0),
    });
    // While the registry has no leader, topics without a schema must stay writable.
    return errorCode === ErrorCode.NONE && registryCode === 0;
  } catch (error) {
    if (error instanceof NotServedError) return false;
    throw error;
  }
}
