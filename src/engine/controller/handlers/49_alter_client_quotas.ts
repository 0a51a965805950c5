/**
 * AlterClientQuotas (49), versions 0 and 1: sets and removes the quotas of users, client ids and IP addresses
 * (KIP-546). An error for one entity does not affect the others.
 */

import { mapSteps, waitFor } from "../../../common/core/work/steps.ts";
import { type MetadataImage, quotaKey } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  alterClientQuotas,
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponse,
} from "../../../common/protocol/messages/49_alter_client_quotas.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { entityProblem, hostsIn, limitProblem } from "../../../common/security/quota/entities.ts";
import { HostAddresses } from "../../../common/security/quota/host_addresses.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import type { PlanPoint } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

type Entry = AlterClientQuotasRequest["entries"][number];

export const alterClientQuotasApi = controllerApi(alterClientQuotas, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER_CONFIGS),
  refusal,
  audit: {
    resources: (_, { entries }) =>
      succeeded(
        entries,
        ({ entity }) =>
          entity.map(({ entityType, entityName }) => `${entityType}:${entityName ?? "*"}`).join("+"),
      ),
  },
  serve: (controller) =>
    function* (request) {
      const { entries, validateOnly } = request;
      const keys = yield* mapSteps(entries, ({ entity }) => keyOf(entity));
      const hosts = new HostAddresses(controller.platform);
      yield hosts.find(hostsIn(entries.map(({ entity }) => entity)));
      const counts = Map.groupBy(keys, (key) => key);
      const plan = function* ({ image }: PlanPoint) {
        const records: MetadataRecordDraft[] = [];
        const result = yield* mapSteps(entries, (entry, index) => {
          const isRepeated = counts.get(keys[index]!)!.length > 1;
          const changes = isRepeated ? REPEATED : changesOf(image, entry, hosts);
          if (!isRefusal(changes)) records.push(...changes);
          return { entity: byType(entry.entity), ...errorOf(changes) };
        });
        return { records: validateOnly ? [] : records, result };
      };
      const outcome = yield* waitFor(controller.write(plan, { what: alterClientQuotas.name }));
      if (!isRefusal(outcome)) return { entries: outcome.result };
      return refusal(request, errorOf(outcome));
    },
});

const REPEATED = refuse(ErrorCode.INVALID_REQUEST, "Each entity must appear at most once.");

/** Kafka responds with client-id before user, whatever order the request has. */
function byType(entity: Entry["entity"]): Entry["entity"] {
  return entity.toSorted((a, b) => a.entityType < b.entityType ? -1 : 1);
}

function keyOf(entity: Entry["entity"]): string {
  return quotaKey(byType(entity));
}

function changesOf(
  image: MetadataImage,
  { entity, ops }: Entry,
  hosts: HostAddresses,
): MetadataRecordDraft[] | Refusal {
  const invalid = (message: string) => refuse(ErrorCode.INVALID_REQUEST, message);
  const problem = entityProblem(entity, hosts);
  if (problem !== null) return invalid(problem);
  if (new Set(ops.map(({ key }) => key)).size < ops.length) {
    return invalid("Each key must appear at most once.");
  }
  const before = image.clientQuotas.get(keyOf(entity))?.limits;
  const records: MetadataRecordDraft[] = [];
  for (const { key, value, remove } of ops) {
    const wrong = remove ? null : limitProblem(entity, key, value);
    if (wrong !== null) return invalid(wrong);
    const isChanged = remove ? before?.has(key) === true : before?.get(key) !== value;
    if (isChanged) {
      records.push({ type: "ClientQuotaRecord", data: { entity, key, value: remove ? 0 : value, remove } });
    }
  }
  return records;
}

function refusal({ entries }: AlterClientQuotasRequest, error: RequestError): AlterClientQuotasResponse {
  return { entries: entries.map(({ entity }) => ({ entity, ...error })) };
}
