/** DeleteAcls (31), versions 1 to 3: removes the ACLs that match any of the filters (KIP-140, KIP-290). */

import type { Uuid } from "../../../common/core/ids.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  deleteAcls,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
} from "../../../common/protocol/messages/31_delete_acls.ts";
import { type Acl, aclText } from "../../../common/security/acl/acl.ts";
import { AclSearch, unknownInFilter } from "../../../common/security/acl/filter.ts";
import { MAX_ACLS_PER_REQUEST } from "../../../common/security/acl/new_acl.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { NO_AUTHORIZER } from "../../server/shared_apis/describe_acls.ts";
import type { PlanPoint } from "../context.ts";
import { errorOf, isRefusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const deleteAclsApi = controllerApi(deleteAcls, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal,
  audit: {
    resources: (_, { filterResults }) =>
      filterResults.flatMap(({ matchingAcls }) => matchingAcls.map((acl) => aclText(acl as Acl))),
  },
  serve: (controller) => async (request) => {
    if (!controller.access.isRestricted) return refusal(request, NO_AUTHORIZER);
    const outcome = await controller.write((at) => plan(at, request));
    if (!isRefusal(outcome)) return { filterResults: outcome.result };
    return refusal(request, errorOf(outcome));
  },
});

function plan({ image }: PlanPoint, { filters }: DeleteAclsRequest) {
  const removed = new Set<Uuid>();
  const search = new AclSearch(image.acls.values());
  const result = filters.map((one) => {
    const filter = {
      resourceType: one.resourceTypeFilter,
      resourceName: one.resourceNameFilter,
      patternType: one.patternTypeFilter,
      principal: one.principalFilter,
      host: one.hostFilter,
      operation: one.operation,
      permissionType: one.permissionType,
    };
    const unknown = unknownInFilter(filter);
    if (unknown !== null) {
      return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: unknown, matchingAcls: [] };
    }
    const matching = search.find(filter);
    for (const { id } of matching) removed.add(id);
    const matchingAcls = matching.map((acl) => ({ ...acl, errorCode: ErrorCode.NONE, errorMessage: null }));
    return { errorCode: ErrorCode.NONE, errorMessage: null, matchingAcls };
  });
  if (removed.size > MAX_ACLS_PER_REQUEST) {
    const message = `Cannot remove more than ${MAX_ACLS_PER_REQUEST} acls in a single delete operation.`;
    return refuse(ErrorCode.INVALID_REQUEST, message);
  }
  const records = [...removed].map((
    id,
  ) => ({ type: "RemoveAccessControlEntryRecord", data: { id } } as const));
  return { records, result };
}

function refusal({ filters }: DeleteAclsRequest, error: RequestError): DeleteAclsResponse {
  return { filterResults: filters.map(() => ({ ...error, matchingAcls: [] })) };
}
