/**
 * Starts and stops the background tasks of the active controller, and passes committed metadata changes to them. A
 * standby controller runs no task, but still tracks which brokers are new.
 */

import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { MetadataImage } from "../../../common/metadata/image.ts";
import { migrationRecords, topicsWithUnparsableMarks } from "../../../common/metadata/replication_marks.ts";
import type { ControllerContext } from "../context.ts";
import { isExpired } from "../delegation_tokens.ts";
import { kraftUpgrade } from "./kraft_upgrade.ts";
import { leaderBalance } from "./leader_balance.ts";
import { NewBrokers, Rebalancer } from "./rebalancer.ts";
import { ReplicaGrowth } from "./replica_growth.ts";
import { TaskRunner, type UpkeepTask } from "./task.ts";
import { uncleanElections } from "./unclean_elections.ts";
import { VoterReplacement } from "./voter_replacement.ts";

export class Upkeep {
  readonly #runners: readonly TaskRunner[];
  readonly #newBrokers = new NewBrokers();
  #before: MetadataImage;
  #isActive = false;

  constructor(controller: ControllerContext) {
    this.#before = controller.quorum.image;
    this.#runners = [
      markMigration(controller),
      leaderBalance(controller),
      uncleanElections(controller),
      new ReplicaGrowth(controller),
      new Rebalancer(controller, this.#newBrokers),
      idleRecords(controller),
      expiredTokens(controller),
      kraftUpgrade(controller),
      new VoterReplacement(controller),
    ].map((task) => new TaskRunner(controller, task));
  }

  start(image: MetadataImage): void {
    this.#before = image;
    this.#isActive = true;
    for (const runner of this.#runners) runner.start();
  }

  stop(): void {
    this.#isActive = false;
    for (const runner of this.#runners) runner.stop();
  }

  onImage(image: MetadataImage, change: MetadataChange): void {
    const before = this.#before;
    this.#before = image;
    this.#newBrokers.onChange(change, image, before);
    if (!this.#isActive) return;
    for (const runner of this.#runners) runner.onChange(change, image, before);
  }
}

// Writes a no-op record when the metadata log is idle (KIP-835), so that followers can measure their lag. No such
// record is written if no other node fetches the log.

/** Each record makes every node sync its disk, so they are rare unless the user has chosen an interval. */
const UNSET_INTERVAL_MS = 60_000;

function idleRecords(controller: ControllerContext): UpkeepTask {
  const { config } = controller;
  let lastOffset = -1;
  return {
    intervalMs: () =>
      config.statics.has("metadata.max.idle.interval.ms")
        ? config.get("metadata.max.idle.interval.ms") || Infinity
        : UNSET_INTERVAL_MS,
    run: async () => {
      const { quorum } = controller;
      const { voters, observers } = quorum.describe();
      if (quorum.image.offset === lastOffset && voters.length + observers.length > 1) {
        await controller.write(() => ({ records: [{ type: "NoOpRecord", data: {} }], result: null }));
      }
      lastOffset = quorum.image.offset;
      return null;
    },
  };
}

// Removes expired delegation tokens (KIP-48). Authentication with an expired token fails even before its removal.

/** The maximum number of tokens removed per write, so that the records fit into one batch. */
const MAX_REMOVED_AT_ONCE = 1_000;

export function expiredTokens(controller: ControllerContext): UpkeepTask {
  return {
    intervalMs: () => controller.config.get("delegation.token.expiry.check.interval.ms"),
    run: async () => {
      const { quorum, platform: { clock } } = controller;
      const nowMs = clock.wallMs();
      const expired = [...quorum.image.delegationTokens.values()].filter((one) => isExpired(one, nowMs));
      if (expired.length === 0) return null;
      await controller.write(({ image }) => ({
        records: expired.slice(0, MAX_REMOVED_AT_ONCE)
          .filter(({ tokenId }) => image.delegationTokens.get(tokenId) !== undefined)
          .map(({ tokenId }) => ({ type: "RemoveDelegationTokenRecord", data: { tokenId } })),
        result: null,
      }));
      return expired.length > MAX_REMOVED_AT_ONCE ? 0 : null;
    },
  };
}

// Moves the replication marks of release 0.2.0 to resources that Kafka can parse. The task runs whenever a controller
// becomes active, because a controller of that release may have been active before it. Each node then drops the
// records with the old names from its log (see `Snapshotter`).

const MAX_TOPICS_PER_WRITE = 1_000;
const RETRY_MS = 1_000;

function markMigration(controller: ControllerContext): UpkeepTask {
  return {
    firstMs: 0,
    intervalMs: () => Infinity,
    run: async () => {
      if (topicsWithUnparsableMarks(controller.quorum.image).next().done) return null;
      const outcome = await controller.write(({ image }) => {
        const topicIds = [...topicsWithUnparsableMarks(image)].slice(0, MAX_TOPICS_PER_WRITE);
        return { records: topicIds.flatMap((id) => migrationRecords(image, id)), result: null };
      });
      return "result" in outcome ? 0 : RETRY_MS;
    },
  };
}
