/** The bucket `archive` in memory, on this machine. A {@link Difference} makes it behave as another service does. */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { concatenate } from "../../src/common/core/bytes/bytes.ts";
import { crc32c } from "../../src/common/records/checksums/crc32c.ts";
import { elementsIn, rootOf } from "../../src/engine/tier/s3/xml.ts";

export interface BucketRequest {
  readonly method: string;
  /** Empty for the bucket itself. */
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: Headers;
  readonly body: Uint8Array<ArrayBuffer>;
}

/** Answers a request; `serve` gives Amazon's answer. */
export type Difference = (request: BucketRequest, serve: (request: BucketRequest) => Response) => Response;

/** Small, so that every test sees listings of several pages. */
const PAGE_ENTRIES = 2;

export function refusal(status: number, code: string): Response {
  return new Response(`<Error><Code>${code}</Code></Error>`, { status });
}

export function element(name: string, ...content: readonly (string | number | boolean)[]): string {
  return `<${name}>${content.join("")}</${name}>`;
}

export function listsUploads({ method, query }: BucketRequest): boolean {
  return method === "GET" && query.has("uploads");
}

const md5Of = (body: Uint8Array) => createHash("md5").update(body).digest("base64");
const crc32cOf = (body: Uint8Array) =>
  Buffer.from(crc32c(body).toString(16).padStart(8, "0"), "hex").toString("base64");
/** The ETags of the responses to reads are cached, because MD5 is slow. A changed object has another CRC. */
const etags = new Map<number, string>();
function etagOf(body: Uint8Array): string {
  const crc = crc32c(body);
  if (!etags.has(crc)) etags.set(crc, `"${createHash("md5").update(body).digest("hex")}"`);
  return etags.get(crc)!;
}

/** As Amazon S3 does, the response to an upload repeats the CRC-32C that it has verified. */
function uploaded({ headers, body }: BucketRequest): Response {
  const crc = headers.get("x-amz-checksum-crc32c");
  return new Response(null, { headers: { etag: etagOf(body), ...crc && { "x-amz-checksum-crc32c": crc } } });
}

const escaped = (text: string) => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

class MemoryBucket {
  readonly objects = new Map<string, Uint8Array<ArrayBuffer>>();
  readonly uploads = new Map<string, { readonly key: string; readonly parts: Uint8Array[] }>();
  readonly #isVersion1: boolean;
  readonly #pageEntries: number;
  #lastUpload = 0;

  constructor(isVersion1: boolean, pageEntries: number) {
    this.#pageEntries = pageEntries;
    this.#isVersion1 = isVersion1;
  }

  serve(request: BucketRequest): Response {
    const { method, key, query, headers, body } = request;
    for (const [name, checksumOf] of [["content-md5", md5Of], ["x-amz-checksum-crc32c", crc32cOf]] as const) {
      if (headers.has(name) && headers.get(name) !== checksumOf(body)) return refusal(400, "BadDigest");
    }
    if (listsUploads(request)) return this.#listUploads(query.get("prefix")!);
    if (query.has("delete")) return this.#deleteObjects(body);
    if (key === "") return this.#list(query);
    if (query.has("uploads") || query.has("uploadId")) return this.#upload(request);
    if (method === "GET") return this.#get(request);
    if (method === "DELETE") this.objects.delete(key);
    else this.objects.set(key, body);
    return method === "DELETE" ? new Response(null, { status: 204 }) : uploaded(request);
  }

