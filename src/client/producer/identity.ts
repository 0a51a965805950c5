/** Requests the id and epoch of an idempotent producer (InitProducerId, KIP-98). */

import { asError } from "../../common/core/errors.ts";
import { initProducerId } from "../../common/protocol/messages/22_init_producer_id.ts";
import type { Cluster } from "../cluster.ts";
import { isRetriable, mustSucceed } from "../errors.ts";
import type { ProducerIdentity } from "./queue.ts";

/** The reason why a producer id could not be obtained. */
export interface IdentityFailure {
  readonly reason: Error;
  /** Whether a retry will not help. */
  readonly isFinal: boolean;
}

export class IdentitySource {
  readonly #cluster: Cluster;
  #isWanted: boolean;
  #current: ProducerIdentity | null = null;

  /**
   * `isWanted` is true if the producer is idempotent and so needs an id. A transactional producer already has an id and
   * epoch, and passes them as `given`.
   */
  constructor(cluster: Cluster, isWanted: boolean, given: ProducerIdentity | null = null) {
    this.#cluster = cluster;
    this.#isWanted = isWanted && given === null;
    this.#current = given;
  }

  /** The producer's id and epoch; null if it has none yet. */
  get current(): ProducerIdentity | null {
    return this.#current;
  }

  /** Whether the producer needs an id before it can send. */
  get isMissing(): boolean {
    return this.#isWanted;
  }

  /** Marks that a new producer id is needed, because the old id has reached its maximum epoch or is of another cluster. */
  renew(): void {
    this.#isWanted = true;
  }

  /**
   * Sends one InitProducerId request to any broker. Only connection errors are retried. Returns the failure, or null on
   * success.
   */
  async ask(transactionTimeoutMs: number): Promise<IdentityFailure | null> {
    try {
      const request = { transactionalId: null, transactionTimeoutMs };
      const response = await this.#cluster.sendToAny(initProducerId, request);
      mustSucceed("cannot get a producer id", response);
      this.#current = { id: response.producerId, epoch: response.producerEpoch };
      this.#isWanted = false;
      return null;
    } catch (error) {
      return { reason: asError(error), isFinal: !isRetriable(error) };
    }
  }
}
