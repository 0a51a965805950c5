/**
 * A node's role in the metadata quorum. A node with the controller role takes part as a controller. A broker-only node
 * is an observer.
 */

import { Controller } from "../engine/controller/controller.ts";
import { MetadataQuorum } from "../engine/quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../engine/quorum/options.ts";
import type { Address } from "../common/platform/network/network.ts";
import { CONTROLLER_FEATURES } from "./features.ts";

export class QuorumMember {
  /** Null on a node without the controller role. */
  readonly controller: Controller | null;
  readonly quorum: MetadataQuorum;
  readonly #ownAddress: Address | null;
  readonly #nodeId: number;

  private constructor(
    parts: { readonly controller: Controller | null; readonly quorum: MetadataQuorum },
    own: { readonly nodeId: number; readonly address: Address | null },
  ) {
    this.controller = parts.controller;
    this.quorum = parts.quorum;
    this.#ownAddress = own.address;
    this.#nodeId = own.nodeId;
  }

  /** Opens the metadata log; `ownAddress` is where this node's broker reaches this node's controller. */
  static async open(options: QuorumOptions, ownAddress: Address | null): Promise<QuorumMember> {
    const own = { nodeId: options.meta.nodeId, address: ownAddress };
    if (!options.canBeVoter) {
      return new QuorumMember({ controller: null, quorum: await MetadataQuorum.open(options) }, own);
    }
    const controller = await Controller.open({ ...options, ...CONTROLLER_FEATURES });
    return new QuorumMember({ controller, quorum: controller.quorum }, own);
  }

  /** The address of the active controller, as far as this node knows; null while there is none. */
  get activeAddress(): Address | null {
    // Returns this node's own address only if its controller is active. A quorum leader that is not active yet would
    // reject requests.
    if (this.controller?.isActive === true) return this.#ownAddress;
    const { leaderId } = this.quorum.leadership;
    if (leaderId < 0 || leaderId === this.#nodeId) return null;
    const [endpoint] = this.quorum.leaderEndpoints;
    return endpoint === undefined ? null : { host: endpoint.host, port: endpoint.port };
  }

  start(): void {
    if (this.controller !== null) this.controller.start();
    else this.quorum.start();
  }

  /** Hands over leadership, and then closes the metadata log. The handover may take at most `timeoutMs`. */
  async shutdown(timeoutMs: number): Promise<void> {
    if (this.controller !== null) await this.controller.shutdown(timeoutMs);
    else await this.quorum.shutdown(timeoutMs);
  }
}