  #deleteObjects(body: Uint8Array): Response {
    const keys = elementsIn(rootOf(new TextDecoder().decode(body)), "Key").map(({ text }) => text);
    if (keys.length > 1_000) return refusal(400, "MalformedXML");
    for (const key of keys) this.objects.delete(key);
    return new Response(
      element("DeleteResult", ...keys.map((key) => element("Deleted", element("Key", escaped(key))))),
    );
  }

  #get({ key, headers }: BucketRequest): Response {
    const object = this.objects.get(key);
    if (object === undefined) return refusal(404, "NoSuchKey");
    const range = /^bytes=(\d+)-(\d+)$/.exec(headers.get("range") ?? "");
    if (range === null) return new Response(object);
    const [first, last] = [Number(range[1]), Math.min(Number(range[2]), object.length - 1)];
    if (first > last) return refusal(416, "InvalidRange");
    return new Response(object.subarray(first, last + 1), {
      status: 206,
      headers: { "content-range": `bytes ${first}-${last}/${object.length}`, etag: etagOf(object) },
    });
  }

  #upload(request: BucketRequest): Response {
    const { method, key, query, body } = request;
    if (query.has("uploads")) {
      const id = `2~${++this.#lastUpload}+/=`;
      this.uploads.set(id, { key, parts: [] });
      return new Response(element("InitiateMultipartUploadResult", element("UploadId", id)));
    }
    const id = query.get("uploadId")!;
    const upload = this.uploads.get(id);
    if (upload === undefined) return refusal(404, "NoSuchUpload");
    if (method === "PUT") {
      upload.parts[Number(query.get("partNumber")) - 1] = body;
      return uploaded(request);
    }
    this.uploads.delete(id);
    if (method === "DELETE") return new Response(null, { status: 204 });
    this.objects.set(key, concatenate(upload.parts));
    return new Response(
      element("CompleteMultipartUploadResult", element("ETag", etagOf(this.objects.get(key)!))),
    );
  }

  /** Without their time, as SeaweedFS lists them. */
  #listUploads(prefix: string): Response {
    const rows = [...this.uploads].filter(([, { key }]) => key.startsWith(prefix))
      .map(([id, { key }]) => element("Upload", element("Key", escaped(key)), element("UploadId", id)));
    return new Response(element("ListMultipartUploadsResult", ...rows));
  }

  #list(query: URLSearchParams): Response {
    const prefix = query.get("prefix")!;
    const after = query.get(this.#isVersion1 ? "marker" : "continuation-token") ??
      (this.#isVersion1 ? null : query.get("start-after")) ?? "";
    const entryOf = (key: string) =>
      query.has("delimiter") && key.slice(0, key.indexOf("/", prefix.length) + 1) || key;
    const entries = new Set([...this.objects.keys()].filter((key) => key.startsWith(prefix)).map(entryOf));
    const rest = [...entries].sort().filter((entry) => entry > after);
    const page = rest.slice(0, this.#pageEntries);
    const rows = page.map((entry) =>
      query.has("delimiter") && entry.endsWith("/") && entry !== prefix
        ? element("CommonPrefixes", element("Prefix", escaped(entry)))
        : element(
          "Contents",
          element("Key", escaped(entry)),
          element("LastModified", new Date().toISOString()),
          element("Size", this.objects.get(entry)!.length),
        )
    );
    const isTruncated = rest.length > page.length;
    const next = this.#isVersion1 ? "NextMarker" : "NextContinuationToken";
    if (isTruncated) rows.push(element(next, escaped(page.at(-1)!)));
    return new Response(element("ListBucketResult", element("IsTruncated", isTruncated), ...rows));
  }
}

export interface BucketOptions {
  readonly difference?: Difference;
  /** Whether it knows only version 1 of ListObjects. */
  readonly isVersion1?: boolean;
  readonly pageEntries?: number;
  /** The time to wait before each answer, in milliseconds. */
  readonly latencyMs?: () => number;
  /** With these it speaks HTTPS. */
  readonly tls?: { readonly key: string; readonly cert: string };
}

export function mockBucket(options: BucketOptions = {}) {
  const { difference, isVersion1 = false, pageEntries = PAGE_ENTRIES, tls } = options;
  const bucket = new MemoryBucket(isVersion1, pageEntries);
  const serve = (request: BucketRequest) => bucket.serve(request);
  /** The access key and the region of each request. */
  const signers = new Set<string>();
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {}, ...tls }, async (sent) => {
    const { method, headers } = sent;
    const { pathname, searchParams: query } = new URL(sent.url);
    const [, id, region] = /Credential=([^/]*)\/\d+\/([^/]*)/.exec(headers.get("authorization") ?? "") ?? [];
    signers.add(`${id} ${region}`);
    const key = decodeURIComponent(pathname.slice("/archive/".length));
    const request = { method, key, query, headers, body: await sent.bytes() };
    const latencyMs = options.latencyMs?.() ?? 0;
    if (latencyMs > 0) await new Promise((resolve) => setTimeout(resolve, latencyMs));
    return difference?.(request, serve) ?? serve(request);
  });
  return {
    endpoint: `${tls === undefined ? "http" : "https"}://127.0.0.1:${server.addr.port}`,
    objects: bucket.objects,
    uploads: bucket.uploads,
    signers,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

/** The request without some headers, as a service that ignores them sees it. */
export function without(request: BucketRequest, ...names: readonly string[]): BucketRequest {
  return { ...request, headers: new Headers([...request.headers].filter(([name]) => !names.includes(name))) };
}

/** The request with one bit of its body flipped. */
export function damaged<T extends { readonly body: Uint8Array }>(request: T): T {
  const body = request.body.slice();
  body[body.length >> 1]! ^= 1;
  return { ...request, body };
}
