import assert from "node:assert/strict";
import type { LeaderEpoch, Offset } from "../../../../src/common/core/ids.ts";
import { emptyImage } from "../../../../src/common/metadata/image.ts";
import { Appends } from "../../../../src/engine/quorum/appends.ts";
import type { Proposal } from "../../../../src/engine/quorum/driver.ts";
import { ManualTime } from "../../../harness/log_world.ts";

/** More records than are made at once. */
const MANY = 100;

/** A log that takes proposals when it is told to, and what became of appends, in order. */
class World {
  readonly story: string[] = [];
  readonly #proposals: Proposal[] = [];
  readonly #appends: Appends;
  leaderEpoch = 1 as LeaderEpoch;
  endOffset = 0;

  constructor() {
    const time = new ManualTime();
    this.#appends = new Appends({
      platform: { clock: time.clock, timers: Object.assign(time, { work: (things: number) => things }) },
      propose: (proposal) => this.#proposals.push(proposal),
      isActive: (epoch) => epoch === 1,
      image: emptyImage("cluster"),
    });
  }

  /** `count` records, the first of which says where it is. */
  append(name: string, count: number): void {
    this.#appends.add({
      make: ({ baseOffset }) => {
        this.story.push(`${name} is made for ${baseOffset}`);
        const data = { brokerId: 1, brokerEpoch: 1, nextProducerId: baseOffset };
        const rest = Array.from({ length: count - 1 }, () => ({ type: "NoOpRecord", data: {} } as const));
        return [{ type: "ProducerIdsRecord", data }, ...rest];
      },
      appended: (lastOffset, written) => {
        const { nextProducerId } = written!.update.image;
        this.story.push(`${name} is written from ${nextProducerId} to ${lastOffset}`);
      },
      refused: (reason) => this.story.push(`${name} is refused: ${reason}`),
      failed: (error) => assert.fail(String(error)),
    });
  }

  /** Works off what was proposed, and waits until more is, or until nothing is being made any more. */
  async work(): Promise<void> {
    for (const proposal of this.#proposals.splice(0)) {
      const at = { baseOffset: this.endOffset as Offset, leaderEpoch: this.leaderEpoch };
      const batch = proposal.prepare(at);
      if (batch === null) continue;
      this.endOffset += batch.records.length;
      proposal.appended();
    }
    for (let turns = 0; turns < 2 * MANY && this.#proposals.length === 0; turns++) await Promise.resolve();
  }
}

Deno.test("a metadata change appended while a large change is still being encoded is written after the large change", async () => {
  const world = new World();
  world.append("large", MANY);
  world.append("small", 1);
  await world.work();
  assert.deepEqual(world.story, ["large is made for 0"]);
  await world.work();
  await world.work();
  assert.deepEqual(world.story.slice(1), [
    "large is written from 0 to 99",
    "small is made for 100",
    "small is written from 100 to 100",
  ]);
});

Deno.test("a large metadata change is re-encoded at the next offset if a control record was appended during its encoding", async () => {
  const world = new World();
  world.append("large", MANY);
  await world.work();
  world.endOffset++;
  await world.work();
  await world.work();
  assert.deepEqual(world.story, [
    "large is made for 0",
    "large is made for 1",
    "large is written from 1 to 100",
  ]);
});

Deno.test("a large metadata change and those queued behind it fail as not-active if the leader epoch changes during encoding", async () => {
  const world = new World();
  world.append("large", MANY);
  world.append("small", 1);
  await world.work();
  world.leaderEpoch = 2 as LeaderEpoch;
  await world.work();
  await world.work();
  assert.deepEqual(world.story.slice(1), ["large is refused: not-active", "small is refused: not-active"]);
});
