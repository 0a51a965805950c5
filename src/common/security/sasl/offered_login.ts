/**
 * Authenticates a client that has a name and password, but no `sasl.mechanism`. It starts with SCRAM-SHA-256. After a
 * rejection the connection calls `choose`, which switches the mechanism for all connections and returns whether to try
 * again. `isOffered` means that the server supports the mechanism but has rejected the credentials.
 */

import { isLoopback } from "../../platform/network/address.ts";
import type { Address } from "../../platform/network/network.ts";
import type { Platform } from "../../platform/platform.ts";
import type { ClientExchange, ClientLogin, PasswordLogin, RefusedMechanism } from "./client_login.ts";
import { passwordLogin } from "./login_choice.ts";

/** The password-based SASL mechanisms, in order of preference. */
const MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"] as const;

export class OfferedLogin implements ClientLogin {
  readonly who: PasswordLogin;
  readonly #platform: Pick<Platform, "random">;
  readonly #isEncrypted: boolean;
  readonly #allowsClearText: boolean;
  #login: ClientLogin;

  /** `isEncrypted` says whether connections use TLS, which makes it safe to send the password with PLAIN. */
  constructor(
    who: PasswordLogin,
    { platform, isEncrypted, allowsClearText = false }: {
      readonly platform: Pick<Platform, "random">;
      readonly isEncrypted: boolean;
      readonly allowsClearText?: boolean;
    },
  ) {
    this.who = who;
    this.#platform = platform;
    this.#isEncrypted = isEncrypted;
    this.#allowsClearText = allowsClearText;
    this.#login = passwordLogin(MECHANISMS[0], who, platform)!;
  }

  get mechanism(): string {
    return this.#login.mechanism;
  }

  begin(server?: Address): ClientExchange {
    // A broker on loopback may have chosen PLAIN, and then advertise other machines.
    if (this.mechanism === "PLAIN" && server !== undefined && !this.#allowsClearText) {
      this.#mustBeHidden(server);
    }
    return this.#login.begin();
  }

  choose({ mechanism, offered, isOffered }: RefusedMechanism, address: Address): boolean {
    if (isOffered) return this.#tryOtherScram(mechanism, offered);
    // Another connection that shares this login may already have switched to a different mechanism.
    if (mechanism !== this.mechanism) return offered.includes(this.mechanism);
    const next = MECHANISMS.slice(MECHANISMS.findIndex((one) => one === mechanism) + 1)
      .find((one) => offered.includes(one));
    if (next === undefined || (next === "PLAIN" && this.who.isToken === true)) return false;
    if (next === "PLAIN") this.#mustBeHidden(address);
    this.#login = passwordLogin(next, this.who, this.#platform)!;
    return true;
  }

  /** Throws if a password on its way to `server` could be read on the network. */
  #mustBeHidden(server: Address): void {
    if (this.#isEncrypted || isLoopback(server.host)) return;
    throw new Error(
      "the server supports only PLAIN, which sends the password unencrypted; use TLS, " +
        "or pass --set sasl.mechanism=PLAIN to allow this",
    );
  }

  /**
   * A user may have a password for only one of the two SCRAM mechanisms, and the server does not tell which. If both
   * fail, the next login begins with the first again. A rejected password is never sent with PLAIN.
   */
  #tryOtherScram(rejected: string, offered: readonly string[]): boolean {
    const [first, second] = MECHANISMS;
    const next = rejected === first ? second : first;
    if (rejected === "PLAIN" || !offered.includes(next)) return false;
    if (next !== this.mechanism) this.#login = passwordLogin(next, this.who, this.#platform)!;
    return next === second;
  }
}
