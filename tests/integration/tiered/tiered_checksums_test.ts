/** A local segment is deleted only when the bucket has a good copy, whether or not the bucket verifies checksums. */

import assert from "node:assert/strict";
import { batch, recordsIn } from "../../harness/batches.ts";
import { startNode } from "../../harness/node.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import {
  type BucketRequest,
  damaged,
  type Difference,
  mockBucket,
  refusal,
  without,
} from "../../harness/bucket_mock.ts";
import { eventually, until } from "../../harness/eventually.ts";
import { produceTo, setConfigs, tryFetch } from "../../harness/requests.ts";
import { bucketConfigs } from "../../harness/s3_server.ts";
import { createTiered, storedFiles, tieredNode } from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [CRC32C, MD5] = ["x-amz-checksum-crc32c", "content-md5"];
const LATENCY_MS = 20;
const VALUE = "x".repeat(900_000);
const place = { topic: "orders" };
/** The number of records in a segment, by the kind of its upload. */
const UPLOADS = { "one request": 1, "several parts": 10 };

const isUpload = ({ method, key }: BucketRequest) => method === "PUT" && key.endsWith(".log");

/** A node with one closed segment of `records` records, which is not tiered yet. */
async function world(records: number, difference: Difference, configs = {}) {
  await using stack = new AsyncDisposableStack();
  const seen = { downloadedBytes: 0 };
  const bucket = stack.use(mockBucket({
    latencyMs: () => LATENCY_MS,
    pageEntries: 1_000,
    difference(request, serve) {
      const [, first, last] = /(\d+)-(\d+)/.exec(request.headers.get("range") ?? "") ?? [];
      if (request.key.endsWith(".log") && last !== undefined) seen.downloadedBytes += +last - +first! + 1;
      return difference(request, serve);
    },
  }));
  const directory = temporaryDirectory();
  const start = async () =>
    await startNode({
      ...tieredNode(),
      ...bucketConfigs(bucket),
      "remote.fetch.max.wait.ms": 30_000,
      ...configs,
      "log.dirs": directory,
    });
  let node = await start();
  stack.defer(() => node[Symbol.asyncDispose]());
  const client = stack.use(await WireClient.connect(node.address));
  await createTiered(client, "orders", {
    "remote.storage.enable": "false",
    "local.retention.bytes": "-2",
    "internal.segment.bytes": String(records * VALUE.length + 10_000),
  });
  for (let count = 0; count <= records; count++) await produceTo(client, place, batch([{ value: VALUE }]));
  const local = () => storedFiles(`${directory}/orders-0`, ".log");
  const stored = (suffix: string) => [...bucket.objects.keys()].filter((key) => key.endsWith(suffix));
  const checkRecords = async (reader: WireClient) => {
    for (let offset = 0; offset < records; offset++) {
      const read = await tryFetch(reader, place, offset, { maxWaitMs: 10_000 });
      assert.equal(new TextDecoder().decode(recordsIn(read.records)[0]!.value!), VALUE);
    }
  };
  const resources = stack.move();
  return {
    node,
    bucket,
    seen,
    local,
    stored,
    async upload() {
      assert.equal(await setConfigs(client, place, { "remote.storage.enable": true }), null);
    },
    /** Lets the local segment go, checks its records, and returns the bytes that were downloaded before that check. */
    async offload(): Promise<number> {
      const configs = { "remote.storage.enable": true, "local.retention.bytes": 1 };
      assert.equal(await setConfigs(client, place, configs), null);
      await until(() => local().length === 1, "the deletion of the local segment");
      const { downloadedBytes } = seen;
      await checkRecords(client);
      return downloadedBytes;
    },
    /** A new process does not know which of two copies is corrupt. */
    async readAfterRestart(): Promise<void> {
      await node[Symbol.asyncDispose]();
      node = await start();
      using reader = await WireClient.connect(node.address);
      await eventually(() => checkRecords(reader));
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

const honest: Difference = (request, serve) => serve(request);
const verifying: Readonly<Record<string, Difference>> = {
  "verifies checksums": honest,
  "ignores CRC-32C and verifies MD5": (request, serve) => serve(without(request, CRC32C)),
  "refuses CRC-32C and verifies MD5": (request, serve) =>
    request.headers.has(CRC32C) ? refusal(400, "InvalidArgument") : serve(request),
};
const unknown: Readonly<Record<string, Difference>> = {
  "ignores checksums": (request, serve) => serve(without(request, CRC32C, MD5)),
  "ignores checksums and fails the probe": (request, serve) =>
    request.key.endsWith("probe") ? refusal(503, "SlowDown") : serve(without(request, CRC32C, MD5)),
  "ignores checksums and refuses the probe for another reason": (request, serve) =>
    request.key.endsWith("probe") ? refusal(400, "RequestTimeout") : serve(without(request, CRC32C, MD5)),
};

for (const [kind, records] of Object.entries(UPLOADS)) {
  for (const [name, difference] of Object.entries({ ...verifying, ...unknown })) {
    Deno.test(`tiered: a flipped bit in an upload of ${kind} is noticed if the bucket ${name}`, async () => {
      let flips = 0;
      await using test = await world(
        records,
        (request, serve) =>
          difference(isUpload(request) && flips++ === 0 ? damaged(request) : request, serve),
      );
      const share = await test.offload() / (records * VALUE.length);
      assert.ok(name in verifying ? share < 0.01 : share >= 1, `downloaded ${share} of the segment`);
    });
  }

  for (const [name, ignored] of [["CRC-32C", []], ["MD5", [CRC32C]]] as const) {
    Deno.test(`tiered: a flipped bit in an upload of ${kind} is noticed if the bucket verifies ${name} only for the probe`, async () => {
      let flips = 0;
      await using test = await world(records, (request, serve) => {
        if (!isUpload(request)) return serve(without(request, ...ignored));
        return serve(without(flips++ === 0 ? damaged(request) : request, CRC32C, MD5));
      });
      await test.offload();
    });
  }

  Deno.test(`tiered: an object of ${kind} that was replaced after its verified upload is uploaded again`, async () => {
    await using test = await world(records, honest);
    await test.upload();
    await until(() => test.stored(".rsm-manifest").length === 1, "the upload");
    test.bucket.objects.get(test.stored(".log")[0]!)![1_000]! ^= 1;
    await test.offload();
  });
}

Deno.test("tiered: a flipped bit in a part is noticed if the bucket verifies only uploads of one request", async () => {
  let flips = 0;
  await using test = await world(UPLOADS["several parts"], (request, serve) => {
    const arrived = isUpload(request) && flips++ === 0 ? damaged(request) : request;
    return serve(request.query.has("partNumber") ? without(arrived, CRC32C, MD5) : arrived);
  });
  await test.offload();
});

Deno.test("tiered: only the last chunk of a compressed segment is downloaded if the bucket verifies checksums", async () => {
  await using test = await world(10, honest, { "rsm.config.compression.enabled": true });
  const downloadedBytes = await test.offload();
  assert.ok(downloadedBytes < test.bucket.objects.get(test.stored(".log")[0]!)!.length / 2);
});

for (const isCompressed of [false, true]) {
  const faults = {
    truncated: (object: Uint8Array<ArrayBuffer>) => object.slice(0, 20),
    "short of one byte": (object: Uint8Array<ArrayBuffer>) => object.slice(0, -1),
    overwritten: (object: Uint8Array<ArrayBuffer>) => object.slice().fill(7),
  };
  for (const [name, corrupted] of Object.entries(faults)) {
    Deno.test(`tiered: ${isCompressed ? "a compressed" : "a plain"} object that is ${name} is uploaded again`, async () => {
      await using test = await world(1, honest, { "rsm.config.compression.enabled": isCompressed });
      await test.upload();
      await until(() => test.stored(".rsm-manifest").length === 1, "the upload");
      const key = test.stored(".log")[0]!;
      test.bucket.objects.set(key, corrupted(test.bucket.objects.get(key)!));
      await test.offload();
      await test.readAfterRestart();
    });
  }
}

function flipLastBit(path: string): void {
  const bytes = Deno.readFileSync(path);
  bytes[bytes.length - 2]! ^= 1;
  Deno.writeFileSync(path, bytes);
}

for (const moment of ["before", "during"]) {
  Deno.test(`tiered: a segment with a bit that flips on the local disk ${moment} its upload is not stored`, async () => {
    let onUpload = () => {};
    await using test = await world(UPLOADS["several parts"], (request, serve) => {
      if (isUpload(request) && request.query.get("partNumber") === "1") onUpload();
      return serve(request);
    });
    const flip = () => flipLastBit(test.local()[0]!);
    if (moment === "before") flip();
    else onUpload = flip;
    await test.upload();
    await until(() => test.node.log.join().includes("crc mismatch"), "the report of the corruption");
    assert.deepEqual([test.stored(".log"), test.stored(".rsm-manifest"), test.local().length], [[], [], 2]);
  });
}
