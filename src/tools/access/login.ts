/**
 * Builds the SASL authentication of a command: Amazon MSK IAM, an OAuth token from a shell command, or the credentials
 * in `sasl.jaas.config`. A missing password comes from a file, a program, SLUICE_PASSWORD or a prompt.
 */

import type { ClientConfig } from "../../common/config/client_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { CredentialFiles } from "../../common/security/credential_files.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { type JaasEntry } from "../../common/security/sasl/jaas.ts";
import { bearerLogin, extensionsOf } from "../../common/security/sasl/oauth/oauth_login.ts";
import type { Caller } from "./caller.ts";
import { stderrLogger } from "./loggers.ts";
import type { AccessOptions } from "./options.ts";
import { passwordFromCommand, type PasswordPlace, readPassword } from "./password.ts";
import { credentialsLogin, guarded, jaasOf } from "../../common/security/client_security.ts";

/**
 * Builds the `sasl.jaas.config` value for a user. If `password` is omitted, {@link loginOf} reads or prompts for it
 * later.
 */
export function jaasOfUser(user: string, password?: string): string {
  const quoted = (text: string) => `"${text.replace(/["\\]/g, "\\$&")}"`;
  const secret = password === undefined ? "" : ` password=${quoted(password)}`;
  return `org.apache.kafka.common.security.scram.ScramLoginModule required username=${
    quoted(user)
  }${secret};`;
}

/** Returns the sources of a user's password. A later prompt may be for another cluster, so it names the config file. */
export function placeOfPassword(
  user: string,
  options: AccessOptions,
  { isLater = false } = {},
): PasswordPlace {
  const { passwordFile, isUnselected, clientConfig } = options;
  const namesFile = isUnselected || (isLater && clientConfig !== undefined);
  const question = `Password of ${user}${namesFile ? ` for ${clientConfig}` : ""}: `;
  if (isUnselected) return { question };
  return { file: passwordFile, flag: "--password-file", variable: "SLUICE_PASSWORD", question };
}

/** Creates the SASL login from the client config. Throws {@link UsageError} if no credentials are given. */
export async function loginOf(
  config: ClientConfig,
  options: AccessOptions,
  context: Caller,
): Promise<ClientLogin> {
  const { platform } = context;
  if (config.isMskIam) {
    const { mskLogin, settingsOfEnvironment } = await import("../../client/msk/msk_login.ts");
    return mskLogin(config, { platform, settings: settingsOfEnvironment(context.process) });
  }
  const mechanism = config.has("sasl.mechanism") ? config.get("sasl.mechanism") : null;
  const command = config.get("sasl.oauthbearer.token.command");
  if (command !== null) {
    if ((mechanism ?? "OAUTHBEARER") !== "OAUTHBEARER" || options.user !== undefined) {
      throw new UsageError(
        "sasl.oauthbearer.token.command requires the mechanism OAUTHBEARER, and cannot be used with --user",
      );
    }
    const { shellOutput } = await import("../../common/platform/adapters/command_output.ts");
    const extensions = extensionsOf(jaasOf(config));
    return guarded(bearerLogin(() => shellOutput(command), platform, { extensions }), config);
  }
  const jaas = await jaasWithPassword(config, options, context);
  const login = credentialsLogin(config, jaas, platform);
  if (login !== null) return login;
  throw new UsageError(
    "the cluster requires authentication; pass --user NAME, or set sasl.jaas.config to the credentials " +
      `for ${mechanism ?? "its mechanism"}`,
  );
}

/**
 * Caches passwords, because one CLI command may log in twice: to the brokers and to a schema registry. A user may have
 * different passwords for the two logins, so the cache key includes `sasl.password.command` as well as the user name.
 * It also includes the config file, so that the password of one context is not sent to the cluster of another.
 */
const knownPasswords = new WeakMap<Caller["process"], Map<string, CredentialFiles<string>>>();

/** Standard input, and the pipe of a process substitution. */
const READ_ONCE = /^(-$|\/dev\/(stdin|fd\/))/;

/** Parses `sasl.jaas.config`, and adds the password if it is missing. Prompts once for each user and config file. */
export async function jaasWithPassword(
  config: ClientConfig,
  options: AccessOptions,
  context: Caller,
): Promise<JaasEntry | null> {
  const jaas = jaasOf(config);
  if (jaas === null) return null;
  const user = jaas.options.get("username");
  if (user === undefined || jaas.options.has("password")) return jaas;
  const known = knownPasswords.get(context.process) ?? new Map<string, CredentialFiles<string>>();
  const command = options.passwordFile === undefined ? config.get("sasl.password.command") : null;
  const key = JSON.stringify([user, command, options.clientConfig]);
  const place = placeOfPassword(user, options, { isLater: known.size > 0 });
  const password = known.get(key) ??
    await CredentialFiles.open({
      what: "credentials",
      disk: context.platform.disk,
      logger: stderrLogger(context),
      paths: () => place.file === undefined || READ_ONCE.test(place.file) ? [] : [place.file],
      load: () => command === null ? readPassword(place, context) : passwordFromCommand(command),
    });
  knownPasswords.set(context.process, known.set(key, password));
  return {
    ...jaas,
    options: new Map([...jaas.options, ["password", password.value]]),
    async currentPassword(doubted) {
      if (await password.current() === doubted && command !== null) await password.reload();
      return password.value;
    },
  };
}
