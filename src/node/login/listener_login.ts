/** The SASL authentication of a listener, as its plan says. A new plan applies to the next authentication (KIP-226). */

import type { Platform } from "../../common/platform/platform.ts";
import type { PasswordLogin } from "../../common/security/sasl/client_login.ts";
import type { SaslExchange } from "../../common/security/sasl/exchange.ts";
import { oauthBearerExchange } from "../../common/security/sasl/oauth/oauth_bearer.ts";
import { isPlainUser, isSamePassword, plainExchange } from "../../common/security/sasl/plain.ts";
import { scramMechanism } from "../../common/security/sasl/scram/scram_keys.ts";
import { type FindAccount, scramExchange } from "../../common/security/sasl/scram/scram_server.ts";
import type { ListenerLogin } from "../../engine/server/access/login_gate.ts";
import type { CurrentPlans } from "../plans/current_plans.ts";
import type { SaslPlan } from "../plans/plan.ts";
import type { Accounts } from "./accounts.ts";
import type { TokenChecks } from "./token_checks.ts";

/** The services that verify credentials. */
export interface LoginTools {
  readonly plans: Pick<CurrentPlans, "listener">;
  readonly accounts: Accounts;
  readonly tokens: Pick<TokenChecks, "checkOf">;
  /**
   * The credentials with which other nodes log in. Null or omitted if those nodes have no credentials, or if they use
   * certificates.
   */
  readonly peer?: PasswordLogin | null;
  readonly platform: Pick<Platform, "random" | "clock">;
}

/** Returns the SASL authentication of `listener`, or null if its protocol does not use SASL. */
export function listenerLogin(listener: string, tools: LoginTools): ListenerLogin | null {
  let last = tools.plans.listener(listener)?.sasl ?? null;
  if (last === null) return null;
  // A listener that is about to close has no plan any more.
  const plan = () => last = tools.plans.listener(listener)?.sasl ?? last!;
  return {
    get mechanisms() {
      return plan().mechanisms;
    },
    get maxTokenBytes() {
      return plan().maxTokenBytes;
    },
    get refusalDelayMs() {
      return plan().refusalDelayMs;
    },
    maxSessionMs: (mechanism) => plan().maxSessionMs[mechanism] ?? 0,
    begin: (mechanism) => exchangeOf(mechanism, plan(), tools),
  };
}

function exchangeOf(mechanism: string, { plainUsers, tokens }: SaslPlan, tools: LoginTools): SaslExchange {
  const { accounts, peer = null, platform: { random, clock } } = tools;
  if (mechanism === "OAUTHBEARER") return oauthBearerExchange(tools.tokens.checkOf(tokens!));
  const scram = scramMechanism(mechanism);
  if (scram !== undefined) {
    const find: FindAccount = (name, { isToken }) =>
      isToken
        ? accounts.findToken(scram, name, clock.wallMs())
        : peer?.user === name
        ? accounts.findPeer(scram, peer)
        : accounts.find(scram, name);
    return scramExchange(scram, find, (length) => random.bytes(length));
  }
  return plainExchange((user, password) => {
    if (plainUsers !== null) return isPlainUser(plainUsers, user, password);
    return (peer?.user === user && isSamePassword(peer.password, password)) || accounts.check(user, password);
  });
}
