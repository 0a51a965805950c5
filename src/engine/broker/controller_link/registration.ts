/** How a broker registers with the controller (KIP-631). */

import type { Uuid } from "../../../common/core/ids.ts";
import type { EndpointImage } from "../../../common/metadata/image.ts";
import type { BrokerRegistrationRequest } from "../../../common/protocol/messages/62_broker_registration.ts";
import type { SupportedFeature } from "../../server/shared_apis/api_versions.ts";

/** The fields of a broker registration that do not depend on the broker's id. */
export interface Registrant {
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly endpoints: readonly EndpointImage[];
  readonly features: readonly SupportedFeature[];
  /** Identifies the current boot of the machine; undefined when that is unknown. */
  readonly machine?: string | undefined;
}

/** The fields of a broker registration that come from the cluster and the data directory. */
export interface RegisteredAs {
  readonly brokerId: number;
  readonly clusterId: string;
  readonly logDirs: readonly Uuid[];
  /**
   * The broker epoch at the last clean shutdown. It is -1 after a crash, which means that replicas may lack
   * acknowledged records.
   */
  readonly previousBrokerEpoch: number;
  /**
   * Whether the broker may register with an id that was removed from the cluster earlier. True on the broker's first
   * start, and when `cluster.join` is set.
   */
  readonly joins: boolean;
  /** Whether a broker without an id wants the id that is registered with its address. */
  readonly wantsFormerId?: boolean;
}

export function registrationRequest(
  { incarnationId, rack, endpoints, features, machine = "" }: Registrant,
  { brokerId, clusterId, logDirs, previousBrokerEpoch, joins, wantsFormerId = false }: RegisteredAs,
): BrokerRegistrationRequest {
  return {
    brokerId,
    clusterId,
    incarnationId,
    listeners: endpoints.map((one) => ({ ...one })),
    features: features.map(({ name, minVersion, maxVersion }) => ({
      name,
      minSupportedVersion: minVersion,
      maxSupportedVersion: maxVersion,
    })),
    rack,
    isMigratingZkBroker: false,
    logDirs: [...logDirs],
    previousBrokerEpoch,
    machine,
    joins,
    wantsFormerId,
  };
}
