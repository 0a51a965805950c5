/** Provides unique producer ids for InitProducerId. They come from blocks that the controller allocates (KIP-730). */

import { assert } from "../../common/core/assert.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { allocateProducerIds } from "../../common/protocol/messages/67_allocate_producer_ids.ts";
import type { ControllerChannel } from "./controller_link/controller_channel.ts";

export class ProducerIds {
  readonly #channel: ControllerChannel;
  readonly #broker: () => { readonly id: number; readonly epoch: number };
  #next = 0;
  #end = 0;
  #refill: Promise<number> | undefined;

  constructor(channel: ControllerChannel, broker: () => { readonly id: number; readonly epoch: number }) {
    this.#channel = channel;
    this.#broker = broker;
  }

  /** Whether the current block of ids is used up, so that {@link refill} must get a new one. */
  get isEmpty(): boolean {
    return this.#next >= this.#end;
  }

  /**
   * Returns a new producer id, after requesting a block from the controller if needed. Returns an error code if that
   * request fails.
   */
  async next(): Promise<{ readonly producerId: number } | { readonly errorCode: number }> {
    while (this.isEmpty) {
      const errorCode = await this.refill();
      if (errorCode !== ErrorCode.NONE) return { errorCode };
    }
    return { producerId: this.#next++ };
  }

  /** A new producer id without waiting; if none is available, starts a refill and returns null. */
  take(): number | null {
    if (!this.isEmpty) return this.#next++;
    void this.refill();
    return null;
  }

  /** Requests more ids, with at most one request in progress. Resolves with an error code. */
  refill(): Promise<number> {
    return this.#refill ??= this.#takeBlock().finally(() => this.#refill = undefined);
  }

  async #takeBlock(): Promise<number> {
    const { id, epoch } = this.#broker();
    try {
      const block = await this.#channel.send(allocateProducerIds, { brokerId: id, brokerEpoch: epoch });
      if (block.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return block.errorCode;
      // A temporary error such as STALE_BROKER_EPOCH concerns this broker, and a producer would treat it as fatal.
      if (block.errorCode !== ErrorCode.NONE) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
      assert(block.producerIdLen > 0, "a block of producer ids is not empty");
      this.#next = block.producerIdStart;
      this.#end = block.producerIdStart + block.producerIdLen;
      return ErrorCode.NONE;
    } catch {
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
  }
}
