/** What services answer that is not what was asked for, and what comes of it. */

import assert from "node:assert/strict";
import { systemRandom } from "../../../../src/common/platform/adapters/system_random.ts";
import type { FetchOptions, Http } from "../../../../src/common/platform/http.ts";
import { contentOf } from "../../../../src/engine/tier/store/object_store.ts";
import { S3Client } from "../../../../src/engine/tier/s3/s3_client.ts";
import { S3Store } from "../../../../src/engine/tier/s3/s3_store.ts";
import { RestlessTime } from "../../../harness/log_world.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { storeWarning } from "../../../../src/engine/tier/store/store_warnings.ts";

/** A bucket whose service gives these answers, the last one again and again; nothing is sent anywhere. */
function bucketOf(...answers: readonly ((request: Request, options?: FetchOptions) => Response)[]) {
  const asked: Request[] = [];
  const http: Http = {
    serve: () => Promise.reject(new Error("nobody listens here")),
    fetchDirect: () => Promise.reject(new Error("a bucket may be behind a proxy")),
    fetch(request, options) {
      asked.push(request);
      return Promise.resolve(answers[Math.min(asked.length, answers.length) - 1]!(request, options));
    },
  };
  const time = new RestlessTime();
  const seen = { renewed: 0 };
  const client = new S3Client({
    http,
    clock: time.clock,
    timers: time,
    random: systemRandom,
    bucket: "archive",
    isPathStyle: true,
    locate: () => Promise.resolve({ region: undefined, endpoint: undefined }),
    credentials: {
      find: () => Promise.resolve({ accessKeyId: "id", secretAccessKey: "secret" }),
      renew: () => seen.renewed++ === 0,
    },
  });
  const warnings: string[] = [];
  const logger = { info() {}, warn: (message: string) => warnings.push(message) };
  return { store: new S3Store(client, "kafka/", { logger, clock: time.clock }), asked, time, seen, warnings };
}

const error = (status: number, code: string, headers = {}, more = "") => () =>
  new Response(`<Error><Code>${code}</Code>${more}</Error>`, { status, headers });
const content = (text: string, headers = {}, status = 200) => () => new Response(text, { headers, status });
const textOf = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

Deno.test("s3: after a redirect to another region, the request is retried there and later requests use that region", async () => {
  const elsewhere = [
    error(301, "PermanentRedirect", { "x-amz-bucket-region": "eu-west-3" }),
    error(400, "AuthorizationHeaderMalformed", {}, "<Region>eu-west-3</Region>"),
  ];
  for (const refusal of elsewhere) {
    const { store, asked } = bucketOf(refusal, content("here"));
    assert.equal(textOf(await store.get("a")), "here");
    await store.get("b");
    assert.deepEqual(asked.map(({ url }) => new URL(url).host), [
      ...["s3.us-east-1.amazonaws.com", "s3.eu-west-3.amazonaws.com", "s3.eu-west-3.amazonaws.com"],
    ]);
    assert.match(asked[2]!.headers.get("authorization")!, /\/eu-west-3\/s3\//);
  }
  const { store, asked } = bucketOf(error(301, "PermanentRedirect"));
  await assert.rejects(store.get("a"), /301 PermanentRedirect/);
  assert.equal(asked.length, 1);
});

Deno.test("s3: the error for an unreachable service names its host", async () => {
  const { store } = bucketOf(() => {
    throw new Error("the name cannot be resolved");
  });
  await assert.rejects(store.get("a"), /s3:\/\/archive\/kafka\/a at s3\.us-east-1\.amazonaws\.com: the name/);
});

Deno.test("s3: after RequestTimeTooSkewed, the request is signed again with the server's time and succeeds", async () => {
  const { store, asked, time } = bucketOf(
    () =>
      error(403, "RequestTimeTooSkewed", {
        date: new Date(time.clock.wallMs() + 86_400_000).toUTCString(),
      })(),
    content("here"),
  );
  assert.equal(textOf(await store.get("a")), "here");
  const daysOf = asked.map(({ headers }) => Number(headers.get("x-amz-date")!.slice(6, 8)));
  assert.deepEqual(daysOf, [14, 15]);
});

Deno.test("s3: a request that gets ExpiredToken is retried once with renewed credentials, and fails on a second ExpiredToken", async () => {
  const renewed = bucketOf(error(400, "ExpiredToken"), content("here"));
  assert.equal(textOf(await renewed.store.get("a")), "here");
  const refused = bucketOf(error(400, "ExpiredToken"));
  await assert.rejects(refused.store.get("a"), /400 ExpiredToken/);
  assert.equal(refused.asked.length, 2);
});

Deno.test("s3: transient errors are retried, and a failed precondition is not", async () => {
  const passing = bucketOf(error(400, "RequestTimeout"), error(409, "OperationAborted"), content("here"));
  assert.equal(textOf(await passing.store.get("a")), "here");
  const failed = bucketOf(error(412, "PreconditionFailed"));
  await assert.rejects(failed.store.put("a", contentOf(new Uint8Array(1))), /412 PreconditionFailed/);
  assert.equal(failed.asked.length, 1);
});

Deno.test("s3: a truncated response body is requested again, and a body longer than the requested range fails without a retry", async () => {
  const cut = bucketOf(content("he", { "content-length": "4" }), content("here", { "content-length": "4" }));
  assert.equal(textOf(await cut.store.get("a")), "here");
  const endless = () =>
    new Response(new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(50_000)) }));
  const { store, asked } = bucketOf(endless);
  await assert.rejects(store.get("a", { position: 0, byteLength: 100_000 }), /exceeds 100000 bytes/);
  assert.equal(asked.length, 1);
});

