/**
 * Builds the records that update the tiered storage metadata, for the BrokerHeartbeat handler. A heartbeat's
 * `storeTerms` is null if the broker does not use the cluster's object storage.
 */

import { isForgotten, isTerm, MAX_TERMS, withNewTerm } from "../../common/core/store_terms.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { storeUseOf, storeUseRecords } from "../../common/metadata/store_use.ts";
import type { BrokerHeartbeatRequest } from "../../common/protocol/messages/63_broker_heartbeat.ts";
import type { ControllerContext } from "./context.ts";

type Report = Pick<BrokerHeartbeatRequest, "brokerId" | "storeTerms">;

/**
 * Returns whether a heartbeat changes the metadata about tiered storage. Always false without tiered storage.
 *
 * That metadata has two lists: the brokers that use the storage, and the cluster's terms (see core/store_terms.ts).
 */
export function changesStoreUse(
  controller: ControllerContext,
  image: MetadataImage,
  report: Report,
): boolean {
  const { isBrokerListChanged, isTermDue } = compare(controller, image, report);
  return isBrokerListChanged || isTermDue;
}

/**
 * Returns the records that update the tiered storage metadata after a broker's heartbeat.
 *
 * At the first heartbeat that a new active controller receives, the records add a new term. A term is a random id that
 * distinguishes this cluster from its restored copies. It is written before any broker is unfenced, so every unfenced
 * broker knows it.
 */
export function storeUseChanges(
  controller: ControllerContext,
  image: MetadataImage,
  report: Report,
): MetadataRecordDraft[] {
  const { use: { terms, brokers }, lost, isBrokerListChanged, isTermDue } = compare(
    controller,
    image,
    report,
  );
  const others = brokers.filter((id) => id !== report.brokerId);
  return storeUseRecords({
    ...(isBrokerListChanged &&
      { brokers: report.storeTerms === null ? others : [...others, report.brokerId] }),
    ...(isTermDue && {
      terms: withNewTerm([...terms, ...lost], (length) => controller.platform.random.bytes(length)),
      controllerEpoch: controller.quorum.leadership.leaderEpoch,
    }),
  });
}

function compare({ quorum }: ControllerContext, image: MetadataImage, { brokerId, storeTerms }: Report) {
  const use = storeUseOf(image);
  const { terms } = use;
  // Finds the controller terms (see core/store_terms.ts) that the broker reports but that are missing from the
  // metadata. The metadata can lose terms when most controllers are lost. The terms must be added again, because the
  // brokers' logs still refer to them.
  const lost = [...new Set(storeTerms?.slice(0, MAX_TERMS))]
    .filter((term) => isTerm(term) && !terms.includes(term) && !isForgotten(term, terms));
  const hasStore = storeTerms !== null || terms.length > 0;
  return {
    use,
    lost,
    isBrokerListChanged: use.brokers.includes(brokerId) !== (storeTerms !== null),
    isTermDue: lost.length > 0 || hasStore && use.controllerEpoch !== quorum.leadership.leaderEpoch,
  };
}
