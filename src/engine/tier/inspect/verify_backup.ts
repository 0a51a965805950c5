/**
 * Verifies the backups of metadata, group offsets, schemas and end offsets in remote storage, for `sluice log verify`.
 */

import { DecodeError } from "../../../common/core/errors.ts";
import { decodeCheckpoint } from "../../log/files/checkpoint_file.ts";
import type { VerifyReport } from "../../log/inspect/finding.ts";
import { verifyMetadataSnapshot } from "../../log/inspect/verify_partition.ts";
import { batches, verifyBatch } from "../../../common/records/batch.ts";
import { BACKUP, isWholeBackup } from "../backup/backup_keys.ts";
import { type ObjectStore, StoreError } from "../store/object_store.ts";

export async function verifyBackup(
  { store, report }: { readonly store: ObjectStore; readonly report: VerifyReport },
): Promise<void> {
  for (const { key } of await store.list(BACKUP)) {
    if (!isWholeBackup(key)) {
      report.note(key, "is an upload that is in progress or was interrupted");
      continue;
    }
    try {
      await verifyObject(key, await store.get(key), report);
    } catch (error) {
      // A missing version is not an error, because a running cluster removes old versions as it writes new ones.
      if (error instanceof StoreError && error.isMissing) continue;
      if (!(error instanceof StoreError)) throw error;
      report.damage(key, error.message);
    }
  }
}

async function verifyObject(key: string, bytes: Uint8Array, report: VerifyReport): Promise<void> {
  const [, , kind] = key.split("/");
  if (kind === "metadata") await verifyMetadataSnapshot({ disk: { open: () => fileOf(bytes) }, report }, key);
  else if (kind === "positions" || kind === "shares" || kind === "schemas") {
    report.attempt(key, () => checkBatches(bytes));
  } else if (kind === "ends") report.attempt(key, () => decodeCheckpoint(bytes, 3));
  else report.note(key, "is an unknown object");
}

function checkBatches(bytes: Uint8Array): void {
  for (const { at } of batches(bytes)) {
    const fault = verifyBatch(bytes, at);
    if (fault !== null) throw new DecodeError(`${fault} at byte ${at}`);
  }
}

function fileOf(bytes: Uint8Array) {
  return {
    size: bytes.length,
    read(target: Uint8Array, position: number): Promise<number> {
      const part = bytes.subarray(position, position + target.length);
      target.set(part);
      return Promise.resolve(part.length);
    },
    close() {},
  };
}
