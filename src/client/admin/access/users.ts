/**
 * Manages the cluster's SCRAM users (KIP-554). Passwords are salted and hashed in this process, and never sent in clear
 * text.
 */

import { ErrorCode } from "../../../protocol/error_codes.ts";
import { describeUserScramCredentials } from "../../../protocol/messages/50_describe_user_scram_credentials.ts";
import {
  alterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
} from "../../../protocol/messages/51_alter_user_scram_credentials.ts";
import {
  SALT_BYTES,
  saltPassword,
  SCRAM_MECHANISMS,
  scramMechanismOfType,
} from "../../../security/sasl/scram/scram_keys.ts";
import type { Cluster } from "../../cluster.ts";
import { BrokerError, mustSucceed } from "../../errors.ts";
import { callController } from "../call.ts";

/** A user and the mechanisms of their credentials. */
export interface UserSummary {
  readonly name: string;
  readonly mechanisms: readonly { readonly name: string; readonly iterations: number }[];
}

/** Lists all users, sorted by name. */
export async function listUsers(cluster: Cluster): Promise<UserSummary[]> {
  // Sends an empty list to request all users. Null would mean the same, but Kafka 4.4 never responds to a request with
  // null if the client lacks the permission.
  const answer = await cluster.sendToAny(describeUserScramCredentials, { users: [] });
  mustSucceed("cannot list users", answer);
  return answer.results.map(({ user, credentialInfos }) => ({
    name: user,
    mechanisms: credentialInfos.map(({ mechanism, iterations }) => ({
      name: scramMechanismOfType(mechanism)?.name ?? `${mechanism}`,
      iterations,
    })),
  })).sort((one, other) => one.name < other.name ? -1 : 1);
}

/** Sets a password for every mechanism, which creates the user if needed. Kafka accepts one mechanism per request. */
export async function setPassword(
  cluster: Cluster,
  user: string,
  options: { readonly password: string; readonly iterations: number },
): Promise<void> {
  const { password, iterations } = options;
  for (const mechanism of SCRAM_MECHANISMS) {
    const salt = cluster.options.random.bytes(SALT_BYTES);
    const saltedPassword = await saltPassword(mechanism, password, { salt, iterations });
    const upsertion = { name: user, mechanism: mechanism.type, iterations, salt, saltedPassword };
    await alter(cluster, "set the password of", { deletions: [], upsertions: [upsertion] });
  }
}

/** Deletes a user with all their credentials. Throws {@link BrokerError} when there is no such user. */
export async function deleteUser(cluster: Cluster, user: string): Promise<void> {
  const action = `cannot delete user "${user}"`;
  const answer = await cluster.sendToAny(describeUserScramCredentials, { users: [{ name: user }] });
  mustSucceed(action, answer);
  const [found] = answer.results;
  if (found === undefined || found.errorCode === ErrorCode.RESOURCE_NOT_FOUND) {
    throw new BrokerError(action, ErrorCode.RESOURCE_NOT_FOUND, "there is no such user");
  }
  mustSucceed(action, found);
  for (const { mechanism } of found.credentialInfos) {
    await alter(cluster, "delete", { deletions: [{ name: user, mechanism }], upsertions: [] });
  }
}

async function alter(
  cluster: Cluster,
  action: string,
  request: AlterUserScramCredentialsRequest,
): Promise<void> {
  const { results } = await callController(cluster, alterUserScramCredentials, request);
  for (const result of results) mustSucceed(`cannot ${action} user "${result.user}"`, result);
}
