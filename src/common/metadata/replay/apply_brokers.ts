/** Applies records about the registrations of brokers and controllers (KIP-631, KIP-858, KIP-919, KIP-1066). */

import type { NodeId } from "../../core/ids.ts";
import type { FeatureRange } from "../features.ts";
import type { BrokerImage, ControllerImage } from "../image.ts";
import type { RecordOf } from "../record_codec.ts";
import type { RegisterBrokerRecord, RegisterControllerRecord } from "../records.ts";

/** A metadata record that changes an existing broker registration. */
type BrokerChange = RecordOf<"BrokerRegistrationChangeRecord" | "FenceBrokerRecord" | "UnfenceBrokerRecord">;

export function brokerFromRecord(record: RegisterBrokerRecord): BrokerImage {
  return {
    id: record.brokerId as NodeId,
    epoch: record.brokerEpoch,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints,
    features: supportedFeatures(record.features),
    rack: record.rack,
    fenced: record.fenced,
    inControlledShutdown: record.inControlledShutdown,
    logDirs: [...record.logDirs].sort(),
    cordonedLogDirs: record.cordonedLogDirs ?? [],
    fullLogDirs: record.fullLogDirs,
    inheritedEpoch: record.inheritedEpoch,
    machine: record.machine,
  };
}

export function controllerFromRecord(record: RegisterControllerRecord): ControllerImage {
  return {
    id: record.controllerId as NodeId,
    incarnationId: record.incarnationId,
    endpoints: record.endPoints,
    features: supportedFeatures(record.features),
  };
}

function supportedFeatures(
  features: RegisterBrokerRecord["features"],
): ReadonlyMap<string, FeatureRange> {
  return new Map(
    features.map((one) => [one.name, { min: one.minSupportedVersion, max: one.maxSupportedVersion }]),
  );
}

/**
 * Returns the broker's registration with `change` applied. In the flags of a change record, 1 means true, -1 false, and
 * 0 unchanged.
 */
export function applyBrokerChange(broker: BrokerImage, change: BrokerChange): BrokerImage {
  switch (change.type) {
    case "FenceBrokerRecord":
      return { ...broker, fenced: true };
    case "UnfenceBrokerRecord":
      return { ...broker, fenced: false, inheritedEpoch: -1 };
    case "BrokerRegistrationChangeRecord": {
      const { fenced, inControlledShutdown, logDirs, cordonedLogDirs, fullLogDirs } = change.data;
      return {
        ...broker,
        fenced: fenced === 0 ? broker.fenced : fenced === 1,
        inControlledShutdown: inControlledShutdown === 0
          ? broker.inControlledShutdown
          : inControlledShutdown === 1,
        logDirs: logDirs.length === 0 ? broker.logDirs : [...logDirs].sort(),
        cordonedLogDirs: cordonedLogDirs ?? broker.cordonedLogDirs,
        fullLogDirs: fullLogDirs ?? broker.fullLogDirs,
        inheritedEpoch: fenced === -1 ? -1 : broker.inheritedEpoch,
      };
    }
  }
}
