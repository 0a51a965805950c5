/**
 * Implements the object store for tiered storage on a bucket of S3 or a compatible service. Large objects use multipart
 * uploads. Full listings show unfinished uploads as empty objects, and removing such an object aborts its upload.
 */

import { assert } from "../../../common/core/assert.ts";
import { UsageError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { CredentialSources } from "../../../common/security/aws/credential_sources.ts";
import { CredentialFinder, type Profile } from "../../../common/security/aws/credentials.ts";
import {
  CorruptObjectError,
  type ListOptions,
  type ObjectContent,
  type ObjectRange,
  OBJECTS_PER_REMOVAL,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "../store/object_store.ts";
import { S3Client } from "./s3_client.ts";
import { type HousekeepingParts, S3Uploads, UnfinishedUploads, versionOfEtag } from "./s3_uploads.ts";
import { elementsIn, escaped, rootOf, textIn, type XmlElement } from "./xml.ts";

/**
 * The separator between the object key and the upload id. An unfinished multipart upload is listed under a name that
 * has both parts.
 */
const UPLOAD = "?uploadId=";
/** How many objects are removed at the same time where DeleteObjects does not work. */
const PARALLEL_REMOVALS = 16;

export class S3Store implements ObjectStore {
  readonly #client: S3Client;
  /** The prefix of all keys; empty, or with a slash at its end. */
  readonly #prefix: string;
  readonly #uploads: S3Uploads;
  readonly #unfinished: UnfinishedUploads | null;
  /** False once DeleteObjects has removed nothing where single requests have succeeded. */
  #hasBatchDelete = true;

  /** If `housekeeping` is not given, the object store neither lists nor aborts unfinished multipart uploads. */
  constructor(client: S3Client, prefix: string, housekeeping: HousekeepingParts | null) {
    this.#client = client;
    this.#prefix = prefix;
    const unfinished = this.#unfinished = housekeeping && new UnfinishedUploads(client, housekeeping);
    this.#uploads = new S3Uploads({ client, prefix, unfinished, logger: housekeeping?.logger ?? null });
  }

  put(key: string, content: ObjectContent): Promise<string | void> {
    return this.#uploads.put(key, content);
  }

  async versionOf(key: string): Promise<string | null> {
    // The response to HEAD would not tell a missing object from another failure.
    const headers = { range: "bytes=0-0" };
    const { etag } = await this.#client.send({ method: "GET", key: this.#prefix + key, headers });
    return etag && versionOfEtag(etag);
  }

  async get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array> {
    if (range?.byteLength === 0) return new Uint8Array(0);
    const last = range === undefined ? 0 : range.position + range.byteLength - 1;
    const headers = range === undefined ? {} : { range: `bytes=${range.position}-${last}` };
    const limit = range === undefined ? {} : { maxBytes: range.byteLength, into };
    const response = await this.#client.send({ method: "GET", key: this.#prefix + key, headers, ...limit });
    const { body, range: given } = response;
    if (range === undefined) return body;
    const wantedRange = `${range.position}-${last}`;
    const isRight = given === null ? range.position === 0 : given.startsWith(`bytes ${wantedRange}/`);
    if (isRight && body.length === range.byteLength) return body;
    const sizeBytes = Number(given?.split("/")[1]);
    if (sizeBytes <= last) {
      throw new CorruptObjectError(key, `it has only ${sizeBytes} bytes, expected more than ${last}`);
    }
    const receivedRange = given ?? "the whole object";
    throw new StoreError(
      `GET ${key}: requested the byte range ${wantedRange}, but received ${body.length} bytes ` +
        `(${receivedRange})`,
    );
  }

  async list(prefix: string, options: ListOptions = {}): Promise<StoredObject[]> {
    // Skips folders. The consoles of services create a folder as an empty object whose key ends with a slash.
    return (await this.#listPages(prefix, options)).flat().filter(({ key }) => !key.endsWith("/"));
  }

  /** Each page fits into one removal. */
  async #listPages(prefix: string, { after }: ListOptions = {}): Promise<StoredObject[][]> {
    const pages: StoredObject[][] = [];
    const start = (after ?? "") > prefix ? { "start-after": this.#prefix + after } : {};
    const query = {
      "list-type": "2",
      "max-keys": String(OBJECTS_PER_REMOVAL),
      prefix: this.#prefix + prefix,
    };
    for await (const page of this.#pages({ ...query, ...start })) {
      pages.push(elementsIn(page, "Contents").map((xml) => this.#objectIn(xml)));
    }
    if (after !== undefined) return pages;
    for (const { key, uploadId } of await this.#unfinished?.list(this.#prefix + prefix) ?? []) {
      // Lists an unfinished upload with size 0 and time 0, because it has not created an object yet.
      pages.push([{ key: key.slice(this.#prefix.length) + UPLOAD + uploadId, sizeBytes: 0, storedMs: 0 }]);
    }
    return pages;
  }

  #objectIn(xml: XmlElement): StoredObject {
    const [key, stored, size] = ["Key", "LastModified", "Size"].map((name) => textIn(xml, name));
    if (key === undefined || stored === undefined) {
      throw new StoreError("cannot list objects: an object has no key or no modification time");
    }
    return {
      key: key.slice(this.#prefix.length),
      sizeBytes: Number(size ?? 0),
      storedMs: Date.parse(stored),
    };
  }

  async folders(): Promise<string[]> {
    const found: string[] = [];
    for await (const page of this.#pages({ "list-type": "2", prefix: this.#prefix, delimiter: "/" })) {
      for (const xml of elementsIn(page, "CommonPrefixes")) {
        found.push(textIn(xml, "Prefix")!.slice(this.#prefix.length, -1));
      }
    }
    return found;
  }

  async *#pages(query: Readonly<Record<string, string>>): AsyncGenerator<XmlElement> {
    let next: string | undefined;
    let position = {};
    do {
      const page = rootOf(
        await this.#client.text({ method: "GET", key: "", query: { ...query, ...position } }),
      );
      // Older releases of Ceph respond with a version 1 listing, which has `NextMarker` instead of a continuation
      // token.
      const token = textIn(page, "NextContinuationToken");
      const following = token ?? textIn(page, "NextMarker");
      position = { [token === undefined ? "marker" : "continuation-token"]: following };
      // An incomplete listing must cause an error. Otherwise the caller would assume that the unlisted objects were
      // deleted.
      const isLast = textIn(page, "IsTruncated") !== "true";
      if (
        page?.name !== "ListBucketResult" || (!isLast && (following === undefined || following === next))
      ) {
        throw new StoreError(
          `cannot list s3://${
            query["prefix"]
          }: the response is not a listing, or has no valid continuation token`,
        );
      }
      yield page;
      next = isLast ? undefined : following;
    } while (next !== undefined);
  }

  remove(...keys: string[]): Promise<void> {
    assert(keys.length <= OBJECTS_PER_REMOVAL, "a removal fits into one request");
    return this.#removeBatch(keys);
  }

  /** Every object whose removal DeleteObjects has not confirmed gets its own request, which tells the reason. */
  async #removeBatch(keys: readonly string[]): Promise<void> {
    const objects = keys.filter((key) => !key.includes(UPLOAD));
    const deleted = this.#hasBatchDelete && objects.length > 1 ? await this.#deleteObjects(objects) : null;
    const left = keys.filter((key) => deleted?.has(this.#prefix + key) !== true);
    for (let at = 0; at < left.length; at += PARALLEL_REMOVALS) {
      await Promise.all(left.slice(at, at + PARALLEL_REMOVALS).map((key) => this.#removeOne(key)));
    }
    if (deleted?.size === 0) this.#hasBatchDelete = false;
  }

  /** Returns the full keys of the removed objects; none if the service refuses the request. */
  async #deleteObjects(keys: readonly string[]): Promise<ReadonlySet<string>> {
    const objects = keys.map((key) => `<Object><Key>${escaped(this.#prefix + key)}</Key></Object>`);
    const body = new TextEncoder().encode(`<Delete>${objects.join("")}</Delete>`);
    try {
      // S3 can send an error document with status 200, which the client then retries.
      const confirmation = "DeleteResult";
      const xml = await this.#client.text({
        method: "POST",
        key: "",
        query: { delete: "" },
        body,
        confirmation,
      });
      return new Set(elementsIn(rootOf(xml), "Deleted").flatMap((one) => textIn(one, "Key") ?? []));
    } catch (error) {
      if (!(error instanceof StoreError) || error.isTransient) throw error;
      return new Set();
    }
  }

  async #removeOne(key: string): Promise<void> {
    const [name, uploadId] = (this.#prefix + key).split(UPLOAD);
    if (uploadId !== undefined) return await this.#unfinished?.abort({ key: name!, uploadId });
    try {
      await this.#client.send({ method: "DELETE", key: name! });
    } catch (error) {
      // Ignores a missing object. Google Cloud Storage returns an error when asked to delete one.
      if (!(error instanceof StoreError && error.isMissing)) throw error;
    }
  }

  async removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    const pages = (await this.#listPages(prefix)).map((page) => page.map(({ key }) => key));
    // A web console creates an empty object for each folder, whose key ends with a slash.
    const isMarker = (key: string) => key.endsWith("/");
    const isAllOwn = pages.flat().every((key) => isMarker(key) || isOwn(key));
    let removed = 0;
    for (const page of pages) {
      const keys = isAllOwn ? page : page.filter(isOwn);
      if (keys.length > 0) await this.#removeBatch(keys);
      removed += keys.length;
    }
    return removed;
  }
}

export interface BucketSettings {
  /** The location of the object store, in the form `s3://BUCKET/PREFIX`. */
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
