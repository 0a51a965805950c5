/**
 * Creates and deletes topics while a cluster is hurt: what was acknowledged is there, or gone, in the end.
 *
 * Topics are compared by id. A request to create one may wait in a cut link while its repetition succeeds. If it arrives
 * after the deletion, it creates another topic of that name, as in Kafka.
 */

import assert from "node:assert/strict";
import type { Outcome } from "../../src/client/admin/call.ts";
import { createTopics, deleteTopics, listTopics } from "../../src/client/admin/topics.ts";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { eventually } from "../harness/eventually.ts";
import type { TestCluster } from "../harness/broker.ts";

const PAUSE_MS = 300;
const PREFIX = "made-";

export class Administrator {
  readonly #nodes: TestCluster;
  /** The names of topics, by id. */
  readonly #there = new Map<string, string>();
  readonly #gone = new Map<string, string>();
  readonly #working: Promise<void>;
  #isStopping = false;

  constructor(nodes: TestCluster) {
    this.#nodes = nodes;
    this.#working = this.#work();
  }

  /** How many changes were acknowledged. */
  get changes(): number {
    return this.#there.size + 2 * this.#gone.size;
  }

  /** Ends the work, whatever comes of it. */
  abandon(): void {
    this.#isStopping = true;
  }

  /** Ends the work and checks what came of it. */
  async finish(): Promise<void> {
    this.#isStopping = true;
    await this.#working;
    await eventually(async () => {
      const ids = new Set((await listTopics(this.#nodes.client())).map((one) => one.topicId));
      for (const [id, name] of this.#there) assert.ok(ids.has(id), `${name} was created`);
      for (const [id, name] of this.#gone) assert.ok(!ids.has(id), `${name} was deleted`);
    });
  }

  async #work(): Promise<void> {
    const client = this.#nodes.client();
    for (let index = 0; !this.#isStopping; index++) {
      const name = `${PREFIX}${index}`;
      const topic = { name, partitions: 1, replicationFactor: -1, configs: [] };
      const created = await acknowledged(createTopics(client, [topic]));
      if (created === null) continue;
      const id = created.topicId;
      if (index % 3 !== 2) this.#there.set(id, name);
      else if (await acknowledged(deleteTopics(client, [name], [id]))) this.#gone.set(id, name);
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}

/** The outcome of a request for one topic if it has succeeded. Otherwise null: the change may be made or not. */
function acknowledged<T extends Outcome>(request: Promise<readonly T[]>): Promise<T | null> {
  return request.then(([one]) => one?.errorCode === ErrorCode.NONE ? one : null, () => null);
}
