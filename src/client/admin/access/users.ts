/**
 * Manages the cluster's SCRAM users (KIP-554). Passwords are salted and hashed in this process, and never sent in clear
 * text.
 */

import { describeUserScramCredentials } from "../../../common/protocol/messages/50_describe_user_scram_credentials.ts";
import {
  alterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
} from "../../../common/protocol/messages/51_alter_user_scram_credentials.ts";
import {
  clientKeyOf,
  SALT_BYTES,
  saltPassword,
  SCRAM_MECHANISMS,
  scramMechanismOfType,
  storedKeyOf,
} from "../../../common/security/sasl/scram/scram_keys.ts";
import type { Cluster } from "../../cluster.ts";
import { mustSucceed } from "../../errors.ts";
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
  const response = await cluster.sendToAny(describeUserScramCredentials, { users: [] });
  mustSucceed("cannot list users", response);
  return response.results.map(({ user, credentialInfos }) => ({
    name: user,
    mechanisms: credentialInfos.map(({ mechanism, iterations }) => ({
      name: scramMechanismOfType(mechanism)?.name ?? `${mechanism}`,
      iterations,
    })),
  })).sort((one, other) => one.name < other.name ? -1 : 1);
}

/** Whether a user has this password for a mechanism. Null if the broker does not compare credentials, as Kafka. */
export async function hasCredential(
  cluster: Cluster,
  user: string,
  { mechanism: name, password }: { readonly mechanism: string; readonly password: string },
): Promise<boolean | null> {
  const mechanism = SCRAM_MECHANISMS.find((one) => one.name === name);
  if (mechanism === undefined) return null;
  const compare = async (storedKey: Uint8Array) => {
    const response = await cluster.sendToAny(describeUserScramCredentials, {
      users: [{ name: user }],
      storedKey,
    });
    mustSucceed(`cannot compare the password of user "${user}"`, response);
    return response.results[0]?.credentialInfos.find((one) => one.mechanism === mechanism.type);
  };
  const { salt, iterations = 0 } = await compare(new Uint8Array(0)) ?? {};
  if (!salt) return null;
  const salted = await saltPassword(mechanism, password, { salt, iterations });
  return (await compare(storedKeyOf(mechanism, clientKeyOf(mechanism, salted))))?.hasKey === true;
}

/** Sets a user's password for one mechanism, which creates the user if needed. Kafka accepts one per request. */
export async function setCredential(
  cluster: Cluster,
  user: string,
  { mechanism, password, iterations }: {
    readonly mechanism: (typeof SCRAM_MECHANISMS)[number];
    readonly password: string;
    readonly iterations: number;
  },
): Promise<void> {
  const salt = cluster.options.random.bytes(SALT_BYTES);
  const saltedPassword = await saltPassword(mechanism, password, { salt, iterations });
  const upsertion = { name: user, mechanism: mechanism.type, iterations, salt, saltedPassword };
  await alter(cluster, "set the password of", { deletions: [], upsertions: [upsertion] });
}

/** Deletes a user's password for the mechanism with this name. The user is gone with the last one. */
export async function deleteCredential(cluster: Cluster, user: string, name: string): Promise<void> {
  const mechanism = SCRAM_MECHANISMS.find((one) => one.name === name)?.type ?? Number(name);
  await alter(cluster, "delete", { deletions: [{ name: user, mechanism }], upsertions: [] });
}

async function alter(
  cluster: Cluster,
  action: string,
  request: AlterUserScramCredentialsRequest,
): Promise<void> {
  const { results } = await callController(cluster, alterUserScramCredentials, request);
  for (const result of results) mustSucceed(`cannot ${action} user "${result.user}"`, result);
}
