/**
 * A response to an administrative change must be true at some moment between the request and the response, also if a
 * deposed controller has nothing to change in its own metadata (Raft paper, section 8).
 */

import assert from "node:assert/strict";
import { ClientConnection } from "../../src/client/connection/connection.ts";
import { ConfigResourceType } from "../../src/common/protocol/config_resources.ts";
import { ZERO_UUID } from "../../src/common/core/bytes/uuid.ts";
import { Prng } from "../simulator/prng.ts";
import { type MetadataImage, topicConfigs } from "../../src/common/metadata/image.ts";
import { NetworkError } from "../../src/common/platform/network/network.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { createTopics } from "../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../src/common/protocol/messages/20_delete_topics.ts";
import { incrementalAlterConfigs } from "../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { seeds, TEST_SEED } from "../harness/sample.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

const RUN_MS = 40_000;

/** Sends a change. Resolves with what its response claims about the metadata, or with null if it claims nothing. */
type Change = (connection: ClientConnection) => Promise<((image: MetadataImage) => boolean) | null>;

const setRetention = (value: string): Change => async (connection) => {
  const configs = [{ name: "retention.ms", configOperation: 0, value }];
  const { responses } = await connection.send(incrementalAlterConfigs, {
    resources: [{ resourceType: ConfigResourceType.TOPIC, resourceName: "t", configs }],
    validateOnly: false,
  });
  if (responses[0]!.errorCode !== ErrorCode.NONE) return null;
  return (image) => topicConfigs(image, "t").get("retention.ms") === value;
};

const create: Change = async (connection) => {
  const topic = { name: "u", numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] };
  const { errorCode } = (await connection.send(createTopics, { topics: [topic], timeoutMs: 5_000 }))
    .topics[0]!;
  if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) return null;
  return (image) => image.topics.byName.has("u");
};

const remove: Change = async (connection) => {
  const request = { topics: [{ name: "u", topicId: ZERO_UUID }], timeoutMs: 5_000 };
  const { errorCode } = (await connection.send(deleteTopics, request)).responses[0]!;
  if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return null;
  return (image) => !image.topics.byName.has("u");
};

function unlessDisconnected(error: unknown): null {
  if (error instanceof NetworkError && error.code === "reset") return null;
  throw error;
}

const CHANGES = Object.entries({
  short: setRetention("60000"),
  long: setRetention("600000"),
  create,
  remove,
});

for (const seed of seeds({ gate: 3, long: 40 })) {
  Deno.test(`administrative changes are linearizable while controllers freeze and are cut off (seed ${seed})`, async () => {
    const prng = new Prng(TEST_SEED + seed);
    const staged = new StagedCluster([BOTH, BOTH, BOTH]);
    await staged.start();
    await staged.createTopic("t", [1, 2, 3]);
    const committed = [staged.cluster.newestImage!];
    for (const { parts } of staged.cluster.nodes) {
      parts!.quorum.onImage((image) => image.offset > committed.at(-1)!.offset && committed.push(image));
    }
    const { platform } = staged.world.addMachine("10.0.9.1").boot();
    const options = { ...platform, clientId: "operator", softwareVersion: "1", requestTimeoutMs: 30_000 };
    const wrong: string[] = [];
    let checked = 0;
    const send = async (id: number, [name, change]: typeof CHANGES[number]) => {
      const from = committed.length - 1;
      const connection = await ClientConnection.open(staged.node(id).address, options);
      // A broker that is cut off closes the connections of its clients.
      const claim = await change(connection).finally(() => connection.close()).catch(unlessDisconnected);
      if (claim === null) return;
      checked++;
      if (!committed.slice(from).some(claim)) wrong.push(`${name} at node ${id}`);
    };
    const sent: Promise<void>[] = [];
    const sendFor = async (forMs: number) => {
      for (let ms = 0; ms < forMs; ms += 250) {
        sent.push(send(1 + prng.below(3), prng.pick(CHANGES)));
        await staged.wait(250);
      }
    };
    for (let ms = 0; ms < RUN_MS; ms += 8_000) {
      await staged.reach(() => staged.cluster.activeController !== undefined);
      const { id, host } = staged.cluster.activeController!.plan;
      const links = staged.world.fabric.linksOf(host).filter(({ from, to }) =>
        ![from, to].includes("10.0.9.1")
      );
      // A controller that is cut off while it is frozen does not learn of its successor when it resumes.
      for (const link of links) link.cut = true;
      if (prng.chance(0.5)) staged.pause(id, 2_500);
      await sendFor(4_000);
      for (const link of links) link.cut = false;
      await sendFor(4_000);
    }
    await staged.withClient(() => Promise.all(sent));
    assert.deepEqual(wrong, []);
    assert.ok(checked > 100, `${checked} responses were checked`);
  });
}
