/** Compares the registration of a broker in the metadata with its process (KIP-631). */

import type { MetadataChange } from "../../../../src/common/metadata/change.ts";
import type { BrokerImage, MetadataImage } from "../../../../src/common/metadata/image.ts";
import type { SimCluster } from "../../cluster/sim_cluster.ts";
import type { Findings } from "../../findings.ts";

export class BrokerCheck {
  readonly #findings: Findings;
  readonly #cluster: SimCluster;
  /** The newest offset that was checked: nodes that lag see the same records again. */
  #offset = -1;
  #before: MetadataImage | null = null;

  constructor(findings: Findings, cluster: SimCluster) {
    this.#findings = findings;
    this.#cluster = cluster;
  }

  onImage(image: MetadataImage, change: MetadataChange): void {
    if (image.offset <= this.#offset) return;
    for (const id of change.brokers) {
      const broker = image.brokers.get(id);
      if (broker !== undefined) this.#onBroker(broker, this.#before?.brokers.get(id));
    }
    this.#offset = image.offset;
    this.#before = image;
  }

  #onBroker(broker: BrokerImage, before: BrokerImage | undefined): void {
    const { id, epoch, fenced, inControlledShutdown } = broker;
    const node = this.#cluster.node(id);
    // A process that has ended, or does not know its registration yet, proves nothing.
    if (node === undefined || node.brokerEpoch !== epoch || before?.epoch !== epoch) return;
    const { host } = node.machine;
    this.#findings.require(
      fenced || !before.fenced || (node.image?.offset ?? -1) >= epoch,
      "who is unfenced knows of its registration",
      () => `${host} is unfenced in epoch ${epoch} and has metadata up to ${node.image?.offset}`,
    );
    this.#findings.require(
      !inControlledShutdown || before.inControlledShutdown || node.state === "stopping",
      "only who stops hands over",
      () => `${host} is ${node.state} and hands over in epoch ${epoch}`,
    );
  }
}
