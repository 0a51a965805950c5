/**
 * Starts and stops the background tasks of the active controller, and passes committed metadata changes to them. A
 * standby controller runs no task, but still tracks which brokers are new.
 */

import type { MetadataImage } from "../../../common/metadata/image.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { ControllerContext } from "../context.ts";
import { expiredTokens } from "./expired_tokens.ts";
import { idleRecords } from "./idle_records.ts";
import { markMigration } from "./mark_migration.ts";
import { ReplicaGrowth } from "./replica_growth.ts";
import { kraftUpgrade } from "./kraft_upgrade.ts";
import { leaderBalance } from "./leader_balance.ts";
import { Rebalancer } from "./rebalancer.ts";
import { TaskRunner } from "./task.ts";
import { uncleanElections } from "./unclean_elections.ts";
import { VoterReplacement } from "./voter_replacement.ts";
import { NewBrokers } from "./new_brokers.ts";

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
