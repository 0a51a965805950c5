/** Examines the topics that REST writes to, so that the partition of a key does not depend on who writes it. */

import { readableTopicConfigs } from "../../../../admin/configs/operations.ts";
import { Target } from "../../../../admin/records/input/target.ts";
import { Cluster, type ClusterOptions } from "../../../../client/cluster.ts";
import { OPTION_NAMES } from "../record_json.ts";

export class TargetLookup {
  readonly #options: () => ClusterOptions;
  /** It has the permissions of the node, so it must stay private. */
  #client: Cluster | null = null;
  #isClosed = false;

  /** `options` are those of the server's own Kafka client. */
  constructor(options: () => ClusterOptions) {
    this.#options = options;
  }

  /** The topic is read only if the client `user` may describe it. */
  async examine(user: Cluster, topic: string): Promise<Target> {
    await user.refresh([topic]);
    const target = new Target(user, topic, OPTION_NAMES);
    if (user.known(topic) === undefined) return target;
    const { requestTimeoutMs, connectTimeoutMs } = user.options;
    const client = this.#client ??= new Cluster({ ...this.#options(), requestTimeoutMs, connectTimeoutMs });
    if (this.#isClosed) client.close();
    const [configs] = await Promise.all([readableTopicConfigs(client, topic), client.refresh([topic])]);
    await target.examine(configs, client);
    return target;
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
  }
}
