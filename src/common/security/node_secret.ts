/**
 * The secret with which a node proves that a connection is its own. Each process has a random secret, and registers its
 * hash as the incarnation id (KIP-631). So every node can verify the secret, but the metadata does not reveal it.
 */

import { createHash } from "node:crypto";
import { uuidFromBytes, writeUuid } from "../core/bytes/uuid.ts";
import type { Uuid } from "../core/ids.ts";

/** The UUID version for ids that are derived with SHA-256 (RFC 9562, appendix B.2). Random ids have version 4. */
const DERIVED_VERSION = 8;

export function incarnationIdOf(nodeSecret: string): Uuid {
  const hash = createHash("sha256").update(nodeSecret).digest();
  hash[6] = (hash[6]! & 0x0f) | (DERIVED_VERSION << 4);
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return uuidFromBytes(hash);
}

/** Whether the node with this incarnation id has a secret. Apache Kafka and earlier releases have none. */
export function hasNodeSecret(incarnationId: Uuid): boolean {
  const bytes = new Uint8Array(16);
  writeUuid(incarnationId, bytes);
  return bytes[6]! >> 4 === DERIVED_VERSION;
}
