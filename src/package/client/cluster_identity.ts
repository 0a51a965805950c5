/**
 * Notices that another cluster has taken the brokers' addresses, as when a developer deletes the data directory. Each
 * new connection is checked before its first use, because offsets, producer ids and group memberships of the former
 * cluster mean something else in the new one.
 */

import type { ClusterOptions } from "../../client/cluster.ts";
import type { ClientConnection } from "../../client/connection/connection.ts";
import { BrokerError } from "../../client/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { metadata } from "../../common/protocol/messages/03_metadata.ts";

export interface Replacement {
  readonly previousId: string;
  readonly clusterId: string;
}

/** The error of work that began in the former cluster. */
export function replacedError(action: string): BrokerError {
  return new BrokerError(action, ErrorCode.INCONSISTENT_CLUSTER_ID, "the cluster was replaced by a new one");
}

export class ClusterIdentity {
  /** The options for connections to whichever cluster has the addresses. */
  readonly options: ClusterOptions;
  /** Whether a connection was lost since the last check, so that the cluster may be another one by now. */
  isUnverified = false;
  readonly #listeners = new Set<(replacement: Replacement) => void>();
  #clusterId: string | null = null;
  #replacements = 0;

  constructor(options: ClusterOptions) {
    this.options = {
      ...options,
      verify: (connection) => this.#check(connection),
      onLost: (address, error) => {
        this.isUnverified = true;
        options.onLost?.(address, error);
      },
    };
  }

  /** Null before the first connection. */
  get clusterId(): string | null {
    return this.#clusterId;
  }

  /**
   * Returns the options for connections that reach only the present cluster. After a replacement, new connections with
   * these options fail.
   */
  pinned(): ClusterOptions {
    const replacements = this.#replacements;
    const verify = async (connection: ClientConnection) => {
      await this.#check(connection);
      if (replacements !== this.#replacements) throw replacedError("cannot reconnect");
    };
    return { ...this.options, verify };
  }

  /** Listeners are called in the order in which they were added. Returns a function that stops listening. */
  onReplaced(listener: (replacement: Replacement) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  async #check(connection: ClientConnection): Promise<void> {
    const { clusterId } = await connection.send(metadata, { topics: [], allowAutoTopicCreation: false });
    this.isUnverified = false;
    if (!clusterId) return;
    const previousId = this.#clusterId ?? clusterId;
    this.#clusterId = clusterId;
    if (previousId === clusterId) return;
    this.#replacements++;
    for (const listener of [...this.#listeners]) listener({ previousId, clusterId });
  }
}
