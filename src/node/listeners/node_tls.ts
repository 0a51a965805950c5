/** The TLS settings of a node: on its listeners, and for connections to other nodes. */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { listenerSetting, ownListenerSetting } from "../../config/listeners/listener_settings.ts";
import { securityProtocolOf } from "../../config/listeners/security_protocol.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import type { CertificateSample, NodeFinding } from "../../metrics/samples.ts";
import type { HttpTls } from "../../platform/http.ts";
import type { ListenOptions, Network } from "../../platform/network/network.ts";
import { secureNetwork } from "../../platform/network/secure_network.ts";
import { subjectOf } from "../../security/certificates/distinguished_name.ts";
import { NameRules } from "../../security/certificates/name_rules.ts";
import type { ClientAuth } from "../../platform/network/tls.ts";
import { expiryText, validityProblem } from "../../security/certificates/validity.ts";
import { EXPIRY_WARNING_MS, ReloadingTls } from "../../security/reloading_tls.ts";
import { ANONYMOUS } from "../../security/principal.ts";
import { type SslConfigs, tlsMaterial } from "../../security/ssl_configs.ts";
import type { NameCertificate } from "../../server/access/handshake.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import type { NodeOptions } from "../node_context.ts";

/**
 * A pseudo listener name for the HTTP server. With it, the HTTP server can have its own `ssl.*` configs, like a Kafka
 * listener.
 */
const HTTP = "HTTP";

/**
 * Returns the listener's `ssl.client.auth` setting. A SASL_SSL listener uses only the listener-prefixed config, and
 * ignores the broker-wide one (KIP-684).
 */
export function clientAuthOf(config: BrokerConfig, listener: string): ClientAuth {
  return securityProtocolOf(config, listener) === "SASL_SSL"
    ? ownListenerSetting(config, "ssl.client.auth", { listener }) ?? "none"
    : listenerSetting(config, "ssl.client.auth", { listener });
}

export class NodeTls {
  readonly #options: NodeOptions;
  /**
   * The node's config. At first it has only the static settings. When the node has learned its id, this field is
   * replaced by a config that also has the dynamic settings.
   */
  #config: BrokerConfig;
  /** The TLS keys and certificates of each listener, keyed by its name in upper case. */
  readonly #byListener = new Map<string, ReloadingTls>();
  #unsubscribe: () => void = () => {};

  private constructor(options: NodeOptions) {
    this.#options = options;
    this.#config = options.config;
  }

  /** Reads keys and certificates. Throws {@link UsageError} if they cannot be loaded for a TLS listener. */
  static async open(options: NodeOptions): Promise<NodeTls> {
    const tls = new NodeTls(options);
    try {
      for (const name of tls.#securedNames(options.config)) tls.#byListener.set(name, await tls.#open(name));
    } catch (error) {
      tls.close();
      throw error;
    }
    return tls;
  }

  /** Applies configs that change while the node runs. */
  follow(config: BrokerConfig): void {
    this.#config = config;
    this.#unsubscribe = config.onChange((changed) => {
      if (!changed.some((name) => name.startsWith("ssl."))) return;
      for (const one of this.#byListener.values()) void one.renew();
    });
  }

