/** Creates the object store for an S3 bucket from the remote storage settings. */

import { UsageError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { StoreError } from "../store/object_store.ts";
import { CredentialFinder, type CredentialSources } from "./credentials.ts";
import type { Profile } from "./profile.ts";
import { S3Client } from "./s3_client.ts";
import { S3Store } from "./s3_store.ts";

export interface BucketSettings {
  /** The location of the store, in the form `s3://BUCKET/PREFIX`. */
  readonly url: string;
  /**
   * The bucket's region. If it is null, the region comes from the AWS profile, or else from Amazon's default. A null
   * `endpoint` is resolved in the same way.
   */
  readonly region: string | null;
  readonly endpoint: string | null;
  readonly isPathStyle: boolean;
  readonly credentials: CredentialSources;
}

export function openBucket(settings: BucketSettings, platform: Platform, { authorities, logger }: {
  /** Certificates in PEM that are trusted beside those of the runtime. */
  readonly authorities: string | null;
  /**
   * The logger for failures of credential renewals and of the cleanup of unfinished uploads. Read-only callers pass
   * null, which disables that cleanup.
   */
  readonly logger: Pick<Logger, "info" | "warn"> | null;
}): S3Store {
  const { http, aws, clock } = platform;
  if (http === undefined || aws === undefined) {
    throw new UsageError(
      `remote.storage.url: ${settings.url} needs HTTP, which this platform does not support`,
    );
  }
  const { host: bucket, pathname } = new URL(settings.url);
  const credentials = new CredentialFinder(settings.credentials, { ...platform, aws, logger });
  const client = new S3Client({
    ...platform,
    bucket,
    credentials,
    isPathStyle: settings.isPathStyle,
    http,
    trust: authorities === null ? null : { authorities },
    async locate() {
      const profile = await credentials.profile();
      if (settings.endpoint === null && profile !== null) checkEndpoint(profile);
      return { region: settings.region ?? profile?.region, endpoint: settings.endpoint ?? profile?.endpoint };
    },
  });
  const prefix = pathname.replace(/^\/+|\/+$/g, "");
  return new S3Store(client, prefix === "" ? "" : `${prefix}/`, logger && { logger, clock });
}

function checkEndpoint({ name, endpoint }: Profile): void {
  if (endpoint === undefined || /^https?:\/\/[^\/?#@\s]+\/?$/.test(endpoint)) return;
  throw new StoreError(
    `endpoint_url of the profile "${name}": invalid URL "${endpoint}", expected https://HOST[:PORT]`,
  );
}
