/**
 * AlterUserScramCredentials (51), version 0: creates, changes and deletes SCRAM credentials (KIP-554). Clients send the
 * salted password. The controller stores only keys that are derived from it. These keys are not enough to authenticate
 * (RFC 5802).
 *
 * Unlike Kafka, deleting the last credential of a user also removes the delegation tokens that it owns or has created.
 */

import { mapSteps, waitFor } from "../../../common/core/work/steps.ts";
import { type MetadataImage, scramKey } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { scramMechanismsOf } from "../../../common/metadata/users.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  alterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
} from "../../../common/protocol/messages/51_alter_user_scram_credentials.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import {
  credentialOf,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
  scramMechanismOfType,
} from "../../../common/security/sasl/scram/scram_keys.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import type { PlanPoint } from "../context.ts";
import { errorOf, isRefusal, type Refusal, refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

type Upsertion = ReturnType<typeof withCredential>;
type Deletion = AlterUserScramCredentialsRequest["deletions"][number];

export const alterUserScramCredentialsApi = controllerApi(alterUserScramCredentials, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  refusal: ({ deletions, upsertions }, error) => ({
    results: [...new Set([...deletions, ...upsertions].map(({ name }) => name))].map((user) => ({
      user,
      ...error,
    })),
  }),
  audit: {
    resources({ deletions }, { results }) {
      const deleted = new Set(deletions.map(({ name }) => name));
      return succeeded(results, ({ user }) => deleted.has(user) ? `${user} (deleted)` : user);
    },
  },
  serve: (controller) =>
    function* (request) {
      const users = [...new Set([...request.deletions, ...request.upsertions].map(({ name }) => name))];
      const upsertions = yield* mapSteps(request.upsertions, withCredential);
      const deletionsOf = Map.groupBy(request.deletions, ({ name }) => name);
      const upsertionsOf = Map.groupBy(upsertions, ({ name }) => name);
      const plan = function* ({ image }: PlanPoint) {
        const decided = yield* mapSteps(users, (user) => ({
          user,
          change: changeOf(deletionsOf.get(user) ?? [], upsertionsOf.get(user) ?? [], image),
        }));
        const deleted = decided.filter(({ user, change }) =>
          !isRefusal(change) && deletionsOf.has(user) && scramMechanismsOf(image, user).length === 1
        );
        const records = [
          ...decided.flatMap(({ change }) => isRefusal(change) ? [] : [change]),
          ...tokenRemovals(image, new Set(deleted.map(({ user }) => `User:${user}`))),
        ];
        // Sorts the results in Kafka's order: deleted credentials, then new credentials, then rejected changes.
        const rankOf = ({ user, change }: typeof decided[number]) =>
          isRefusal(change) ? 2 : deletionsOf.has(user) ? 0 : 1;
        return { records, result: decided.toSorted((one, other) => rankOf(one) - rankOf(other)) };
      };
      const outcome = yield* waitFor(controller.write(plan, { what: alterUserScramCredentials.name }));
      const results = isRefusal(outcome)
        ? users.map((user) => ({ user, ...errorOf(outcome) }))
        : outcome.result.map(({ user, change }) => ({ user, ...errorOf(change) }));
      return { results };
    },
});

function tokenRemovals(image: MetadataImage, principals: ReadonlySet<string>): MetadataRecordDraft[] {
  if (principals.size === 0) return [];
  return [...image.delegationTokens.values()]
    .filter(({ owner, requester }) => principals.has(owner) || principals.has(requester))
    .map(({ tokenId }) => ({ type: "RemoveDelegationTokenRecord", data: { tokenId } }));
}

/** Derives the keys to store from a requested salted password. `credential` is null for an unknown mechanism. */
function withCredential(requested: AlterUserScramCredentialsRequest["upsertions"][number]) {
  const { name, mechanism: type, iterations, salt, saltedPassword } = requested;
  const mechanism = scramMechanismOfType(type);
  const credential = mechanism === undefined
    ? null
    : credentialOf(mechanism, saltedPassword, { salt, iterations });
  return { name, mechanism: type, credential };
}

/** Builds the record for one user, or returns an error. A request may contain only one change per user. */
function changeOf(
  deletions: readonly Deletion[],
  upsertions: readonly Upsertion[],
  image: MetadataImage,
): MetadataRecordDraft | Refusal {
  if (deletions.length + upsertions.length > 1) {
    return refuse(
      ErrorCode.DUPLICATE_RESOURCE,
      "A user credential cannot be altered twice in the same request",
    );
  }
  const [upsertion] = upsertions;
  const { name, mechanism: type } = upsertion ?? deletions[0]!;
  if (name === "") return refuse(ErrorCode.UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
  const credential = upsertion?.credential;
  if (scramMechanismOfType(type) === undefined || credential === null) {
    return refuse(ErrorCode.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
  }
  if (credential === undefined) {
    if (image.scramCredentials.get(scramKey(name, type)) !== undefined) {
      return { type: "RemoveUserScramCredentialRecord", data: { name, mechanism: type } };
    }
    return refuse(
      ErrorCode.RESOURCE_NOT_FOUND,
      "Attempt to delete a user credential that does not exist",
    );
  }
  const { iterations } = credential;
  if (iterations < MIN_ITERATIONS) return refuse(ErrorCode.UNACCEPTABLE_CREDENTIAL, "Too few iterations");
  if (iterations > MAX_ITERATIONS) return refuse(ErrorCode.UNACCEPTABLE_CREDENTIAL, "Too many iterations");
  return { type: "UserScramCredentialRecord", data: { name, mechanism: type, ...credential } };
}
