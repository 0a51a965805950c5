/** Opens the object store for tiered storage: a directory or an S3 bucket, wrapped with compression and encryption. */

import { UsageError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { pathOfFileUrl } from "../../../common/core/text/file_url.ts";
import { textOfFile } from "../../../common/core/text/text_file.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { EncodedStore, type SegmentFormat } from "../encoding/encoded_store.ts";
import { KeyRing } from "../encoding/key_ring.ts";
import { FolderStore } from "./folder_store.ts";
import type { ObjectStore } from "./object_store.ts";
import type { BucketSettings } from "../s3/s3_store.ts";

const KEY_PAIRS = "rsm.config.encryption.key.pairs";

/** The settings of tiered storage. Besides an S3 URL, `url` may be `file:///DIRECTORY`. */
export interface StoreSettings extends BucketSettings {
  /** The PEM file with further certificate authorities for the endpoint. */
  readonly caFile: string | null;
  /** How new segments are stored. */
  readonly format: SegmentFormat;
  /** The files of the key pairs for encrypted segments, by id. */
  readonly keyPairs: ReadonlyMap<string, KeyPairFiles>;
}

/** The paths of the two PEM files of a key pair. */
export interface KeyPairFiles {
  readonly publicKey: string;
  readonly privateKey: string;
}

/**
 * Opens the configured store.
 *
 * If `logger` is given, the object store also cleans up unfinished uploads, and logs failures of that cleanup. Only a
 * node that writes to the object store should pass a logger.
 */
export async function openStore(
  settings: StoreSettings,
  platform: Platform,
  logger: Pick<Logger, "info" | "warn"> | null = null,
): Promise<ObjectStore> {
  const keys = keyRingOf(settings, platform.disk);
  const randomBytes = (length: number) => platform.random.bytes(length);
  const store = await openPlainStore(settings, platform, logger);
  return new EncodedStore(store, { loop: platform, randomBytes, keys, format: settings.format });
}

export function keyRingOf({ keyPairs }: StoreSettings, disk: Disk): KeyRing {
  return new KeyRing(
    new Map(
      [...keyPairs].map(([id, { publicKey, privateKey }]) => [id, {
        publicKey: readPem(KEY_PAIRS, publicKey, disk),
        privateKey: readPem(KEY_PAIRS, privateKey, disk),
      }]),
    ),
  );
}

function readPem(config: string, path: string, disk: Disk): string {
  try {
    return textOfFile(disk.readFile(path)) ?? "";
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new UsageError(`${config}: ${error.message}`);
  }
}

/** Like {@link openStore}, without the compression and encryption of segments. */
export async function openPlainStore(
  settings: StoreSettings,
  platform: Platform,
  logger: Pick<Logger, "info" | "warn"> | null,
): Promise<ObjectStore> {
  const { protocol } = new URL(settings.url);
  if (protocol === "file:") {
    const folder = pathOfFileUrl(settings.url).replace(/\/+$/, "");
    return new FolderStore(platform.disk, folder, { writerId: `-${platform.random.bytes(4).toHex()}` });
  }
  const { caFile } = settings;
  const authorities = caFile === null ? null : readPem("remote.storage.ca.file", caFile, platform.disk);
  if (authorities?.includes("-----BEGIN CERTIFICATE-----") === false) {
    throw new UsageError(`remote.storage.ca.file: ${caFile} contains no certificate in PEM format`);
  }
  const { openBucket } = await import("../s3/s3_store.ts");
  return openBucket(settings, platform, { authorities, logger });
}
