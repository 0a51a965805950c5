/** What every store of segments must do, asked of a folder, of real S3 servers, and of mocks of other services. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { FetchOptions } from "../../src/common/platform/http.ts";
import { denoPlatform } from "../../src/common/platform/adapters/deno/deno.ts";
import { FolderStore } from "../../src/engine/tier/store/folder_store.ts";
import { contentOf, type ObjectStore, StoreError } from "../../src/engine/tier/store/object_store.ts";
import { temporaryDirectory } from "../harness/broker.ts";
import { damaged, type Difference, element, mockBucket, refusal } from "../harness/bucket_mock.ts";
import { bucketServices } from "../harness/bucket_services.ts";
import { S3_SERVER, SEAWEEDFS } from "../harness/requirements.ts";
import { requires } from "../harness/requires.ts";
import { s3StoreAt, sendSigned, startS3Server } from "../harness/s3_server.ts";
import { startSeaweed } from "../harness/seaweed_server.ts";

const MIB = 1024 * 1024;

function bytes(length: number, seed = 1): Uint8Array<ArrayBuffer> {
  const made = new Uint8Array(length);
  for (let at = 0; at < length; at++) made[at] = (at * 31 + seed * 17 + (at >> 12)) & 255;
  return made;
}

async function conforms(store: ObjectStore): Promise<void> {
  const put = (key: string, content: Uint8Array) => store.put(key, contentOf(content));
  const isMissing = (error: unknown) => error instanceof StoreError && error.isMissing;
  const keysIn = async (prefix: string) => (await store.list(prefix)).map(({ key }) => key).sort();

  assert.deepEqual(await store.folders(), []);
  assert.deepEqual(await store.list("orders-1/0/"), []);
  await assert.rejects(store.get("orders-1/0/none.log"), isMissing);
  await store.remove("orders-1/0/none.log");

  await assert.rejects(store.get("orders-1/0/a.log"), isMissing);
  await put("orders-1/0/a.log", bytes(1000));
  await put("orders-1/0/empty", new Uint8Array(0));
  await put("orders-1/10/b.log", bytes(10));
  await put("other-2/0/c.log", bytes(5));
  assert.deepEqual(await store.get("orders-1/0/a.log"), bytes(1000));
  assert.deepEqual(
    await store.get("orders-1/0/a.log", { position: 990, byteLength: 10 }),
    bytes(1000).subarray(990),
  );
  assert.equal((await store.get("orders-1/0/empty")).length, 0);
  await assert.rejects(store.get("orders-1/0/a.log", { position: 995, byteLength: 10 }), StoreError);
  assert.deepEqual((await store.folders()).sort(), ["orders-1", "other-2"]);
  assert.deepEqual(await keysIn("orders-1/0/"), ["orders-1/0/a.log", "orders-1/0/empty"]);
  const later = await store.list("orders-1/0/", { after: "orders-1/0/b" });
  assert.ok(later.some(({ key }) => key === "orders-1/0/empty"));
  const [listed] = await store.list("orders-1/10/");
  assert.equal(listed!.sizeBytes, 10);
  assert.ok(Math.abs(listed!.storedMs - Date.now()) < 60_000);

  await put("other-2/1/a b+c&d=~é.log", bytes(3));
  assert.deepEqual(await keysIn("other-2/1/"), ["other-2/1/a b+c&d=~é.log"]);

  await put("orders-1/0/a.log", bytes(20, 2));
  assert.deepEqual(await store.get("orders-1/0/a.log"), bytes(20, 2));
  const large = bytes(17 * MIB + 5);
  await put("orders-1/0/large.log", large);
  const end = { position: 16 * MIB - 3, byteLength: MIB };
  assert.deepEqual(
    await store.get("orders-1/0/large.log", end),
    large.subarray(end.position, end.position + end.byteLength),
  );
  const into = new Uint8Array(new SharedArrayBuffer(end.byteLength));
  assert.equal(await store.get("orders-1/0/large.log", end, into), into);
  assert.deepEqual(new Uint8Array(into), large.subarray(end.position, end.position + end.byteLength));
  const failing = {
    byteLength: 20 * MIB,
    read: (_: Uint8Array, position: number) =>
      position === 0 ? Promise.resolve() : Promise.reject(new StoreError("the segment was cut")),
  };
  await assert.rejects(store.put("orders-1/0/half.log", failing), /the segment was cut/);

  await put("other-2/1/b.log", bytes(3));
  await store.remove("other-2/1/a b+c&d=~é.log", "other-2/1/none.log", "other-2/1/b.log");
  assert.deepEqual(await keysIn("other-2/1/"), []);

  await store.remove("orders-1/0/a.log");
  await assert.rejects(store.get("orders-1/0/a.log"), isMissing);
  assert.deepEqual(await keysIn("orders-1/0/"), ["orders-1/0/empty", "orders-1/0/large.log"]);
  assert.equal(await store.removeFolder("orders-1/0/", (key) => key.endsWith(".log")), 1);
  assert.deepEqual(await keysIn("orders-1/0/"), ["orders-1/0/empty"]);
  await store.removeFolder("orders-1/0/", () => true);
  assert.deepEqual(await keysIn("orders-1/"), ["orders-1/10/b.log"]);
}

Deno.test("a directory passes the object store conformance suite", async () => {
  await conforms(new FolderStore(denoPlatform().disk, `${temporaryDirectory()}/new/folder`));
});

/** A process that is killed during a copy leaves an upload. */
async function abortsLeftUploads(endpoint: string): Promise<void> {
  const warnings: string[] = [];
  const store = await s3StoreAt(endpoint, warnings);
  assert.ok((await sendSigned("POST", `${endpoint}/archive/some/prefix/left-3/0/a.log?uploads=`)).ok);
  const [upload, ...others] = await store.list("left-3/0/");
  assert.match(upload!.key, /^left-3\/0\/a\.log\?uploadId=./);
  await store.remove(upload!.key);
  assert.deepEqual([...others, ...await store.list("left-3/0/"), ...warnings], []);
}

