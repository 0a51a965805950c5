import assert from "node:assert/strict";
import { emptyImage, type MetadataImage, type TopicImage } from "../../../src/common/metadata/image.ts";
import { PersistentMap } from "../../../src/common/metadata/persistent_map.ts";
import { differenceOf } from "../../simulator/checks/metadata/image_differences.ts";
import { isAlike } from "../../simulator/checks/likeness.ts";

/** An image with one topic of one partition, and one config; each call makes all of it anew. */
function image({ leader = 1, retention = "1" } = {}): MetadataImage {
  const partition = {
    replicas: [1, 2],
    directories: ["AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"],
    isr: [1, 2],
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader,
    leaderRecoveryState: 0,
    leaderEpoch: 0,
    partitionEpoch: 0,
  };
  const topic = { id: "AAAAAAAAAAAAAAAAAAAACg", name: "a", partitions: [partition] } as unknown as TopicImage;
  return {
    ...emptyImage("c"),
    topics: { byName: PersistentMap.of([[topic.name, topic]]), byId: PersistentMap.of([[topic.id, topic]]) },
    configs: PersistentMap.of<string, ReadonlyMap<string, string>>([[
      "2:a",
      new Map([["retention.ms", retention]]),
    ]]),
  };
}

Deno.test("differenceOf reports no difference between separately built metadata images with the same content", () => {
  const [one, other] = [image(), image()];
  assert.equal(differenceOf(one, other), null);
  assert.equal(differenceOf(one, other), null);
});

Deno.test("differenceOf reports a changed partition leader, config value or topic count between two metadata images", () => {
  const one = image();
  assert.equal(differenceOf(one, image()), null);
  assert.match(differenceOf(one, image({ leader: 2 }))![1], /"leader":2/);
  assert.match(differenceOf(one, image({ retention: "2" }))![1], /"value":"2"/);
  assert.deepEqual(differenceOf(one, { ...one, topics: emptyImage("").topics })![1], "nothing");
  assert.deepEqual(differenceOf({ ...one, topics: emptyImage("").topics }, one), ["0 topics", "1 topics"]);
});

Deno.test("isAlike accepts deeply equal objects, arrays and maps, and rejects differing values and any Set", () => {
  assert.ok(isAlike({ a: [1, new Map([["b", null]])] }, { a: [1, new Map([["b", null]])] }));
  assert.ok(!isAlike({ a: undefined }, { b: undefined }));
  assert.ok(!isAlike([1, 2], [1]));
  assert.ok(!isAlike(new Map([["a", 1]]), new Map([["a", 2]])));
  assert.ok(!isAlike(new Set([1]), new Set([1])));
});
