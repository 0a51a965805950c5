/**
 * DescribeCluster (60): the brokers of the cluster (KIP-700). v1: endpointType 1 asks for brokers; controllers are
 * described by the controller listener only (KIP-919). v2: fenced brokers on request (KIP-1073).
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { MEMORY_HOST } from "../../../common/platform/network/compose_networks.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeCluster } from "../../../common/protocol/messages/60_describe_cluster.ts";
import { clusterOperations, OPERATIONS_NOT_ASKED } from "../../server/access/access.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { brokerAddress } from "../broker_address.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const BROKERS = 1;

export const describeClusterApi = brokerApi(describeCluster, {
  serve: (broker) => (request, context) => {
    const { image } = broker.metadata;
    if (context.apiVersion >= 1 && request.endpointType !== BROKERS) {
      return {
        errorCode: request.endpointType === 2
          ? ErrorCode.MISMATCHED_ENDPOINT_TYPE
          : ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
        errorMessage:
          `describe cluster: unsupported endpoint type ${request.endpointType}; expected 1 (brokers) on ` +
          "this listener",
        clusterId: "",
        brokers: [],
      };
    }
    const shown = [...image.brokers.values()].filter((one) => !one.fenced || request.includeFencedBrokers);
    return {
      errorCode: ErrorCode.NONE,
      clusterId: image.clusterId,
      controllerId: broker.nodeId,
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
        ? clusterOperations(broker.access, context)
        : OPERATIONS_NOT_ASKED,
      brokers: shown.map(({ id, rack, fenced, machine }) => {
        const { host, port } = shownAddress(broker, id, context);
        return { brokerId: id, host, port, rack, isFenced: fenced, machine: request.machines ? machine : "" };
      }),
    };
  },
});

/**
 * Returns the address to report for a broker.
 *
 * A client inside this process gets the broker's real network address, although it connects through memory. Such a
 * client passes the address on to external clients.
 */
function shownAddress(broker: BrokerContext, id: NodeId, context: RequestContext): Address {
  const { local, listener } = context.connection;
  const registered = local.host === MEMORY_HOST ? broker.metadata.endpoint(id, listener) : null;
  return registered ?? brokerAddress(broker, id, context);
}
