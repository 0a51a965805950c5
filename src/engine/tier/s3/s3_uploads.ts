/**
 * Uploads objects to a bucket, each request with a checksum. Services differ in which checksums they accept, and some
 * accept a checksum without verifying it. So before the first segment, a probe sends a wrong checksum on purpose.
 * A service or a proxy can change afterwards, so each response must also confirm the checksum of its request.
 */

import { Buffer } from "node:buffer";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import { LOG } from "../catalogue/object_keys.ts";
import { contentOf, isTransientError, type ObjectContent, StoreError } from "../store/object_store.ts";
import { acquireBuffer, type ChecksumKind, releaseBuffer, TRANSFER_BYTES } from "../store/transfers.ts";
import { BadChecksumError, CHECKSUM_HEADERS, type S3Client, type S3Request } from "./s3_client.ts";
import { elementsIn, rootOf, textIn } from "./xml.ts";

/**
 * The size of a part in a multipart upload; objects up to this size are uploaded in one request. A segment of 2 GiB
 * needs 256 parts, well below the limit of 10,000.
 */
const PART_BYTES = TRANSFER_BYTES;
/**
 * A service may take minutes to join the parts of an upload. Amazon S3 sends status 200 at once and then whitespace until
 * it knows the result, but other services and buffering proxies stay silent.
 */
const COMPLETION = { confirmation: "CompleteMultipartUploadResult", timeoutMs: 600_000 };
/** The object that probes overwrite. It is in no folder, so no listing of a node finds it. */
const PROBE_KEY = "checksum-probe";
const PROBE = encodeUtf8("Sluice uploads this object to find out whether the service verifies checksums.\n");

interface UploadParts {
  readonly client: S3Client;
  readonly prefix: string;
  readonly unfinished: UnfinishedUploads | null;
  readonly logger: HousekeepingParts["logger"] | null;
}

interface UploadPlan {
  readonly isMultipart: boolean;
  readonly kind: ChecksumKind;
  /** Set for a probe, which first sends the body with a wrong checksum. Called if the service accepts that. */
  readonly onIgnored?: () => void;
  /** Called for each response that does not confirm the checksum. */
  readonly onUnconfirmed?: () => void;
}

export class S3Uploads {
  readonly #parts: UploadParts;
  /** The checksum that the service verifies, or null if none is known; for multipart uploads, and for others. */
  readonly #verified = new Map<boolean, Promise<ChecksumKind | null>>();

  constructor(parts: UploadParts) {
    this.#parts = parts;
  }

  /** Uploads an object. Returns its version if it holds batches whose checksums the service has verified. */
  async put(key: string, content: ObjectContent): Promise<string | void> {
    const isMultipart = content.byteLength > PART_BYTES;
    if (!key.endsWith(LOG)) return void await this.#upload(key, content, { isMultipart, kind: "md5" });
    if (!this.#verified.has(isMultipart)) this.#verified.set(isMultipart, this.#probe(isMultipart));
    const kind = await this.#verified.get(isMultipart)!;
    try {
      let isConfirmed = true;
      const onUnconfirmed = () => isConfirmed = false;
      const etag = await this.#upload(key, content, { isMultipart, kind: kind ?? "md5", onUnconfirmed });
      if (kind === null || etag === null) return;
      if (isConfirmed) return versionOfEtag(etag);
      this.#verified.delete(isMultipart);
    } catch (error) {
      // The same cause may have failed the probe, or the service may have changed.
      this.#verified.delete(isMultipart);
      throw error;
    }
  }

  /** Tries CRC-32C first, because MD5 takes ten times as much CPU time. */
  async #probe(isMultipart: boolean): Promise<ChecksumKind | null> {
    const { logger } = this.#parts;
    for (const kind of ["crc32c", "md5"] as const) {
      let reason: string | null = null;
      const onIgnored = () => reason = "it has accepted a wrong checksum";
      const onUnconfirmed = () => reason ??= "its response does not confirm the checksum";
      const fields = { checksum: kind, multipart: isMultipart };
      try {
        await this.#upload(PROBE_KEY, contentOf(PROBE), { isMultipart, kind, onIgnored, onUnconfirmed });
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        reason = error.message;
        // The next upload probes again.
        if (isTransientError(error)) this.#verified.delete(isMultipart);
      }
      if (reason === null) {
        logger?.info(
          "remote storage verifies a checksum of uploads, so they are not downloaded again",
          fields,
        );
        return kind;
      }
      logger?.info("could not confirm that remote storage verifies a checksum of uploads", {
        ...fields,
        reason,
      });
    }
    return null;
  }

