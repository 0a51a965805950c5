/**
 * The ApiVersions handler (18). It is built from the handler table, so it advertises only served APIs. It omits those
 * that are not offered at present, and shows Sluice's own APIs only to the Sluice client. See KIP-35, KIP-511 (client
 * name and version), KIP-584 (features) and KIP-1242 (clients that reached the wrong node).
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  apiVersions,
  type ApiVersionsRequest,
  type ApiVersionsResponse,
} from "../../../common/protocol/messages/18_api_versions.ts";
import { loginHandlers } from "../access/login_handlers.ts";
import { type Handler, handler, HandlerTable } from "../handlers.ts";

/** A feature and the levels this node supports. */
export interface SupportedFeature {
  readonly name: string;
  readonly minVersion: number;
  readonly maxVersion: number;
}

/** The features that ApiVersions reports beside the APIs. */
export interface Features {
  readonly supported: readonly SupportedFeature[];
  /** The cluster's finalized levels by feature name; those at level 0 are omitted from responses. */
  readonly finalized: ReadonlyMap<string, number>;
  /** The metadata offset of the finalized levels; -1 when unknown. */
  readonly finalizedEpoch: number;
}

/** The software name of Sluice's own client. */
const OWN_CLIENT = "sluice";

/** The pattern that KIP-511 allows for a client's software name and version. */
const SOFTWARE_NAME = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

/**
 * The identity of this node. From ApiVersions v5, a client can name the node that it expects, and any other node
 * returns an error.
 */
export interface ServedBy {
  readonly clusterId: string;
  readonly nodeId: number;
}

function versionsErrorCode(
  request: ApiVersionsRequest,
  apiVersion: number,
  servedBy: ServedBy | null,
): number {
  const { clientSoftwareName, clientSoftwareVersion, clusterId, nodeId } = request;
  const hasValidSoftware = SOFTWARE_NAME.test(clientSoftwareName) &&
    SOFTWARE_NAME.test(clientSoftwareVersion);
  const hasBothIdsOrNone = (clusterId === null) === (nodeId === -1);
  if (apiVersion >= 3 && !(hasValidSoftware && hasBothIdsOrNone)) return ErrorCode.INVALID_REQUEST;
  const isIntendedNode = clusterId === null || servedBy === null ||
    (clusterId === servedBy.clusterId && nodeId === servedBy.nodeId);
  return isIntendedNode ? ErrorCode.NONE : ErrorCode.REBOOTSTRAP_REQUIRED;
}

/**
 * Builds a handler table from `handlers`, and adds the SASL handlers and an ApiVersions handler. `servedBy` identifies
 * this node, so that ApiVersions can reject a client that expects a different node. Controller listeners pass null,
 * which disables that check.
 */
export function handlerTable(
  handlers: readonly Handler[],
  features: () => Features,
  servedBy: ServedBy | null = null,
): HandlerTable {
  const describe = handler(apiVersions, (request, context): ApiVersionsResponse => {
    const errorCode = versionsErrorCode(request, context.apiVersion, servedBy);
    if (errorCode !== ErrorCode.NONE) return { errorCode, apiKeys: [] };
    const { activity } = context.connection;
    if (activity !== undefined && context.apiVersion >= 3) {
      activity.software = `${request.clientSoftwareName} ${request.clientSoftwareVersion}`;
      activity.skipsFaults ||= request.skipsFaults;
    }
    const { supported, finalized, finalizedEpoch } = features();
    // Before ApiVersions v4, omits features whose minimum version is 0, because they break old Java clients
    // (KAFKA-17492).
    const shown = supported.filter((one) => context.apiVersion >= 4 || one.minVersion > 0);
    return {
      errorCode: ErrorCode.NONE,
      apiKeys: (request.clientSoftwareName === OWN_CLIENT ? apiKeys : kafkaKeys).filter(({ isOffered }) =>
        isOffered?.() ?? true
      ),
      supportedFeatures: shown,
      finalizedFeaturesEpoch: finalizedEpoch,
      finalizedFeatures: [...finalized]
        .filter(([, level]) => level !== 0)
        .map(([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
    };
  });
  const apis = new HandlerTable([...handlers, ...loginHandlers, describe]);
  const entryOf = ({ api, advertisedMin, versions, isOffered }: Handler) => ({
    apiKey: api.key,
    minVersion: advertisedMin,
    maxVersion: versions.max,
    isOffered,
  });
  const apiKeys = apis.handlers.map(entryOf);
  const kafkaKeys = apis.handlers.filter(({ isOwn }) => !isOwn).map(entryOf);
  return apis;
}
