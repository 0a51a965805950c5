/** Updates the data directory with what the node's next start must know about its cluster. */

import { messageOf } from "../../common/core/errors.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { hasFormatMark, removeFormatMark } from "../../engine/data_dir/format_mark.ts";
import { type NodeNotes, writeNotes } from "../../engine/data_dir/node_notes.ts";
import { peerEndpoint } from "../../common/metadata/machines.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { MetadataQuorum } from "../../engine/quorum/metadata_quorum.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import type { NodeContext } from "../node_context.ts";

interface Place {
  readonly id: NodeId;
  readonly directory: string;
  readonly notes: NodeNotes;
}

export class MembershipMemory {
  readonly #context: NodeContext;
  readonly #place: Place;
  readonly #unwatch: () => void;
  #hasFormatMark: boolean;
  #savedAddress: string | undefined;
  #writes = Promise.resolve();

  constructor(context: NodeContext, quorum: MetadataQuorum, place: Place) {
    this.#context = context;
    this.#place = place;
    this.#hasFormatMark = hasFormatMark(context.platform.disk, place.directory);
    this.#savedAddress = place.notes.address && formatAddress(place.notes.address);
    this.#unwatch = quorum.onImage((image) => this.#onImage(image));
  }

  /** Resolves when nothing is being written. */
  stop(): Promise<void> {
    this.#unwatch();
    return this.#writes;
  }

  #onImage({ brokers, controllers }: MetadataImage): void {
    const { platform: { disk }, config, incarnationId } = this.#context;
    const { id, directory, notes } = this.#place;
    if (this.#hasFormatMark) this.#write(() => removeFormatMark(disk, directory));
    this.#hasFormatMark = false;
    // A copy of a node without peers can harm nothing.
    if (brokers.size + controllers.size <= Number(brokers.has(id)) + Number(controllers.has(id))) return;
    const [broker, controller] = [brokers.get(id), controllers.get(id)];
    const endpoint = config.get("process.roles").includes("broker")
      ? broker?.incarnationId === incarnationId && peerEndpoint(broker, interBrokerListener(config))
      : controller?.incarnationId === incarnationId && controller.endpoints[0];
    if (!endpoint || formatAddress(endpoint) === this.#savedAddress) return;
    this.#savedAddress = formatAddress(endpoint);
    const address = { host: endpoint.host, port: endpoint.port };
    this.#write(() => writeNotes(disk, directory, { ...notes, address }));
  }

  /** The next start makes up for a write that fails. */
  #write(change: () => void | Promise<void>): void {
    this.#writes = this.#writes.then(change).catch((error) =>
      this.#context.logger.warn("could not update the data directory", { reason: messageOf(error) })
    );
  }
}