/** A relay flips a bit in the first try of each object and part. The server has to notice that by the checksum. */
async function repeatsCorruptUploads(endpoint: string): Promise<void> {
  const seen = new Set<string>();
  const platform = denoPlatform();
  const relay = (request: Request, { body }: FetchOptions = {}) => {
    if (request.method !== "PUT" || !request.url.includes("a.log") || seen.has(request.url)) {
      return platform.http!.fetch(request, { body });
    }
    seen.add(request.url);
    return platform.http!.fetch(request, damaged({ body: body! }));
  };
  const store = await s3StoreAt(endpoint, [], { ...platform, http: { ...platform.http!, fetch: relay } });
  for (const content of [bytes(1000), bytes(9 * MIB)]) {
    const version = await store.put("damaged-4/0/a.log", contentOf(content));
    assert.equal(typeof version, "string");
    assert.equal(await store.versionOf!("damaged-4/0/a.log"), version);
    assert.equal(Buffer.compare(await store.get("damaged-4/0/a.log"), content), 0);
  }
  assert.equal(seen.size, 3);
}

const servers = [
  ["versitygw", startS3Server, [S3_SERVER]],
  ["SeaweedFS", startSeaweed, [SEAWEEDFS]],
  ["a mock of Amazon", mockBucket, []],
] as const;
for (const [name, start, requirements] of servers) {
  requires(...requirements).test(
    `a bucket of ${name} passes the object store conformance suite`,
    async () => {
      await using server = await start();
      await conforms(await s3StoreAt(server.endpoint));
      await abortsLeftUploads(server.endpoint);
      await repeatsCorruptUploads(server.endpoint);
    },
  );
}

requires(SEAWEEDFS).test(
  "a versioned SeaweedFS bucket with Object Lock passes the object store conformance suite",
  async () => {
    await using server = await startSeaweed({ "x-amz-bucket-object-lock-enabled": "true" });
    const retention = element("DefaultRetention", element("Mode", "COMPLIANCE"), element("Days", 1));
    const body = element(
      "ObjectLockConfiguration",
      element("ObjectLockEnabled", "Enabled"),
      element("Rule", retention),
    );
    const locked = await sendSigned("PUT", `${server.endpoint}/archive?object-lock=`, { body });
    assert.ok(locked.ok, locked.text);
    await conforms(await s3StoreAt(server.endpoint));
    const versions = await sendSigned("GET", `${server.endpoint}/archive?versions=`);
    assert.match(versions.text, /<DeleteMarker>/);
  },
);

for (const [name, { warning, ...options }] of Object.entries(bucketServices())) {
  Deno.test(`a mock of ${name} passes the object store conformance suite`, async () => {
    await using bucket = mockBucket(options);
    const warnings: string[] = [];
    await conforms(await s3StoreAt(bucket.endpoint, warnings));
    assert.match(warnings.join("\n"), warning ?? /^$/);
    assert.equal(bucket.uploads.size, 0);
  });
}

Deno.test("s3: a folder marker from a web console is not listed, and is deleted with its prefix", async () => {
  await using bucket = mockBucket();
  bucket.objects.set("some/prefix/orders-1/", new Uint8Array(0));
  const store = await s3StoreAt(bucket.endpoint);
  assert.deepEqual(await store.list("orders-1/"), []);
  await store.removeFolder("orders-1/", () => false);
  assert.equal(bucket.objects.size, 0);
});

