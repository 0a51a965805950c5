/** Registers stream applications with the engine. The applications themselves run in src/stream. */

import { applicationTopic } from "../../common/core/topic_names.ts";
import { hasScramCredential } from "../../common/metadata/users.ts";
import { gauge, type Metrics } from "../../common/metrics/catalog.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { APPLICATIONS_TOPIC } from "../../common/protocol/records/stream_applications.ts";
import type { BrokerContext } from "../../engine/broker/context.ts";
import type { BrokerView } from "../../engine/broker/metrics/catalog.ts";
import type { BrokerPlugin } from "../../engine/broker/plugins.ts";
import {
  type Offer,
  type PluginAdmission,
  refuse,
  type Verdict,
} from "../../engine/broker/produce/admission.ts";
import type { Feature } from "../feature.ts";
import { applicationChanges, mayWriteApplications, signedBatch } from "./application_records.ts";

export class ApplicationsPlugin implements BrokerPlugin {
  /** Whether each deployed application that this broker runs is failing, by name. */
  readonly failing = new Map<string, boolean>();
  readonly #broker: BrokerContext;

  constructor(broker: BrokerContext) {
    this.#broker = broker;
  }

  admissionOf(topic: string): PluginAdmission | undefined {
    if (topic !== APPLICATIONS_TOPIC) return undefined;
    return {
      step: (offer) => this.#sign(offer),
      onWritten: ({ attempt, records }) =>
        this.#broker.audit.note(attempt.context, "Produce", applicationChanges(records)),
    };
  }

  /** Authorizes a write to the topic of deployed applications, and adds the sender's principal to each record. */
  #sign(offer: Offer): Verdict {
    const { access, metadata } = this.#broker;
    const { context } = offer.attempt;
    if (!mayWriteApplications(access, context)) return refuse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    const { principal } = context.connection;
    const hasPassword = hasScramCredential(metadata.image, principal.name);
    const signed = signedBatch(offer.data.records, principal, { hasPassword });
    if (signed === null) {
      const message =
        `"${APPLICATIONS_TOPIC}" accepts only one valid record batch, uncompressed and not transactional`;
      return refuse(ErrorCode.INVALID_RECORD, message);
    }
    offer.records = signed;
    return null;
  }

  /** The state of an application never expires, and is valid only with its offsets. */
  offsetsHeldUntilMs(groupId: string): number {
    return this.#broker.metadata.image.topics.byName.has(applicationTopic(groupId)) ? Infinity : -1;
  }
}

export const applicationMetrics: Metrics<BrokerView> = [
  gauge("sluice_stream_program_failing", {
    help: "Whether a deployed stream application is failing on this broker; 0 while it starts or runs.",
    read: ({ broker }) =>
      Array.from(
        broker?.plugins.get(ApplicationsPlugin).failing ?? [],
        ([name, isFailing]) => [name, Number(isFailing)] as const,
      ),
    labels: ["program"],
  }),
];

export const streamApplications: Feature = {
  brokerPlugin: (broker) => new ApplicationsPlugin(broker),
  metrics: applicationMetrics,
};
