/** How services and settings of buckets differ from Amazon's plain bucket, as their makers describe it. */

import { type BucketOptions, type Difference, element, listsUploads, refusal } from "./bucket_mock.ts";

interface BucketService extends BucketOptions {
  /** All that the store logs; nothing unless told. */
  readonly warning?: RegExp;
}

/** Takes one write to a key a second. */
function throttled(): Difference {
  const writtenMs = new Map<string, number>();
  return (request, serve) => {
    if (request.method !== "PUT" || request.query.has("uploadId")) return serve(request);
    if (performance.now() - (writtenMs.get(request.key) ?? -Infinity) < 1000) return refusal(429, "SlowDown");
    writtenMs.set(request.key, performance.now());
    return serve(request);
  };
}

const hasNewChecksum = (headers: Headers) => [...headers.keys()].some((name) => name.includes("checksum"));

function google(): Difference {
  const limited = throttled();
  return (request, serve) => {
    const { method, headers, query } = request;
    if (method === "POST" && !headers.has("content-length")) return refusal(411, "MissingContentLength");
    if (/SignedHeaders=[^,]*accept-encoding/.test(headers.get("authorization")!)) {
      return refusal(403, "SignatureDoesNotMatch");
    }
    if (hasNewChecksum(headers) || query.has("delete")) return refusal(400, "InvalidArgument");
    const isAbsent = method === "DELETE" && query.size === 0 && !serve({ ...request, method: "GET" }).ok;
    return isAbsent ? refusal(404, "NoSuchKey") : limited(request, serve);
  };
}

/** All parts but the last have one size. */
function r2(): Difference {
  const limited = throttled();
  const sizes: number[] = [];
  return (request, serve) => {
    const { method, query, body } = request;
    if (query.has("partNumber")) sizes.push(body.length);
    const isUneven = method === "POST" && new Set(sizes.splice(0).slice(0, -1)).size > 1;
    return isUneven ? refusal(400, "InvalidPart") : limited(request, serve);
  };
}

/** Lists no uploads by a prefix, and sends blanks while it completes one. */
const minio: Difference = (request, serve) => {
  if (listsUploads(request)) return new Response(element("ListMultipartUploadsResult"));
  const answer = serve(request);
  if (request.method !== "POST" || !request.query.has("uploadId")) return answer;
  return new Response(`<?xml version="1.0"?>\n   ${element("CompleteMultipartUploadResult")}`);
};

/** Refuses the newer checksums, and expects clients to repeat an upload after status 500 or 408. */
function backblaze(): Difference {
  const failures = [refusal(500, "InternalError"), new Response(null, { status: 408 })];
  return (request, serve) => {
    if (hasNewChecksum(request.headers)) return refusal(400, "InvalidArgument");
    return request.method === "PUT" && failures.pop() || serve(request);
  };
}

/** Each upload needs a checksum, and a version cannot be deleted. A delete without a version adds a marker. */
const objectLock: Difference = (request, serve) => {
  const { method, headers, query } = request;
  if (method === "PUT" && !headers.has("content-md5")) return refusal(400, "InvalidRequest");
  return query.has("versionId") ? refusal(403, "AccessDenied") : serve(request);
};

/** Keeps answers, also those for absent objects, unless the request forbids that. */
function cachingProxy(): Difference {
  const absent = new Set<string>();
  return (request, serve) => {
    const { method, key, headers } = request;
    if (method !== "GET" || headers.get("cache-control") === "no-cache") return serve(request);
    if (absent.has(key) || !serve(request).ok) absent.add(key);
    return absent.has(key) ? refusal(404, "NoSuchKey") : serve(request);
  };
}

export function bucketServices(): Readonly<Record<string, BucketService>> {
  return {
    "Google Cloud Storage": { difference: google() },
    "R2": { difference: r2() },
    "MinIO": { difference: minio },
    "an older Ceph": { isVersion1: true },
    "Backblaze": { difference: backblaze() },
    "a versioned bucket with Object Lock": { difference: objectLock },
    "a caching proxy": { difference: cachingProxy() },
    "a policy without s3:ListBucketMultipartUploads": {
      difference: (request, serve) => listsUploads(request) ? refusal(403, "AccessDenied") : serve(request),
      warning: /^failed to list unfinished uploads .*403 AccessDenied$/,
    },
  };
}
