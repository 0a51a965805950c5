/**
 * Creates the client side of SASL authentication (`ClientLogin`) for a given mechanism, with the credentials from a
 * JAAS entry or the OAuth configs.
 */

import type { Platform } from "../../platform/platform.ts";
import { type ClientLogin, type PasswordLogin, plainLogin, scramLogin } from "./client_login.ts";
import type { JaasEntry } from "./jaas.ts";
import { isOauthOption, oauthLogin, type TokenSettings } from "./oauth/oauth_login.ts";
import { scramMechanism } from "./scram/scram_keys.ts";

/** Creates a PLAIN or SCRAM login from a user name and password. Returns null for any other `mechanism`. */
export function passwordLogin(
  mechanism: string,
  login: PasswordLogin,
  { random }: Pick<Platform, "random">,
): ClientLogin | null {
  if (mechanism === "PLAIN") return plainLogin(login);
  const scram = scramMechanism(mechanism);
  return scram === undefined ? null : scramLogin(scram.name, login, (length) => random.bytes(length));
}

/**
 * Builds a login from a JAAS entry and the related configs. Returns null if a required setting is missing or the
 * mechanism is unsupported.
 */
export function configuredLogin(
  mechanism: string,
  jaas: JaasEntry | null,
  { tokens, platform }: { readonly tokens: TokenSettings; readonly platform: Platform },
): ClientLogin | null {
  if (mechanism === "OAUTHBEARER") return oauthLogin(tokens, jaas, platform);
  const who = passwordOf(jaas);
  return who === null ? null : passwordLogin(mechanism, who, platform);
}

/** Returns the names of the options of a JAAS entry that a login with `mechanism` does not use. */
export function unusedOptions(jaas: JaasEntry, mechanism: string): string[] {
  const isUsed = (name: string) =>
    mechanism === "OAUTHBEARER" ? isOauthOption(name) : ["username", "password", "tokenauth"].includes(name);
  return [...jaas.options.keys()].filter((name) => !isUsed(name));
}

/** Returns the user name and password of a JAAS entry, or null if either is missing. */
export function passwordOf(jaas: JaasEntry | null): PasswordLogin | null {
  const user = jaas?.options.get("username");
  const password = jaas?.options.get("password");
  if (user === undefined || password === undefined) return null;
  const { options, currentPassword } = jaas!;
  const isToken = options.get("tokenauth")?.toLowerCase() === "true";
  return { user, password, isToken, ...currentPassword && { currentPassword } };
}
