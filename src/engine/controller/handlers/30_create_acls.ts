/**
 * CreateAcls (30), versions 1 to 3: adds ACLs (KIP-140, KIP-290). Creating an existing ACL succeeds without storing it
 * again. An invalid ACL does not affect the others.
 */

import { uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  createAcls,
  type CreateAclsRequest,
  type CreateAclsResponse,
} from "../../../common/protocol/messages/30_create_acls.ts";
import { type Acl, aclKey, aclText } from "../../../common/security/acl/acl.ts";
import { AclIndex, type AclMap } from "../../../common/security/acl/acl_index.ts";
import { MAX_ACLS_PER_REQUEST, newAclProblem } from "../../../common/security/acl/new_acl.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { NO_AUTHORIZER } from "../../server/shared_apis/describe_acls.ts";
import type { ControllerContext, Plan, PlanPoint } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const createAclsApi = controllerApi(createAcls, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal,
  audit: {
    resources: ({ creations }, { results }) =>
      succeeded(results, (_, index) => {
        const { resourcePatternType, ...acl } = creations[index]!;
        return aclText({ ...acl, patternType: resourcePatternType });
      }),
  },
  serve(controller) {
    // Duplicates are detected with a separate index, because the authorizer's index lacks the ACLs that are not committed
    // yet.
    let index: AclIndex | null = null;
    const indexOf = (acls: AclMap) => index = AclIndex.of(acls, index);
    return async (request) => {
      if (!controller.access.isRestricted) return refusal(request, NO_AUTHORIZER);
      const what = createAcls.name;
      const outcome = await controller.write((at) => plan(controller, { ...at, indexOf }, request), { what });
      if (!isRefusal(outcome)) return { results: outcome.result };
      return refusal(request, errorOf(outcome));
    };
  },
});

/**
 * Validates the new ACLs and builds their records. Yields after each ACL, so that a large request does not block the
 * event loop.
 */
function* plan(
  { platform }: ControllerContext,
  { image, view, indexOf }: PlanPoint & { indexOf(acls: AclMap): AclIndex },
  { creations }: CreateAclsRequest,
): Generator<void, Plan<CreateAclsResponse["results"]> | Refusal> {
  if (creations.length > MAX_ACLS_PER_REQUEST) {
    const message = `A request may add ${MAX_ACLS_PER_REQUEST} ACLs at most, not ${creations.length}.`;
    return refuse(ErrorCode.POLICY_VIOLATION, message);
  }
  const resources = Map.groupBy(creations, (one) => `${one.resourceType}:${one.resourceName}`);
  const principals = new Set(creations.map(({ principal }) => principal));
  const known = new Set<string>();
  for (const [first] of resources.values()) {
    for (const acl of indexOf(image.acls).about(first!.resourceType, first!.resourceName)) {
      if (principals.has(acl.principal)) known.add(aclKey(acl));
    }
    yield;
  }
  const allowsRanges = view.metadataVersion >= MetadataVersion.V4_4_IV1;
  const records: MetadataRecordDraft[] = [];
  const result: CreateAclsResponse["results"][number][] = [];
  for (const { resourcePatternType, ...rest } of creations) {
    yield;
    const acl: Acl = { ...rest, patternType: resourcePatternType };
    const problem = newAclProblem(acl, { allowsRanges });
    result.push({ errorCode: problem?.errorCode ?? ErrorCode.NONE, errorMessage: problem?.message ?? "" });
    const key = aclKey(acl);
    if (problem !== null || known.has(key)) continue;
    known.add(key);
    const id = uuidFromRandom((length) => platform.random.bytes(length));
    records.push({ type: "AccessControlEntryRecord", data: { id, ...acl } });
  }
  return { records, result };
}

function refusal({ creations }: CreateAclsRequest, error: RequestError): CreateAclsResponse {
  return { results: creations.map(() => error) };
}
