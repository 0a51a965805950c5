/** The keys and certificates of a node, as its plans name them: for its ports, and for connections to other nodes. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { CertificateSample, NodeFinding } from "../../common/metrics/samples.ts";
import type { HttpTls } from "../../common/platform/http.ts";
import { isWildcard } from "../../common/platform/network/address.ts";
import type { ListenOptions, Network } from "../../common/platform/network/network.ts";
import { secureNetwork } from "../../common/platform/network/secure_network.ts";
import type { TlsMaterial } from "../../common/platform/network/tls.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { subjectOf } from "../../common/security/certificates/distinguished_name.ts";
import { NameRules } from "../../common/security/certificates/name_rules.ts";
import { derOf } from "../../common/security/certificates/pem.ts";
import { renewalProblem } from "../../common/security/certificates/renewal.ts";
import { expiryText, validityProblem } from "../../common/security/certificates/validity.ts";
import { ANONYMOUS, type Principal } from "../../common/security/principal.ts";
import { EXPIRY_WARNING_MS, ReloadingTls } from "../../common/security/reloading_tls.ts";
import { type SslConfigs, tlsMaterial } from "../../common/security/ssl_configs.ts";
import type { NameCertificate } from "../../engine/server/access/handshake.ts";
import type { CurrentPlans } from "../plans/current_plans.ts";
import { HTTP_LISTENER, planKey, type PortPlans, type TlsPlan } from "../plans/plan.ts";

interface TlsParts {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly logger: Logger;
}

/** The certificates of a listener, and the plan that they are loaded from. */
interface Loaded {
  readonly tls: ReloadingTls;
  readonly source: { plan: TlsPlan };
}

/** The TLS plans of the listeners that a node opens or connects to, by listener name. */
function tlsPlansOf({ listeners, http, peers }: PortPlans): Map<string, TlsPlan> {
  const all = [
    ...Object.values(peers),
    ...listeners,
    ...http.map(({ tls }) => ({ name: HTTP_LISTENER, tls })),
  ];
  return new Map(all.flatMap(({ name, tls }) => tls === null ? [] : [[name, tls]]));
}

export class NodeTls {
  /** Tells whether the cluster has other nodes, which verify this node's certificates. */
  hasPeers: () => boolean;
  readonly #parts: TlsParts;
  readonly #plans: CurrentPlans;
  readonly #byListener = new Map<string, Loaded>();
  /** Until this is set, the static configs are only a stand-in for the dynamic ones, and not working certificates. */
  #isSettled = false;

  private constructor(plans: CurrentPlans, parts: TlsParts) {
    this.#plans = plans;
    this.#parts = parts;
    this.hasPeers = () => !parts.config.isSingleNode;
  }

