/** A node whose bucket fails at housekeeping or gets corrupt uploads. */

import assert from "node:assert/strict";
import {
  damaged,
  type Difference,
  element,
  listsUploads,
  mockBucket,
  refusal,
} from "../../harness/bucket_mock.ts";
import { until } from "../../harness/eventually.ts";
import { bucketConfigs } from "../../harness/s3_server.ts";
import { startNode } from "../../harness/node.ts";
import {
  createTiered,
  deleteBelow,
  fill,
  filled,
  readTiered,
  storedFiles,
  tieredNode,
} from "../../harness/tiered.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { WireClient } from "../../harness/wire.ts";

function untilGivenUp(directory: string): Promise<void> {
  return until(
    () => storedFiles(`${directory}/orders-0`, ".log").length === 1,
    "the disk to give up segments",
  );
}

const uploaded = new Set<string>();

const differences: Readonly<Record<string, Difference>> = {
  "lists an unfinished upload without a time": (request, serve) => {
    const prefix = request.query.get("prefix");
    if (!listsUploads(request) || !prefix!.includes("/orders-")) return serve(request);
    const upload = element("Upload", element("Key", prefix!, "left.log"), element("UploadId", "1"));
    return new Response(element("ListMultipartUploadsResult", upload));
  },
  "fails to list unfinished uploads": (request, serve) =>
    listsUploads(request) ? refusal(500, "InternalError") : serve(request),
  "gets the first upload of each segment with a flipped bit": (request, serve) => {
    if (request.method !== "PUT" || !request.key.endsWith(".log") || uploaded.has(request.key)) {
      return serve(request);
    }
    uploaded.add(request.key);
    return serve(damaged(request));
  },
};

for (const [name, difference] of Object.entries(differences)) {
  Deno.test(`tiered: all records are stored and read when the bucket ${name}`, async () => {
    await using bucket = mockBucket({ difference });
    const directory = temporaryDirectory();
    await using node = await startNode({ ...tieredNode(), ...bucketConfigs(bucket), "log.dirs": directory });
    using client = await WireClient.connect(node.address);
    await createTiered(client, "orders");
    await fill(client, { topic: "orders" }, 3);
    await untilGivenUp(directory);
    assert.deepEqual(await readTiered(client, { topic: "orders" }, 0), filled(0, 30));
  });
}

Deno.test("tiered: uploads and reads continue when the bucket denies all deletions", async () => {
  let denied = 0;
  await using bucket = mockBucket({
    difference(request, serve) {
      if (request.method !== "DELETE" && !request.query.has("delete")) return serve(request);
      denied++;
      return refusal(403, "AccessDenied");
    },
  });
  const directory = temporaryDirectory();
  await using node = await startNode({ ...tieredNode(), ...bucketConfigs(bucket), "log.dirs": directory });
  using client = await WireClient.connect(node.address);
  await createTiered(client, "orders");
  await fill(client, { topic: "orders" }, 3);
  await untilGivenUp(directory);
  await deleteBelow(client, "orders", 10);
  await until(() => denied > 0, "a removal");
  await fill(client, { topic: "orders" }, 3, 30);
  await untilGivenUp(directory);
  assert.deepEqual(await readTiered(client, { topic: "orders" }, 10), filled(10, 60));
});