Deno.test("s3: objects are deleted 1,000 per request, and singly where DeleteObjects is refused or skips them", async () => {
  const keys = Array.from({ length: 1_002 }, (_, at) => `t/${at}`);
  const requestsWith = async (difference: Difference) => {
    const requests = { POST: 0, DELETE: 0 };
    await using bucket = mockBucket({
      pageEntries: 1_000,
      difference(request, serve) {
        if (request.method === "GET") return serve(request);
        requests[request.method as "POST" | "DELETE"]++;
        return difference(request, serve);
      },
    });
    for (const key of keys) bucket.objects.set(`some/prefix/${key}`, new Uint8Array(0));
    await (await s3StoreAt(bucket.endpoint)).removeFolder("t/", () => true);
    assert.equal(bucket.objects.size, 0);
    return requests;
  };
  assert.deepEqual(await requestsWith((request, serve) => serve(request)), { POST: 2, DELETE: 0 });
  assert.deepEqual(
    await requestsWith((request, serve) =>
      request.method === "POST" ? refusal(501, "NotImplemented") : serve(request)
    ),
    { POST: 1, DELETE: 1_002 },
  );
  let isFirst = true;
  assert.deepEqual(
    await requestsWith((request, serve) => {
      if (!isFirst) return serve(request);
      isFirst = false;
      return refusal(200, "SlowDown");
    }),
    { POST: 3, DELETE: 0 },
  );
  const withoutFirst = (body: Uint8Array) =>
    new TextEncoder().encode(new TextDecoder().decode(body).replace(/<Object>.*?<\/Object>/, ""));
  assert.deepEqual(
    await requestsWith((request, serve) =>
      serve({ ...request, headers: new Headers(), body: withoutFirst(request.body) })
    ),
    { POST: 2, DELETE: 2 },
  );
});

/** Answers with the first of `answers` first, and with the last from then on; counts requests. */
function fakeService(answers: readonly (() => Response)[]) {
  const seen = { requests: 0 };
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    await request.arrayBuffer();
    return answers[Math.min(seen.requests++, answers.length - 1)]!();
  });
  return {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    seen,
    [Symbol.asyncDispose]: () => server.shutdown(),
  };
}

Deno.test("s3: a throttled request is retried, and a denied request is not", async () => {
  const busy = () => new Response("<Error><Code>SlowDown</Code></Error>", { status: 503 });
  const denied = () =>
    new Response("<Error><Code>AccessDenied</Code><Message>No.</Message></Error>", { status: 403 });
  {
    await using service = fakeService([busy, busy, () => new Response("here")]);
    const store = await s3StoreAt(service.endpoint);
    assert.equal(new TextDecoder().decode(await store.get("a")), "here");
    assert.equal(service.seen.requests, 3);
  }
  await using service = fakeService([denied]);
  const store = await s3StoreAt(service.endpoint);
  await assert.rejects(
    store.get("a"),
    new StoreError("GET s3://archive/some/prefix/a: 403 AccessDenied: No."),
  );
  assert.equal(service.seen.requests, 1);
});

Deno.test("s3: a range read into shared memory is retried after 503 SlowDown, and fails on 403 or a truncated body", async () => {
  const range = { position: 0, byteLength: 100_000 };
  const into = new Uint8Array(new SharedArrayBuffer(range.byteLength));
  const busy = () => new Response("<Error><Code>SlowDown</Code></Error>", { status: 503 });
  const denied = () => new Response("<Error><Code>AccessDenied</Code></Error>", { status: 403 });
  const short = () => new Response(bytes(99_999));
  await using service = fakeService([busy, () => new Response(bytes(100_000)), denied, short]);
  const store = await s3StoreAt(service.endpoint);
  assert.equal(await store.get("a", range, into), into);
  assert.deepEqual(new Uint8Array(into), bytes(100_000));
  await assert.rejects(store.get("a", range, into), /403 AccessDenied/);
  await assert.rejects(store.get("a", range, into), /but received 99999 bytes/);
  assert.equal(service.seen.requests, 4);
});

Deno.test("s3: aborting a missing upload succeeds, but a 404 from a proxy is an error", async () => {
  const gone = () => new Response("<Error><Code>NoSuchUpload</Code></Error>", { status: 404 });
  const unreachable = () => new Response("<html>default backend</html>", { status: 404 });
  await using service = fakeService([gone, unreachable]);
  const store = await s3StoreAt(service.endpoint);
  await store.remove("a.log?uploadId=1");
  await assert.rejects(store.get("a"), { message: "GET s3://archive/some/prefix/a: 404", isMissing: false });
});
