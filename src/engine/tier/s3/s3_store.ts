/**
 * Implements the object store for tiered storage on a bucket of S3 or a compatible service. Large objects use multipart
 * uploads. Full listings show unfinished uploads as empty objects, and removing such an object aborts its upload.
 */

import { assert } from "../../../common/core/assert.ts";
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
import type { S3Client } from "./s3_client.ts";
import { S3Uploads, versionOfEtag } from "./s3_uploads.ts";
import { type HousekeepingParts, UnfinishedUploads } from "./unfinished_uploads.ts";
import { elementsIn, escaped, isResponse, sectionsIn } from "./xml.ts";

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

  /** If `housekeeping` is not given, the store neither lists nor aborts unfinished multipart uploads. */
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
      pages.push(sectionsIn(page, "Contents").map((xml) => this.#objectIn(xml)));
    }
    if (after !== undefined) return pages;
    for (const { key, uploadId } of await this.#unfinished?.list(this.#prefix + prefix) ?? []) {
      // Lists an unfinished upload with size 0 and time 0, because it has not created an object yet.
      pages.push([{ key: key.slice(this.#prefix.length) + UPLOAD + uploadId, sizeBytes: 0, storedMs: 0 }]);
    }
    return pages;
  }

  #objectIn(xml: string): StoredObject {
    const [key, stored, size] = ["Key", "LastModified", "Size"].map((name) => elementsIn(xml, name)[0]);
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
      for (const xml of sectionsIn(page, "CommonPrefixes")) {
        found.push(elementsIn(xml, "Prefix")[0]!.slice(this.#prefix.length, -1));
      }
    }
    return found;
  }

  async *#pages(query: Readonly<Record<string, string>>): AsyncGenerator<string> {
    let next: string | undefined;
    let position = {};
    do {
      const page = await this.#client.text({ method: "GET", key: "", query: { ...query, ...position } });
      // Older releases of Ceph respond with a version 1 listing, which has `NextMarker` instead of a continuation
      // token.
      const [token] = elementsIn(page, "NextContinuationToken");
      const following = token ?? elementsIn(page, "NextMarker")[0];
      position = { [token === undefined ? "marker" : "continuation-token"]: following };
      // An incomplete listing must cause an error. Otherwise the caller would assume that the unlisted objects were
      // deleted.
      const isLast = elementsIn(page, "IsTruncated")[0] !== "true";
      if (
        !isResponse(page, "ListBucketResult") || (!isLast && (following === undefined || following === next))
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
      return new Set(sectionsIn(xml, "Deleted").flatMap((one) => elementsIn(one, "Key")));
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

  async removeFolder(prefix: string): Promise<void> {
    for (const page of await this.#listPages(prefix)) await this.#removeBatch(page.map(({ key }) => key));
  }
}
