/**
 * The section `users` of a cluster file: users who authenticate with a password (SCRAM). With `--prune`, users that the
 * file omits are deleted; planning fails if one of them is the current user or a known super user.
 */

import { hasCredential, listUsers, type UserSummary } from "../../../client/admin/access/users.ts";
import { describeConfigs } from "../../../client/admin/configs.ts";
import { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { passwordLogin } from "../../../common/security/sasl/login_choice.ts";
import { DEFAULT_ITERATIONS, SCRAM_MECHANISMS } from "../../../common/security/sasl/scram/scram_keys.ts";
import { createUser, passwordStep, userDeletionSteps } from "../access/users.ts";
import type { Field } from "./field.ts";
import { readSecret, type Sources } from "./secrets.ts";
import { isPruned, type PlanOptions, type Section, tellBeyond } from "./section.ts";
import { concurrent, concurrentIfSingle, type Step } from "../plan.ts";
import { mustNotBeNodeUser, queryNodeUsers } from "../access/lockout.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";

/**
 * Creates a function that checks a user's password. Sluice's brokers compare it. With other brokers it logs in with the
 * password, which requires a listener that supports SCRAM.
 */
export function passwordCheckOf(cluster: Cluster): PlanOptions["hasPassword"] {
  const { options } = cluster;
  return async (user, password, mechanism) => {
    const isSame = await hasCredential(cluster, user, { mechanism, password });
    if (isSame !== null) return isSame;
    const login = options.login ? passwordLogin(mechanism, { user, password }, options) : null;
    if (login === null) return null;
    const trial = new Cluster({ ...options, login });
    try {
      await trial.refresh([]);
      return true;
    } catch (error) {
      const code = error instanceof BrokerError ? error.code : null;
      if (code === ErrorCode.SASL_AUTHENTICATION_FAILED) return false;
      if (code === ErrorCode.UNSUPPORTED_SASL_MECHANISM) return null;
      throw error;
    } finally {
      trial.close();
    }
  };
}

type WantedUser = ReturnType<typeof readUser>;

function readUser(name: string, field: Field, sources: Sources) {
  const { password, iterations } = field.fields(["password", "iterations"]);
  const secret = password && readSecret(password, sources);
  if (secret?.includes("\n")) throw password!.invalid("the password has several lines; expected one");
  return {
    name: field.parsed(() => createUser.input.user.read(name)),
    field,
    password: secret,
    iterations: iterations?.read(createUser.input.iterations),
  };
}

const iterationsOf = ({ mechanisms }: UserSummary) => Math.max(...mechanisms.map((one) => one.iterations));

/**
 * Whether to set an existing user's password again: it differs for some mechanism, a mechanism is missing, or their
 * iterations differ. A password that cannot be compared is set too, because it may have changed.
 */
async function needsPassword(
  password: string,
  now: UserSummary,
  options: PlanOptions,
): Promise<boolean> {
  const isMixed = now.mechanisms.some(({ iterations }) => iterations !== iterationsOf(now));
  if (isMixed || now.mechanisms.length < SCRAM_MECHANISMS.length) return true;
  const results: (boolean | null)[] = [];
  for (const { name } of now.mechanisms) {
    results.push(await options.hasPassword(now.name, password, name));
  }
  return results.includes(false) || !results.includes(true);
}

/** Whether only the iterations or the mechanisms of a user change. */
async function isUnchanged(
  { name, mechanisms }: UserSummary,
  password: string,
  options: PlanOptions,
): Promise<boolean> {
  return await options.hasPassword(name, password, mechanisms[0]!.name) === true;
}

async function planUser(
  wanted: WantedUser,
  now: UserSummary | undefined,
  options: PlanOptions,
): Promise<Step[]> {
  const before = now === undefined ? DEFAULT_ITERATIONS : iterationsOf(now);
  const { name: user, iterations = before } = wanted;
  const details = iterations === before ? [] : [`iterations: ${before} -> ${iterations}`];
  if (now !== undefined && details.length === 0) {
    if (!wanted.password || !await needsPassword(wanted.password, now, options)) {
      return [];
    }
  }
  const password = wanted.password ?? wanted.field.missing("password");
  if (now !== undefined && !options.force && !await isUnchanged(now, password, options)) {
    mustNotBeNodeUser(user, "change the password of", await queryNodeUsers(options.cluster));
  }
  return [passwordStep(options.cluster, { user, password, iterations }, now && [...details, "new password"])];
}

/**
 * Returns the principals in the brokers' `super.users` config. The list is empty if this user may not read that config.
 */
async function superUsersOf(cluster: Cluster): Promise<string[]> {
  await cluster.refresh([]);
  try {
    const configs = await mapConcurrently(
      cluster.brokers.keys(),
      (id) => describeConfigs(cluster, { type: ConfigResourceType.BROKER, name: String(id) }),
    );
    return configs.flat().flatMap(({ name, value }) =>
      name === "super.users" && value ? value.split(";") : []
    )
      .map((one) => one.trim());
  } catch (error) {
    if (error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return [];
    throw error;
  }
}

export const usersSection: Section = {
  read(section, sources) {
    const entries = section.entries();
    const users = [...entries].map(([name, field]) => readUser(name, field, sources));
    return async (options) => {
      const { cluster } = options;
      const existing = new Map((await section.requested(listUsers(cluster))).map((one) => [one.name, one]));
      const steps = await mapConcurrently(
        users,
        (wanted) => planUser(wanted, existing.get(wanted.name), options),
        OWN_CONNECTIONS,
      );
      const unnamed = [...existing.keys()].filter((user) => !entries.has(user));
      tellBeyond(options, "user", unnamed);
      const others = unnamed.filter((user) => isPruned(options, user));
      const superUsers = others.length === 0 ? [] : await section.requested(superUsersOf(cluster));
      const details = superUsers.length > 0
        ? []
        : ["warning: this user may be a super user, or the user that the brokers authenticate as"];
      for (const user of others) {
        if (user === cluster.options.login?.who?.user) {
          throw section.impossible(
            `cannot delete user "${user}", who is logged in; add the user to the file`,
          );
        }
        if (superUsers.includes(`User:${user}`)) {
          throw section.impossible(
            `cannot delete user "${user}", a super user that the brokers may authenticate as; add the user to the file, ` +
              'or use "sluice user delete"',
          );
        }
      }
      const deletions = await mapConcurrently(
        others,
        (user) => userDeletionSteps(cluster, existing.get(user)!, { details }),
      );
      return [...concurrent(steps.flat()), ...concurrentIfSingle(deletions)];
    };
  },
  async export({ cluster }, variables) {
    return new Map((await listUsers(cluster)).map((user) => {
      const iterations = iterationsOf(user);
      const password = variables.for(`PASSWORD_${user.name}`);
      return [user.name, { password, ...iterations !== DEFAULT_ITERATIONS && { iterations } }];
    }));
  },
};
