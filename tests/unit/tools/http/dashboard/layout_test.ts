/** The layout of a cluster is told again only when brokers, topics or configs have changed. */

import assert from "node:assert/strict";
import type { LeaderEpoch, Offset, Uuid } from "../../../../../src/common/core/ids.ts";
import { isSameLayout, layoutOfImage } from "../../../../../src/tools/http/dashboard/sampling/layout.ts";
import type { HttpContext } from "../../../../../src/tools/http/context.ts";
import { MetadataDelta } from "../../../../../src/common/metadata/replay/delta.ts";
import { LATEST_METADATA_VERSION } from "../../../../../src/common/metadata/features.ts";
import { emptyImage, type MetadataImage } from "../../../../../src/common/metadata/image.ts";
import {
  type MetadataRecordDraft,
  normalizeMetadataRecord,
} from "../../../../../src/common/metadata/record_codec.ts";

function apply(image: MetadataImage, ...drafts: readonly MetadataRecordDraft[]): MetadataImage {
  const delta = new MetadataDelta(image);
  for (const draft of drafts) delta.replay(normalizeMetadataRecord(draft, LATEST_METADATA_VERSION));
  const offset = (image.offset + drafts.length) as Offset;
  return delta.apply({ offset, epoch: 1 as LeaderEpoch, timestampMs: 0 }).image;
}

const topicId = "aaaaaaaaaaaaaaaaaaaaaA" as Uuid;
const topic: MetadataRecordDraft = { type: "TopicRecord", data: { name: "a", topicId } };
const config: MetadataRecordDraft = {
  type: "ConfigRecord",
  data: { resourceType: 2, resourceName: "a", name: "min.insync.replicas", value: "2" },
};

Deno.test("a NoOpRecord in the metadata log does not change the dashboard's view of the cluster", () => {
  const before = apply(emptyImage("c"), topic);
  const after = apply(before, { type: "NoOpRecord", data: {} });
  assert.notEqual(after, before);
  assert.equal(after.offset, before.offset + 1);
  assert.equal(isSameLayout(before, after), true);
});

Deno.test("a new topic or config record changes the dashboard's view of the cluster", () => {
  const before = apply(emptyImage("c"), topic);
  assert.equal(isSameLayout(emptyImage("c"), before), false);
  assert.equal(isSameLayout(before, apply(before, config)), false);
});

Deno.test("the dashboard's cluster view has every topic, however many partitions there are", () => {
  const partition = {
    leader: 1,
    leaderEpoch: 0,
    replicas: [1],
    isr: [1],
    addingReplicas: [],
    removingReplicas: [],
  };
  const sizes = { first: 1, huge: 5_000, last: 2 };
  const byName = new Map(
    Object.entries(sizes).map(([name, size]) => [name, { name, partitions: Array(size).fill(partition) }]),
  );
  const image = { ...emptyImage("c"), topics: { byName } } as unknown as MetadataImage;
  const context = {
    node: { id: 1 },
    config: new Map([["min.insync.replicas", 1]]),
  } as unknown as HttpContext;
  const { topics } = layoutOfImage(image, context);
  assert.deepEqual(topics.map(({ name, partitions }) => [name, partitions.length]), Object.entries(sizes));
});
