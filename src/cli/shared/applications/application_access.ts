/**
 * Deployed applications connect to the cluster with the permissions of the user who deployed them. If clients must log
 * in, the broker obtains a delegation token on behalf of that user, and the applications log in with it (KIP-48,
 * KIP-373).
 */

import { BrokerError } from "../../../client/errors.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { listenerSetting } from "../../../common/config/listeners/listener_settings.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { type ConfiguredListener, configuredListeners } from "../../../node/listeners/listeners.ts";
import { endpointOf } from "../../../node/listeners/advertised.ts";
import type { Node } from "../../../node/node.ts";
import { interBrokerListener } from "../../../node/login/peer_login.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { createDelegationToken } from "../../../tools/admin/access/tokens.ts";
import type { CliContext } from "../../context.ts";

/** The settings with which a deployed application connects to the cluster. */
export interface Access {
  readonly bootstrap: string;
  /** Kafka's client configs. */
  readonly settings: ReadonlyMap<string, string>;
  /** The time at which the application must restart with new settings, in Unix milliseconds; null for never. */
  readonly renewMs: number | null;
}

interface Token {
  readonly id: string;
  readonly jaas: string;
  readonly renewMs: number;
}

const TRUST = [
  "ssl.truststore.location",
  "ssl.truststore.password",
  "ssl.truststore.type",
  "ssl.truststore.certificates",
  "ssl.endpoint.identification.algorithm",
] as const;

/** An application gets a new delegation token after this fraction of the current token's lifetime. */
const RENEWED_AFTER = 0.8;

export class ApplicationAccess {
  readonly #node: Node;
  readonly #config: BrokerConfig;
  readonly #context: CliContext;
  /** The cached delegation tokens, by principal. */
  readonly #tokens = new Map<string, Token>();

  constructor(node: Node, config: BrokerConfig, context: CliContext) {
    this.#node = node;
    this.#config = config;
    this.#context = context;
  }

  /**
   * Returns the connection settings for an application that runs as the user `deployedBy`. Throws {@link UsageError} if
   * it cannot connect as that user.
   */
  async of(deployedBy: string | null): Promise<Access> {
    const listener = this.#listener();
    const { name, protocol } = listener;
    const settings = new Map<string, string>([["security.protocol", protocol]]);
    if (protocol.endsWith("SSL")) {
      for (const config of TRUST) {
        const value = listenerSetting(this.#config, config, { listener: name });
        if (value !== null) settings.set(config, value);
      }
    }
    let renewMs: number | null = null;
    if (protocol.startsWith("SASL_")) {
      if (deployedBy === null) {
        throw new UsageError("the user who deployed the application is unknown; deploy it again");
      }
      const token = await this.#tokenOf(deployedBy);
      settings.set("sasl.mechanism", "SCRAM-SHA-256").set("sasl.jaas.config", token.jaas);
      renewMs = token.renewMs;
    }
    const endpoint = endpointOf(listener, this.#node.addresses.get(name)!, {
      machine: this.#context.process.hostName(),
    });
    return { bootstrap: formatAddress(endpoint), settings, renewMs };
  }

  /**
   * Chooses the listener for applications: normally the inter-broker listener. With an authorizer, applications must
   * log in, so a SASL listener is chosen.
   */
  #listener(): ConfiguredListener {
    const listeners = configuredListeners(this.#config, "broker");
    const usual = listeners.find(({ name }) => name === interBrokerListener(this.#config))!;
    if (this.#config.get("authorizer.class.name") === "") return usual;
    const found = [usual, ...listeners].find(({ protocol }) => protocol.startsWith("SASL_"));
    if (found !== undefined) return found;
    throw new UsageError(
      "cannot run the stream application: this node has no SASL listener. When authorizer.class.name is " +
        "set, each application must authenticate as the user who deployed it. Add a SASL listener",
    );
  }

  async #tokenOf(principal: string): Promise<Token> {
    const nowMs = this.#context.platform.clock.wallMs();
    const known = this.#tokens.get(principal);
    if (known !== undefined && nowMs < known.renewMs && this.#node.image.delegationTokens.has(known.id)) {
      return known;
    }
    const cluster = this.#node.openClient("sluice-stream-programs");
    try {
      const { tokenId, password, lifetimeMs } = await createDelegationToken.run(cluster, {
        owner: principal,
      });
      const token = {
        id: tokenId,
        jaas: "org.apache.kafka.common.security.scram.ScramLoginModule required " +
          `username="${tokenId}" password="${password}" tokenauth="true";`,
        renewMs: nowMs + lifetimeMs * RENEWED_AFTER,
      };
      this.#tokens.set(principal, token);
      return token;
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED) {
        throw error;
      }
      throw new UsageError(
        "cannot get a delegation token for the stream application, because delegation tokens are " +
          "disabled; set the same delegation.token.secret.key on all nodes",
      );
    } finally {
      cluster.close();
    }
  }
}