  /** Reads keys and certificates. Throws {@link UsageError} if they cannot be loaded for a TLS listener. */
  static async open(plans: CurrentPlans, parts: TlsParts): Promise<NodeTls> {
    const tls = new NodeTls(plans, parts);
    try {
      for (const name of tlsPlansOf(plans.now).keys()) await tls.secure(name);
    } catch (error) {
      tls.close();
      throw error;
    }
    plans.onChange(() => {
      if (tls.#isSettled) tls.#renew();
    });
    return tls;
  }

  /**
   * Makes a change of the plans that brings in the stored dynamic configs of a starting node, and loads the files that
   * they name. Throws {@link UsageError} if that fails, because the static files may trust a CA that was removed.
   */
  async settle(changePlans: () => void): Promise<void> {
    this.#isSettled = false;
    changePlans();
    for (let changed = this.#renew(); changed.length > 0; changed = this.#renew()) {
      for (const name of changed) {
        const { tls } = this.#byListener.get(name)!;
        await tls.current();
        if (tls.failure === null) continue;
        throw new UsageError(
          `listener ${name}: cannot use its dynamic TLS configs: ${tls.failure}. Restore the file, or list those ` +
            "configs in security.ignored.inputs to start with the static ones",
        );
      }
    }
    this.#isSettled = true;
  }

  /** The options for opening the listener `name`. Throws {@link UsageError} if it uses TLS but has no key. */
  listenOptions(name: string): ListenOptions {
    const loaded = this.#byListener.get(name);
    if (loaded === undefined) return {};
    if (loaded.tls.context.material.key === null) throw missingKeyError(name);
    return { tls: () => ({ context: loaded.tls.context, clientAuth: loaded.source.plan.clientAuth }) };
  }

  /** The certificate that expires first in the chain of each listener. */
  expiries(): CertificateSample[] {
    return [...this.#byListener].flatMap(([listener, { tls: { expiry } }]) =>
      expiry === null ? [] : { listener, ...expiry }
    );
  }

  /** The findings of `sluice doctor` about certificates. Listeners that share a certificate share a finding. */
  findings(): NodeFinding[] {
    const nowMs = this.#parts.platform.clock.wallMs();
    const expiring = this.expiries().filter(({ atMs }) => atMs - nowMs < EXPIRY_WARNING_MS);
    const refused = [...this.#byListener].filter(([, { tls }]) => tls.failure !== null);
    return [
      ...Array.from(Map.groupBy(expiring, (one) => expiryText(one, nowMs)), ([text, same]): NodeFinding => ({
        status: same[0]!.atMs < nowMs ? "wrong" : "note",
        check: "certificate",
        detail: `${text}; renew it for the listeners ${same.map(({ listener }) => listener).join(", ")}`,
      })),
      ...refused.map(([listener, { tls }]): NodeFinding => ({
        status: "wrong",
        check: "certificate",
        detail:
          `listener ${listener} keeps its previous certificates, but a restart would use the new ones: ${tls.failure}`,
      })),
    ];
  }

  /** The TLS settings for HTTP; undefined if HTTP does not use TLS. */
  get http(): HttpTls | undefined {
    const { tls: side } = this.listenOptions(HTTP_LISTENER);
    return side &&
      { side, onChange: (listener) => this.#byListener.get(HTTP_LISTENER)!.tls.onChange(listener) };
  }

  /**
   * Returns the function that maps a client certificate to a principal, or null if this listener does not authenticate
   * by certificate.
   */
  namesOf(listener: string): NameCertificate | null {
    const plan = this.#plans.listener(listener);
    return plan?.tls && plan.sasl === null ? certificateNames(plan.tls) : null;
  }

  /** The principal that this node's certificate has on the SSL listener `name` of other nodes. */
  ownPrincipal(name: string): Principal | null {
    const { tls, source: { plan } } = this.#byListener.get(name)!;
    const { chain } = tls.context.material;
    return certificateNames(plan)(chain === null || plan.clientAuth === "none" ? null : derOf(chain));
  }

  /** Validates the TLS settings of plans that a dynamic config would give. Returns the first error message, or null. */
  async check(proposed: PortPlans): Promise<string | null> {
    const { tls, clock } = this.#parts.platform;
    for (const [name, plan] of tlsPlansOf(proposed)) {
      const loaded = this.#byListener.get(name);
      if (loaded !== undefined && planKey(plan) === planKey(loaded.source.plan)) continue;
      try {
        const material = await tlsMaterial(this.#configsOf({ plan }));
        await tls?.context(material);
        const previous = loaded?.tls.context.material;
        if (material.key === null && previous === undefined) return missingKeyError(name).message;
        const problem =
          (material.chain === previous?.chain ? null : validityProblem(material.chain, clock.wallMs())) ??
            (previous && this.#renewalProblem(material, previous, { name, plan, isByConfig: true }));
        if (problem) return `listener ${name}: ${problem}`;
      } catch (error) {
        return messageOf(error);
      }
    }
    return null;
  }

  /** Loads the keys and certificates for a listener before it is opened, if its plan has TLS. */
  async secure(name: string): Promise<void> {
    const plan = tlsPlansOf(this.#plans.now).get(name);
    if (plan === undefined) return this.release(name);
    if (this.#byListener.has(name)) return;
    const { platform: { tls, disk, clock, timers }, logger } = this.#parts;
    if (tls === undefined) throw new UsageError(`listener ${name}: TLS is not supported on this platform`);
    const source = { plan };
    try {
      const opened = await ReloadingTls.open({
        tls,
        configs: this.#configsOf(source),
        disk,
        clock,
        timers,
        logger,
        name: `listener ${name}`,
        renewalProblem: (next, previous) =>
          this.#isSettled
            ? this.#renewalProblem(next, previous, { name, plan: source.plan, isByConfig: false })
            : null,
      });
      this.#byListener.set(name, { tls: opened, source });
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`listener ${name}: ${messageOf(error)}`) : error;
    }
  }

  /** Forgets the keys and certificates of a listener that is closed. */
  release(name: string): void {
    this.#byListener.get(name)?.tls.close();
    this.#byListener.delete(name);
  }

  /**
   * Returns the network for connections to `peers`. It is `network`, wrapped in TLS if the peers' listener uses TLS.
   */
  towards(peers: "brokers" | "controllers", network: Network): Network {
    const loaded = this.#byListener.get(this.#plans.now.peers[peers].name);
    if (loaded === undefined) return network;
    return secureNetwork(network, () => ({
      context: loaded.tls.context,
      checksHost: loaded.source.plan.settings["ssl.endpoint.identification.algorithm"] !== "",
    }));
  }

  close(): void {
    for (const { tls } of this.#byListener.values()) tls.close();
  }

  /** Begins to reload the listeners whose plan has changed, and returns their names. */
  #renew(): string[] {
    return [...tlsPlansOf(this.#plans.now)].flatMap(([name, plan]) => {
      const loaded = this.#byListener.get(name);
      if (loaded === undefined || planKey(plan) === planKey(loaded.source.plan)) return [];
      loaded.source.plan = plan;
      void loaded.tls.renew();
      return [name];
    });
  }

  /**
   * As in Kafka, a dynamic config must keep the subject and the alternative names by default. A replaced file must keep
   * the subject if ACLs know the node by it, and either of them if the config for that is set to false.
   */
  #renewalProblem(
    next: TlsMaterial,
    previous: TlsMaterial,
    { name, plan, isByConfig }: {
      readonly name: string;
      readonly plan: TlsPlan;
      readonly isByConfig: boolean;
    },
  ): string | null {
    const { peers, authorizer } = this.#plans.now;
    const listener = this.#plans.listener(name);
    const peer = this.hasPeers() ? Object.values(peers).find((one) => one.name === name) : undefined;
    const isClient = peer !== undefined && plan.clientAuth !== "none";
    const isIdentity = isClient && peer.protocol === "SSL" && authorizer !== null;
    const allows = (config: "ssl.allow.dn.changes" | "ssl.allow.san.changes", isNeeded: boolean) =>
      plan.settings[config] || !(isNeeded || this.#parts.config.statics.has(config));
    const host = (listener?.advertised ?? listener?.address)?.host ?? "";
    const checksHost = peer !== undefined && plan.settings["ssl.endpoint.identification.algorithm"] !== "";
    return renewalProblem(next, previous, {
      isServer: listener !== undefined || name === HTTP_LISTENER,
      isClient,
      isForPeers: peer !== undefined,
      hosts: checksHost && !isWildcard(host) ? [host] : [],
      allowsNewSubject: allows("ssl.allow.dn.changes", isByConfig || isIdentity),
      allowsFewerNames: allows("ssl.allow.san.changes", isByConfig),
    });
  }

  #configsOf(source: Loaded["source"]): SslConfigs {
    return {
      get: (name) => source.plan.settings[name] as never,
      readFile: (path) => this.#parts.platform.disk.readFile(path),
    };
  }
}

function certificateNames({ settings }: TlsPlan): NameCertificate {
  const rules = new NameRules(settings["ssl.principal.mapping.rules"]);
  return (certificate) => {
    if (certificate === null) return ANONYMOUS;
    const name = rules.nameOf(subjectOf(certificate));
    return name === null ? null : { type: "User", name };
  };
}

function missingKeyError(listener: string): UsageError {
  return new UsageError(
    `listener ${listener}: TLS needs a key and a certificate. Set ssl.keystore.location, or set both ` +
      "ssl.keystore.key and ssl.keystore.certificate.chain. To create a key and a certificate, run " +
      '"sluice certificate"',
  );
}