Deno.test("s3: a response with a different byte range than requested fails the read, even if the length is the same", async () => {
  const range = { position: 4, byteLength: 4 };
  const right = bucketOf(content("4567", { "content-range": "bytes 4-7/10" }, 206));
  assert.equal(textOf(await right.store.get("a", range)), "4567");
  assert.equal(right.asked[0]!.headers.get("range"), "bytes=4-7");
  for (const wrong of [content("0123", { "content-range": "bytes 0-3/10" }, 206), content("0123")]) {
    await assert.rejects(bucketOf(wrong).store.get("a", range), /requested the byte range 4-7, but received/);
  }
});

const page = (keys: readonly string[], more = "") =>
  content(
    `<?xml version="1.0"?>\n<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${more}` +
      keys.map((key) =>
        `<Contents><Key>kafka/${key}</Key><LastModified>2026-01-01T00:00:00Z</LastModified><Size>1</Size></Contents>`
      ).join("") + "</ListBucketResult>",
  );
const noUploads = content("<ListMultipartUploadsResult></ListMultipartUploadsResult>");
const goesOn = (token: string) =>
  `<IsTruncated>true</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>`;

Deno.test("s3: a listing includes all its pages, and a truncated page is an error", async () => {
  const { store, asked } = bucketOf(
    page(["t/a&amp;b"], goesOn("1+/=&amp;")),
    page(["t/c&#x20;d"]),
    noUploads,
  );
  assert.deepEqual((await store.list("t/")).map(({ key }) => key), ["t/a&b", "t/c d"]);
  assert.equal(new URL(asked[1]!.url).searchParams.get("continuation-token"), "1+/=&");
  const halves = [
    [page(["t/a"], "<IsTruncated>true</IsTruncated>")],
    [page(["t/a"], goesOn("1")), page(["t/b"], goesOn("1"))],
    [content("<html>Sign in to this network</html>")],
    [content("")],
    [content('<ListBucketResult xmlns="x"><Contents><Key>kafka/t/a</Key>')],
    [error(200, "InternalError")],
  ];
  for (const answers of halves) {
    await assert.rejects(
      bucketOf(...answers).store.list("t/"),
      /the response is not a listing, or has no valid continuation token/,
    );
    await assert.rejects(
      bucketOf(...answers).store.folders(),
      /the response is not a listing, or has no valid continuation token/,
    );
  }
});

Deno.test("s3: the completion of a multipart upload may take minutes, is retried until confirmed, and otherwise aborts the upload", async () => {
  const begun = content(
    "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>",
  );
  const part = content("", { etag: '"1"' });
  const large = contentOf(new Uint8Array(9 * 1024 * 1024));
  const complete = content(
    '<CompleteMultipartUploadResult xmlns="x"><ETag>1</ETag></CompleteMultipartUploadResult>',
  );
  await bucketOf(begun, part, part, complete).store.put("a", large);
  for (
    const [answer, reason] of [
      [error(200, "InternalError"), /InternalError/],
      [content(""), /without a confirmation/],
    ] as const
  ) {
    const { store, asked } = bucketOf(begun, part, part, answer);
    await assert.rejects(store.put("a", large), reason);
    assert.deepEqual(asked.map(({ method }) => method), [
      "POST",
      "PUT",
      "PUT",
      ...Array(5).fill("POST"),
      "DELETE",
    ]);
    await bucketOf(begun, part, part, answer, complete).store.put("a", large);
  }
  const slow = bucketOf(begun, part, part, ({ signal }): Response => {
    slow.time.advance(300_000);
    signal.throwIfAborted();
    return complete();
  });
  await slow.store.put("a", large);
});