  /** The options for opening the listener `name`. Throws {@link UsageError} if it uses TLS but has no key. */
  listenOptions(name: string): ListenOptions {
    const loaded = this.#byListener.get(name.toUpperCase());
    if (loaded === undefined) return {};
    if (loaded.context.material.key === null) throw missingKeyError(name);
    return { tls: () => ({ context: loaded.context, clientAuth: clientAuthOf(this.#config, name) }) };
  }

  /** The certificate that expires first in the chain of each listener. */
  expiries(): CertificateSample[] {
    return [...this.#byListener].flatMap(([listener, { expiry }]) =>
      expiry === null ? [] : { listener, ...expiry }
    );
  }

  /** The findings of `sluice doctor` about certificates. Listeners that share a certificate share a finding. */
  findings(): NodeFinding[] {
    const nowMs = this.#options.platform.clock.wallMs();
    const expiring = this.expiries().filter(({ atMs }) => atMs - nowMs < EXPIRY_WARNING_MS);
    return Array.from(Map.groupBy(expiring, (one) => expiryText(one, nowMs)), ([text, same]) => ({
      status: same[0]!.atMs < nowMs ? "wrong" : "note",
      check: "certificate",
      detail: `${text}; renew it for the listeners ${same.map(({ listener }) => listener).join(", ")}`,
    }));
  }

  /** The TLS settings for HTTP; undefined if HTTP does not use TLS. */
  get http(): HttpTls | undefined {
    const { tls: side } = this.listenOptions(HTTP);
    return side === undefined
      ? undefined
      : { side, onChange: (listener) => this.#byListener.get(HTTP)!.onChange(listener) };
  }

  /**
   * Returns the function that maps a client certificate to a principal, or null if this listener does not authenticate
   * by certificate.
   */
  namesOf(listener: string): NameCertificate | null {
    if (securityProtocolOf(this.#config, listener) !== "SSL") return null;
    const rules = new NameRules(listenerSetting(this.#config, "ssl.principal.mapping.rules", { listener }));
    return (certificate) => {
      if (certificate === null) return ANONYMOUS;
      const name = rules.nameOf(subjectOf(certificate));
      return name === null ? null : { type: "User", name };
    };
  }

  /** Validates the TLS settings in the proposed configuration `proposed`. Returns the first error message, or null. */
  async check(proposed: BrokerConfig): Promise<string | null> {
    try {
      for (const name of this.#securedNames(proposed)) {
        const prefix = `listener.name.${name.toLowerCase()}.ssl.`;
        if (
          this.#byListener.has(name) && sslOverrides(proposed, prefix) === sslOverrides(this.#config, prefix)
        ) {
          continue;
        }
        const material = await tlsMaterial(this.#configsOf(name, () => proposed));
        await this.#options.platform.tls?.context(material);
        if (material.key === null && !this.#byListener.has(name)) throw missingKeyError(name);
        const isNew = material.chain !== this.#byListener.get(name)?.context.material.chain;
        const problem = isNew ? validityProblem(material.chain, this.#options.platform.clock.wallMs()) : null;
        if (problem !== null) return `listener ${name}: ${problem}`;
      }
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Loads the keys and certificates for a listener before it is opened, if its protocol needs them. */
  async secure(name: string): Promise<void> {
    if (this.#byListener.has(name) || !securityProtocolOf(this.#config, name).endsWith("SSL")) return;
    this.#byListener.set(name, await this.#open(name));
  }

  /** Forgets the keys and certificates of a listener that is closed. */
  release(name: string): void {
    this.#byListener.get(name)?.close();
    this.#byListener.delete(name);
  }

  /**
   * Returns the network for connections to `peers`. It is `network`, wrapped in TLS if the peers' listener uses TLS.
   */
  towards(peers: "brokers" | "controllers", network: Network): Network {
    const name = peers === "brokers" ? interBrokerListener(this.#config) : this.#controllerListener();
    const loaded = this.#byListener.get(name);
    if (loaded === undefined) return network;
    const checksHost = () => {
      const algorithm = listenerSetting(this.#config, "ssl.endpoint.identification.algorithm", {
        listener: name,
      });
      return algorithm !== "";
    };
    return secureNetwork(network, () => ({ context: loaded.context, checksHost: checksHost() }));
  }

  close(): void {
    this.#unsubscribe();
    for (const one of this.#byListener.values()) one.close();
  }

  /** Returns the names of the TLS listeners that the node opens or connects to, according to `config`. */
  #securedNames(config: BrokerConfig): Set<string> {
    const opened = config.get("listeners").map((text) => text.trim().replace(/:\/\/.*$/, "").toUpperCase());
    const all = [...opened, interBrokerListener(config), this.#controllerListener()];
    const secured = all.filter((name) => securityProtocolOf(config, name).endsWith("SSL"));
    return new Set(config.get("http.tls") ? [...secured, HTTP] : secured);
  }

  #controllerListener(): string {
    return (this.#config.get("controller.listener.names")[0] ?? "CONTROLLER").toUpperCase();
  }

  #configsOf(listener: string, config: () => BrokerConfig): SslConfigs {
    return {
      get: (name) => listenerSetting(config(), name, { listener }),
      readFile: (path) => this.#options.platform.disk.readFile(path),
    };
  }

  async #open(listener: string): Promise<ReloadingTls> {
    const { platform: { tls, disk, clock, timers }, logger } = this.#options;
    if (tls === undefined) {
      throw new UsageError(`listener ${listener}: TLS is not supported on this platform`);
    }
    const configs = this.#configsOf(listener, () => this.#config);
    try {
      return await ReloadingTls.open({
        tls,
        configs,
        disk,
        clock,
        timers,
        logger,
        name: `listener ${listener}`,
      });
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`listener ${listener}: ${messageOf(error)}`) : error;
    }
  }
}

function missingKeyError(listener: string): UsageError {
  return new UsageError(
    `listener ${listener}: TLS needs a key and a certificate. Set ssl.keystore.location, or set both ` +
      "ssl.keystore.key and ssl.keystore.certificate.chain. To create a key and a certificate, run " +
      '"sluice certificate"',
  );
}

/** This broker's dynamic configs under `prefix` as one string, for comparisons. */
function sslOverrides({ overrides }: BrokerConfig, prefix: string): string {
  const set = [...overrides].filter(([name]) => name.toLowerCase().startsWith(prefix));
  return JSON.stringify(set.toSorted());
}
