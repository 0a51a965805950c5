/** The marks of release 0.2.0, whose names make Kafka exit, leave the metadata logs of all nodes. */

import assert from "node:assert/strict";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { hasMark } from "../../src/common/metadata/replication_marks.ts";
import type { SimNode } from "../simulator/cluster/sim_node.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

function hasUnparsableName({ machine }: SimNode): boolean {
  return [...machine.medium.root.files("")].some(([path, file]) =>
    /__cluster_metadata-0\/.*\.(log|checkpoint)$/.test(path) &&
    new TextDecoder("latin1").decode(file.view()).includes("-3/")
  );
}

Deno.test("the marks of release 0.2.0 keep their meaning, and no node keeps a record with their names", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH, ["broker"]]);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3]);
  const { id } = staged.cluster.newestImage!.topics.byName.get("t")!;
  const active = staged.cluster.activeController!;
  // The second mark belongs to a topic that no longer exists.
  const records = [id, "AAAAAAAAAAAAAAAAAAAAAQ"].map((topicId) => ({
    type: "ConfigRecord" as const,
    data: {
      resourceType: ConfigResourceType.BROKER,
      resourceName: `-3/${topicId}`,
      name: "replication.automatic.factor",
      value: "true",
    },
  }));
  void active.parts!.quorum.append(() => records);
  await staged.reach(() => staged.cluster.nodes.every(hasUnparsableName));

  await staged.stop(4, active.plan.id);
  await staged.wait(5_000);
  await staged.start();
  await staged.reach(() => !staged.cluster.nodes.some(hasUnparsableName));
  await staged.stop(1, 2, 3, 4);
  await staged.start();
  for (const { image } of staged.cluster.nodes) assert(hasMark(image!, ["automaticFactor", id]));
});
