/**
 * Checks writes to the topic that holds the deployed stream applications, and describes them
 * for the audit log. Brokers execute the applications in this topic. For that reason, a write needs the ALTER
 * permission on the cluster, and the broker adds the sender's identity to each record.
 */

import { encodeUtf8, textOf } from "../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { SENDER_HAS_PASSWORD, SENT_BY } from "../../common/protocol/records/stream_applications.ts";
import { BatchCursor, verifyBatch } from "../../common/records/batch.ts";
import { BatchBuilder, headerOf } from "../../common/records/batch_builder.ts";
import { recordsOf } from "../../common/records/record.ts";
import { ClusterPermission } from "../../common/security/acl/permissions.ts";
import { type Principal, principalText } from "../../common/security/principal.ts";
import type { Access, Asker } from "../../engine/server/access/access.ts";

/**
 * Returns whether the client may write to the applications topic. Brokers are allowed, because they report the status
 * of applications there. A client with a delegation token is not allowed, because its application would keep running
 * after the token has expired.
 */
export function mayWriteApplications(access: Access, asker: Asker): boolean {
  if (access.has(asker, ClusterPermission.CLUSTER_ACTION)) return true;
  return asker.connection.principal.isByToken !== true && access.allows(asker, ClusterPermission.ALTER);
}

/**
 * Returns a copy of the batch in which each record has a header that names the sender. An existing sender header is
 * replaced. Returns null unless the input is exactly one valid, uncompressed, non-transactional batch.
 */
export function signedBatch(
  bytes: Uint8Array | null,
  sender: Principal,
  { hasPassword = false } = {},
): Uint8Array | null {
  if (bytes === null || verifyBatch(bytes, 0, { fromProducer: true }) !== null) return null;
  const batch = new BatchCursor(bytes);
  batch.next();
  if (batch.nextAt < bytes.length || batch.compressionId !== 0 || batch.isTransactional) return null;
  const builder = new BatchBuilder(headerOf(batch));
  const signature = [
    { key: SENT_BY, value: encodeUtf8(principalText(sender)) },
    ...hasPassword ? [{ key: SENDER_HAS_PASSWORD, value: encodeUtf8("true") }] : [],
  ];
  try {
    for (const { timestamp, key, value, headers } of recordsOf(batch)) {
      const others = headers.filter((header) => header.key !== SENT_BY && header.key !== SENDER_HAS_PASSWORD);
      builder.append({ timestamp, key, value, headers: [...others, ...signature] });
    }
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
  return builder.build();
}

/** Describes a valid batch for the audit log, such as `deploy application orders`. Status reports are left out. */
export function applicationChanges(bytes: Uint8Array): string[] {
  const batch = new BatchCursor(bytes);
  batch.next();
  const changes = new Map<string, string>();
  for (const { key, value } of recordsOf(batch)) {
    const [kind, name = ""] = (key === null ? "" : textOf(key) ?? "").split("/");
    if (kind === "program") changes.set(name, value === null ? "remove" : "deploy");
    // A deployment and a removal also clear the pause, which needs no entry of its own.
    else if (kind === "pause" && !changes.has(name)) changes.set(name, value === null ? "resume" : "pause");
  }
  return [...changes].map(([name, action]) => `${action} application ${name}`);
}
