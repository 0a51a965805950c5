/** Verifies OAuth tokens as the plans of the ports say, and keeps the keys of their identity providers at hand. */

import type { Logger } from "../../common/core/logger.ts";
import { pathOfFileUrl } from "../../common/core/text/file_url.ts";
import { savedText } from "../../common/core/text/text_file.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { within } from "../../common/platform/time/within.ts";
import { askProvider } from "../../common/security/sasl/oauth/identity_provider.ts";
import { signedTokens, unsecuredTokens } from "../../common/security/sasl/oauth/jwt.ts";
import type { CheckToken } from "../../common/security/sasl/oauth/oauth_bearer.ts";
import { ProviderKeys } from "../../common/security/sasl/oauth/provider_keys.ts";
import { type KeysPlan, planKey, type PortPlans, type TokenPlan } from "../plans/plan.ts";

/** The size limit for the key set of an identity provider. */
const MAX_KEYS_BYTES = 1024 * 1024;
/** How long a starting node waits for the keys. Its other clients must not wait for a provider that is down. */
const START_WAIT_MS = 2_000;

export class TokenChecks {
  readonly #platform: Platform;
  readonly #logger: Logger;
  /** Ports with the same provider share its keys. */
  readonly #keys = new Map<string, ProviderKeys>();

  constructor({ platform, logger }: { readonly platform: Platform; readonly logger: Logger }) {
    this.#platform = platform;
    this.#logger = logger;
  }

  /** Begins to fetch the keys that `plans` need, and stops refreshing all others. */
  use({ listeners, http }: Pick<PortPlans, "listeners" | "http">): void {
    const tokens = [...listeners.map(({ sasl }) => sasl?.tokens), ...http.map(({ login }) => login?.tokens)];
    const needed = tokens.flatMap((one) => one?.isSigned ? [this.#keysOf(one.keys)] : []);
    for (const [key, keys] of this.#keys) {
      if (needed.includes(keys)) continue;
      keys.close();
      this.#keys.delete(key);
    }
  }

  checkOf(plan: TokenPlan): CheckToken {
    const { clock } = this.#platform;
    return plan.isSigned
      ? signedTokens(plan.rules, { keys: this.#keysOf(plan.keys), clock })
      : unsecuredTokens(plan.rules, clock);
  }

  /** Resolves when the first fetch from each provider has ended, or after a short time. */
  async whenFetched(): Promise<void> {
    if (this.#keys.size === 0) return;
    const fetches = [...this.#keys.values()].map((keys) => keys.current());
    await within(this.#platform.timers, START_WAIT_MS, Promise.allSettled(fetches));
  }

  /** For each provider, null if the node has its keys, and otherwise the reason. */
  problems(): (string | null)[] {
    return [...this.#keys.values()].map(({ problem }) => problem);
  }

  close(): void {
    this.use({ listeners: [], http: [] });
  }

  #keysOf(plan: KeysPlan): ProviderKeys {
    const key = planKey(plan);
    const { clock, timers, random } = this.#platform;
    const keys = this.#keys.get(key) ??
      new ProviderKeys({
        ...plan,
        fetch: () => this.#fetch(plan),
        clock,
        timers,
        random,
        logger: this.#logger,
      });
    this.#keys.set(key, keys);
    return keys;
  }

  async #fetch({ url, jaas }: KeysPlan): Promise<string> {
    if (url.startsWith("file:")) {
      const file = pathOfFileUrl(url);
      return savedText(file, this.#platform.disk.readFile(file));
    }
    const question = { url, wanted: "the keys of tokens", maxBytes: MAX_KEYS_BYTES, jaas };
    return await askProvider(question, this.#platform);
  }
}