  /** Returns the ETag of the new object. */
  async #upload(name: string, content: ObjectContent, plan: UploadPlan): Promise<string | null> {
    const key = this.#parts.prefix + name;
    const buffer = acquireBuffer(content.byteLength);
    try {
      if (plan.isMultipart) return await this.#uploadParts(key, { content, buffer }, plan);
      const crc = buffer.length > 0 ? await content.read(buffer, 0) : undefined;
      const { etag, body } = await this.#send({ method: "PUT", key, body: buffer }, { ...plan, crc });
      // Rejects a response with a body but no ETag, because a proxy may return its own page, such as a login page, with
      // status 200.
      if (etag !== null || body.length === 0) return etag;
      throw new StoreError(`PUT ${name}: the response has no ETag; the endpoint may not be an S3 service`);
    } finally {
      releaseBuffer(buffer);
    }
  }

  async #uploadParts(
    key: string,
    { content, buffer }: { readonly content: ObjectContent; readonly buffer: Uint8Array },
    plan: UploadPlan,
  ): Promise<string | null> {
    const { client, unfinished } = this.#parts;
    const isCrc = plan.kind === "crc32c";
    // Google Cloud Storage requires a Content-Length header. Sending an empty body, instead of no body, ensures that
    // the header is set.
    const begun = await client.text({
      method: "POST",
      key,
      query: { uploads: "" },
      headers: isCrc ? { "x-amz-checksum-algorithm": "CRC32C" } : {},
      body: new Uint8Array(0),
    });
    const uploadId = textIn(rootOf(begun), "UploadId");
    if (uploadId === undefined) throw new StoreError(`POST ${key}: the response has no UploadId`);
    try {
      const parts: string[] = [];
      for (let position = 0; position < content.byteLength; position += PART_BYTES) {
        const partNumber = String(parts.length + 1);
        const body = buffer.subarray(0, content.byteLength - position);
        const crc = await content.read(body, position);
        const query = { partNumber, uploadId };
        const { etag, checksum } = await this.#send({ method: "PUT", key, query, body }, { ...plan, crc });
        if (etag === null) throw new StoreError(`PUT ${key}: the response to part ${partNumber} has no ETag`);
        const listed = isCrc ? `<ChecksumCRC32C>${checksum}</ChecksumCRC32C>` : "";
        parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag>${listed}</Part>`);
      }
      const body = encodeUtf8(`<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`);
      const completed = await client.text({ method: "POST", key, query: { uploadId }, body, ...COMPLETION });
      return textIn(rootOf(completed), "ETag") ?? null;
    } catch (error) {
      await unfinished?.abort({ key, uploadId });
      // Does not report an "unknown upload id" error as a missing object, because a new upload can succeed. MinIO and
      // R2 return this error if the request that completes an upload is repeated after a lost response.
      throw error instanceof StoreError && error.isMissing ? new StoreError(error.message) : error;
    }
  }

  async #send(
    request: S3Request & { readonly body: Uint8Array },
    { kind, onIgnored, onUnconfirmed, crc }: UploadPlan & { readonly crc: string | void },
  ) {
    const { client } = this.#parts;
    const sendWith = (checksum: string, limits = {}) =>
      client.send({ ...request, ...limits, checksum: { [CHECKSUM_HEADERS[kind]]: checksum } });
    if (onIgnored !== undefined) {
      const ofOtherBytes = await client.checksum(kind, request.body.subarray(1));
      await sendWith(ofOtherBytes, { tries: 1 }).then(onIgnored, (error) => {
        if (!(error instanceof BadChecksumError)) throw error;
      });
    }
    const checksum = await client.checksum(kind, request.body, kind === "crc32c" ? crc : undefined);
    const response = await sendWith(checksum);
    // The ETag of a single request is its MD5, unless the service encrypts with a key of the customer.
    const confirmed = kind === "crc32c"
      ? response.crc32c
      : Buffer.from(versionOfEtag(response.etag ?? ""), "hex").toString("base64");
    if (confirmed !== checksum) onUnconfirmed?.();
    return { ...response, checksum };
  }
}

/** Services differ in whether they quote an ETag in XML. */
export function versionOfEtag(etag: string): string {
  return etag.replaceAll('"', "");
}

/** The listing of uploads gets only one attempt and a short timeout, because reads from tiered storage wait for it. */
const LISTING = { tries: 1, timeoutMs: 5_000 };
/** How long the listing of uploads is paused after a failure. */
const PAUSE_MS = 3_600_000;

export interface HousekeepingParts {
  readonly logger: Pick<Logger, "info" | "warn">;
  readonly clock: Clock;
}

interface Upload {
  readonly key: string;
  readonly uploadId: string;
}

/**
 * Lists and aborts incomplete multipart uploads. The parts of such uploads appear in no other listing. A failure is
 * only logged, because many services and permission settings do not fully support this cleanup.
 */
export class UnfinishedUploads {
  readonly #client: S3Client;
  readonly #parts: HousekeepingParts;
  #pausedUntilMs = -Infinity;

  constructor(client: S3Client, parts: HousekeepingParts) {
    this.#client = client;
    this.#parts = parts;
  }

  /**
   * Lists the unfinished uploads under `prefix`. Reads only the first page of the listing. That is enough, because the
   * caller aborts these uploads, and a later call then returns the next ones.
   */
  async list(prefix: string): Promise<Upload[]> {
    if (this.#isPaused) return [];
    try {
      const query = { uploads: "", prefix };
      const page = rootOf(await this.#client.text({ method: "GET", key: "", query, ...LISTING }));
      if (page?.name !== "ListMultipartUploadsResult") {
        throw new StoreError(`cannot list uploads of ${prefix}: the response is not a listing`);
      }
      return elementsIn(page, "Upload").flatMap((xml) => {
        const key = textIn(xml, "Key");
        const uploadId = textIn(xml, "UploadId");
        return key?.startsWith(prefix) && uploadId !== undefined ? [{ key, uploadId }] : [];
      });
    } catch (error) {
      this.#pause("list", error);
      return [];
    }
  }

  async abort({ key, uploadId }: Upload): Promise<void> {
    try {
      await this.#client.send({ method: "DELETE", key, query: { uploadId } });
    } catch (error) {
      // An upload that no longer exists is not an error. It may have been removed by a lifecycle rule of the bucket, or
      // by an earlier request whose response was lost.
      if (!(error instanceof StoreError && error.isMissing)) this.#pause("abort", error);
    }
  }

  get #isPaused(): boolean {
    return this.#parts.clock.monotonicMs() < this.#pausedUntilMs;
  }

  #pause(action: string, error: unknown): void {
    if (!(error instanceof StoreError)) throw error;
    if (this.#isPaused) return;
    this.#pausedUntilMs = this.#parts.clock.monotonicMs() + PAUSE_MS;
    const message = `failed to ${action} unfinished uploads in remote storage; retrying in an hour`;
    this.#parts.logger.warn(message, { reason: error.message });
  }
}