Deno.test("s3: a failing ListMultipartUploads is logged once, does not fail the object listing, and is retried after an hour", async () => {
  for (
    const failure of [
      error(403, "AccessDenied"),
      error(501, "NotImplemented"),
      error(503, "SlowDown"),
      content("<html>"),
    ]
  ) {
    const isOfUploads = ({ url }: Request) => url.includes("uploads=");
    const { store, asked, time, warnings } = bucketOf((request) =>
      isOfUploads(request) ? failure() : page(["t/a"])()
    );
    for (const _ of [1, 2]) assert.deepEqual((await store.list("t/")).map(({ key }) => key), ["t/a"]);
    assert.equal(asked.filter(isOfUploads).length, 1);
    assert.equal(warnings.length, 1);
    time.advance(3_600_000);
    await store.list("t/");
    assert.equal(asked.filter(isOfUploads).length, 2);
  }
});

Deno.test("s3: a denied abort of a multipart upload is logged, and the folder's objects are still deleted", async () => {
  const upload = "<Upload><Key>kafka/t/b</Key><UploadId>1</UploadId></Upload>";
  const { store, asked, warnings } = bucketOf(
    page(["t/a"]),
    content(`<ListMultipartUploadsResult>${upload}</ListMultipartUploadsResult>`),
    ({ url }) => url.includes("uploadId=") ? error(403, "AccessDenied")() : content("")(),
  );
  await store.removeFolder("t/", () => true);
  assert.equal(asked.filter(({ method }) => method === "DELETE").length, 2);
  assert.match(warnings.join(), /^failed to abort unfinished uploads/);
});

Deno.test("s3: an upload of an object or part fails if the 200 response has no ETag, as from a proxy's login page", async () => {
  const login = content("<html>Sign in to this network</html>");
  await assert.rejects(bucketOf(login).store.put("a", contentOf(new Uint8Array(1))), /response has no ETag/);
  const { store } = bucketOf(content("<Result><UploadId>1</UploadId></Result>"), login);
  await assert.rejects(store.put("a", contentOf(new Uint8Array(9 * 1024 * 1024))), /part 1 has no ETag/);
});

Deno.test("s3: a throttled request is retried after one second, or after a capped Retry-After delay", async () => {
  for (
    const [headers, waitMs] of [
      [{}, 1000],
      [{ "retry-after": "3" }, 3000],
      [{ "retry-after": "999" }, 5000],
    ] as const
  ) {
    const { store, time } = bucketOf(error(429, "SlowDown", headers), content("here"));
    const pauses: number[] = [];
    time.sleep = (delayMs = 0) => Promise.resolve(void pauses.push(delayMs));
    await store.get("a");
    assert.deepEqual(pauses, [waitMs]);
  }
});

Deno.test("s3: a listing continues after an empty page, and its keys are unescaped once", async () => {
  const { store } = bucketOf(page([], goesOn("1")), page(["t/a&amp;lt;"]), noUploads);
  assert.deepEqual((await store.list("t/")).map(({ key }) => key), ["t/a&lt;"]);
});

Deno.test("s3: NoSuchUpload after a 502 fails the multipart upload with an error that is not classified as a missing object", async () => {
  const part = content("", { etag: '"1"' });
  const { store } = bucketOf(
    content("<UploadId>1</UploadId>"),
    part,
    part,
    error(502, ""),
    error(404, "NoSuchUpload"),
  );
  await assert.rejects(store.put("a", contentOf(new Uint8Array(9 * 1024 * 1024))), { isMissing: false });
});

Deno.test("s3: an outage logs a warning after 15 s, and AccessDenied logs one immediately", async () => {
  const secondsWithWarning = async (respond: () => Response) => {
    const found: number[] = [];
    let seconds = 0;
    const platform = { clock: { monotonicMs: () => 1000 * seconds } };
    const logger = { ...silentLogger, warn: () => void found.push(seconds) };
    const warning = storeWarning({ platform, logger }, "remote storage is failing");
    for (; seconds <= 20; seconds += 5) await bucketOf(respond).store.get("a").catch(warning.onFailure);
    return found;
  };
  const unreachable = () => {
    throw new Error("connection refused");
  };
  assert.deepEqual(await secondsWithWarning(unreachable), [15]);
  assert.deepEqual(await secondsWithWarning(error(503, "SlowDown")), [15]);
  assert.deepEqual(await secondsWithWarning(error(403, "AccessDenied")), [0]);
});

Deno.test("s3: a request that times out twice fails with a non-transient timeout error", async () => {
  const { store, asked, time } = bucketOf(({ signal }): never => {
    time.advance(60_000);
    throw signal.reason;
  });
  await assert.rejects(store.get("a"), { message: /no response within 60000 ms/, isTransient: false });
  assert.equal(asked.length, 2);
});

Deno.test("s3: an upload that makes progress does not time out", async () => {
  const { store, asked, time } = bucketOf(({ signal }, options): Response => {
    for (let step = 0; step < 20; step++) {
      time.advance(50_000);
      options!.onProgress!();
    }
    signal.throwIfAborted();
    return new Response(null);
  });
  await store.put("a", contentOf(new Uint8Array(1)));
  assert.equal(asked.length, 1);
});
