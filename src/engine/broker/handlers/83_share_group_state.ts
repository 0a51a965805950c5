/**
 * The requests that brokers send to the share coordinator (KIP-932):
 *
 * - InitializeShareGroupState (83)
 * - ReadShareGroupState (84)
 * - WriteShareGroupState (85)
 * - DeleteShareGroupState (86)
 * - ReadShareGroupStateSummary (87)
 *
 * They share one handler, because only their per-partition fields differ. The rules are in coordinator/share.
 */

import { stateError, type StateOperation } from "../../coordinator/share/state_requests.ts";
import { begin } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { stateApis } from "../shares/state_client.ts";
import { brokerApi } from "./declaration.ts";

export const shareGroupStateApis = Object.entries(stateApis).map(([type, api]) =>
  brokerApi(api, {
    overlap: "same",
    serve: (broker) =>
      function* ({ groupId, topics }, context) {
        const isAllowed = broker.access.allows(context, ClusterPermission.CLUSTER_ACTION);
        const isEmpty = groupId === "" || topics.some(({ partitions }) => partitions.length === 0);
        if (isAllowed && isEmpty) return { results: [] };
        const places = topics.flatMap(({ topicId, partitions }) =>
          partitions.map((fields) => ({ topicId, fields }))
        );
        const asked = yield* begin(places, async ({ topicId, fields: { partition, ...fields } }) => ({
          partition,
          ...isAllowed
            ? await broker.shares.coordinator.ask({ groupId, topicId, partition }, operationOf(type, fields))
            : stateError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."),
        }));
        return asked.then((responses) => {
          let at = 0;
          const results = topics.map(({ topicId, partitions: { length } }) => ({
            topicId,
            partitions: responses.slice(at, at += length),
          }));
          return { results };
        });
      },
  })
);

/**
 * Converts one partition of a request to an operation of the share coordinator. A `summary` operation gets none of the
 * partition's fields, so the coordinator does not check a leader epoch for it.
 */
function operationOf(type: string, fields: object): StateOperation {
  return (type === "summary" ? { type } : { ...fields, type }) as StateOperation;
}
