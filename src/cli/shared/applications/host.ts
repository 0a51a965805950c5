/**
 * Runs the stream applications that are deployed to the cluster. The broker starts each one as a child process of the
 * Sluice executable.
 */

import { join } from "node:path";
import { createDelegationToken } from "../../../tools/admin/access/tokens.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { Application } from "../../../client/stream_applications.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { listenerSetting } from "../../../common/config/listeners/listener_settings.ts";
import { formatProperties } from "../../../common/config/sources/properties_file.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { hasScramCredential } from "../../../common/metadata/users.ts";
import { endpointOf } from "../../../node/listeners/advertised.ts";
import { type ConfiguredListener, configuredListeners } from "../../../node/listeners/listeners.ts";
import { interBrokerListener } from "../../../node/login/peer_login.ts";
import type { Node } from "../../../node/node.ts";
import type { WatchLimits } from "../../../common/platform/adapters/process/watchdog.ts";
import { followLines } from "../../../common/platform/lines.ts";
import { formatAddress } from "../../../common/platform/network/address.ts";
import type { LocalRoute } from "../../../common/platform/network/local_routes.ts";
import type { ChildProcess, Process } from "../../../common/platform/process.ts";
import type { SupervisedChild } from "../../../common/platform/supervisor.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { parsePrincipal } from "../../../common/security/delegation_tokens.ts";
import { ApplicationHost } from "../../../stream/deploy/host.ts";
import type { CliContext } from "../../context.ts";
import { LIMITS_VARIABLE } from "./supervised_application.ts";

/**
 * How long the output pipe may stay open after a process has exited, in milliseconds. The pipe can stay open because a
 * child of that process may still hold it.
 */
const OUTPUT_GRACE_MS = 1_000;
/** The longest delay of a timer, in milliseconds. */
const MAX_DELAY_MS = 2_147_483_647;

/**
 * Starts the deployed applications, and keeps them running until the returned host is stopped. `routes` tells them how
 * to reach the brokers of this machine.
 */
export function startApplications(
  node: Node,
  { config, routes, check }: {
    readonly config: BrokerConfig;
    routes(): readonly LocalRoute[];
    /** Throws for an application that must not start. */
    readonly check: ((application: Application) => void) | undefined;
  },
  context: CliContext,
): ApplicationHost {
  const access = new ApplicationAccess(node, config, context);
  const limits: WatchLimits = {
    maxMemoryBytes: config.get("stream.deploy.max.memory.bytes"),
    maxBusyMs: config.get("stream.deploy.max.busy.ms"),
  };
  return new ApplicationHost({
    brokerId: node.id,
    replicationFactor: config.get("offsets.topic.replication.factor"),
    openClient: () => node.openClient("sluice-stream-programs"),
    onFailing: (name, isFailing) => node.noteApplication(name, isFailing),
    isOrphaned: ({ deployedBy, needsUser }) =>
      needsUser === true && !hasScramCredential(node.image, parsePrincipal(deployedBy ?? "").name),
    start: async (application, onLine) => {
      check?.(application);
      const given = await access.of(application.deployedBy);
      return startApplication(application, given, {
        limits,
        routes: routes(),
        variables: config.get("stream.deploy.environment"),
        onLine,
      }, context);
    },
  });
}

/**
 * Starts the process of an application. Its code and credentials are written to a temporary directory, which is removed
 * when the process exits or fails to start. Before its delegation token expires, the process gets SIGTERM, so that
 * `ApplicationHost` restarts it with a new token.
 */
export function startApplication(
  application: Application,
  access: Access,
  { limits, routes = [], variables = [], onLine }: {
    readonly limits: WatchLimits;
    readonly routes?: readonly LocalRoute[];
    /** The names of the node's variables that the application gets besides the usual ones. */
    readonly variables?: readonly string[];
    onLine(line: string): void;
  },
  { process, platform: { clock, disk, timers } }: CliContext,
): SupervisedChild {
  const folder = process.makeTemporaryDirectory("sluice-stream-");
  let child: ChildProcess;
  try {
    const words = writeFiles(folder, application, access, process);
    const deployment = `${application.version}-${application.deployedMs}`;
    child = process.startAgain(words, {
      ...applicationEnvironment(process.environment(), variables),
      [LIMITS_VARIABLE]: JSON.stringify({ ...limits, routes, deployment }),
    }, {
      isGroup: true,
      clearsEnvironment: true,
    });
  } catch (error) {
    disk.remove(folder);
    throw error;
  }
  const renewal = access.renewMs === null
    ? null
    : timers.after(Math.min(access.renewMs - clock.wallMs(), MAX_DELAY_MS), () => child.signal("SIGTERM"));
  const outputs = Promise.all([followLines(child.stdout, onLine), followLines(child.stderr, onLine)]);
  const ended = async () => {
    const code = await child.ended;
    renewal?.cancel();
    disk.remove(folder);
    await Promise.race([outputs, timers.sleep(OUTPUT_GRACE_MS)]);
    return code;
  };
  return { ended: ended(), signal: (signal) => child.signal(signal) };
}

/** Writes the files that the process reads, and returns the command line that starts it. */
function writeFiles(
  folder: string,
  { name, text, flags }: Application,
  { bootstrap, settings }: Access,
  process: Process,
): readonly string[] {
  const application = join(folder, `${name}.mjs`);
  const config = join(folder, "client.properties");
  process.writeOwnFile(application, text);
  process.writeOwnFile(config, formatProperties(settings));
  return [
    ...["stream", "run", application, `--application-id=${name}`, "--config", config, "-b", bootstrap],
    ...Object.entries(flags).map(([flag, value]) =>
      value === "" && !flag.includes("=") ? `--${flag}` : `--${flag}=${value}`
    ),
  ];
}

// Deployed applications connect to the cluster with the permissions of the user who deployed them. If clients must log
// in, the broker obtains a delegation token on behalf of that user, and the applications log in with it (KIP-48,
// KIP-373).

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

class ApplicationAccess {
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

// The environment of a deployed application. That of its node may hold any secret, under any name.

/** The variables that the system, the runtimes and outgoing requests need. Windows ignores the case of their names. */
const NEEDED = new RegExp(
  `^(${
    [
      "PATH|HOME|USER|LOGNAME|TZ|LANG|LANGUAGE|LC_\\w+|TMPDIR|TE?MP|XDG_\\w+_(HOME|DIR)|(DY)?LD_LIBRARY_PATH|NO_COLOR",
      "SYSTEMROOT|SYSTEMDRIVE|WINDIR|COMSPEC|PATHEXT|USERPROFILE|(LOCAL)?APPDATA|WINE\\w*",
      "NODE_(ENV|OPTIONS|PATH|EXTRA_CA_CERTS)|DENO_(DIR|CERT|TLS_CA_STORE|NO_\\w+)|SSL_CERT_(FILE|DIR)",
      "(HTTPS?|ALL|NO)_PROXY|SLUICE_(STATE_DIR|REGISTRY|DEBUG)",
    ].join("|")
  })$`,
  "i",
);

/** `named` are the further variables that the operator passes on. */
export function applicationEnvironment(
  ofNode: Readonly<Record<string, string>>,
  named: readonly string[],
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(ofNode).filter(([name]) => NEEDED.test(name) || named.includes(name)),
  );
}
