/**
 * Converts the options of `connect` to Kafka client configs, and sets up TLS and login with the same code as the CLI.
 *
 * It also validates the options, and creates the logger that delivers the client's warnings. It opens no broker
 * connection.
 */

import type { Caller } from "../../tools/access/caller.ts";
import type { RegistryOptions } from "../../tools/access/schemas/registry.ts";
import type { ConnectOptions } from "./index.d.cts";
import type { ClusterOptions } from "../../client/cluster.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { ANY, FUNCTION, oneOf, type Rule, STRING, TEXT } from "../../common/core/input/rules.ts";
import { VERSION } from "../../common/core/version.ts";
import { visible } from "../../common/core/text/visible.ts";
import { currentPlatform, currentProcess } from "../../common/platform/adapters/current.ts";
import { parseAddresses } from "../../common/platform/network/address.ts";
import type { Clock, Platform } from "../../common/platform/platform.ts";
import { within } from "../../common/platform/time/within.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { timeoutMsOf } from "./durations.ts";
import { SIGNAL } from "./calls.ts";
import { callListener, Events } from "./events.ts";
import { TELEMETRY_API } from "./tracing.ts";

const CONNECT_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 30_000;
/** The same warning is not repeated within this time. */
const REPEAT_MS = 30_000;

const OBJECT: Rule = [
  "an object",
  (value) => typeof value === "object" && value !== null && !Array.isArray(value),
];

const OPTIONS: Readonly<Record<keyof ConnectOptions, Rule>> = {
  clientId: TEXT,
  tls: ANY,
  sasl: ANY,
  configs: OBJECT,
  registry: TEXT,
  compression: oneOf("none", "gzip", "snappy", "lz4", "zstd"),
  acks: ["all, 1 or 0", (value) => value === "all" || value === 1 || value === 0],
  linger: ANY,
  partitioner: [
    "java, librdkafka or a function",
    (value) => value === "java" || value === "librdkafka" || typeof value === "function",
  ],
  sendBuffer: ANY,
  timeout: ANY,
  requestTimeout: ANY,
  deliveryTimeout: ANY,
  transactionTimeout: ANY,
  onWarning: FUNCTION,
  onEvent: FUNCTION,
  openTelemetry: TELEMETRY_API,
  signal: SIGNAL,
};

const TLS_CONFIGS = {
  ca: "ssl.truststore.certificates",
  cert: "ssl.keystore.certificate.chain",
  key: "ssl.keystore.key",
  passphrase: "ssl.key.password",
} as const;

export interface ClientAccess {
  readonly cluster: ClusterOptions;
  readonly settings: RegistryOptions;
}

/**
 * Validates the options of `connect`, and builds the connection settings from them. Throws {@link UsageError}; its
 * message never contains a secret.
 */
export async function clientAccess(
  brokers: string | readonly string[],
  options: ConnectOptions,
): Promise<ClientAccess> {
  checkOptions("connect", options, OPTIONS);
  for (const one of [brokers].flat()) checkValue("connect: the address of a broker", one, TEXT);
  const {
    clientId = "sluice-client",
    timeout = CONNECT_TIMEOUT_MS,
    requestTimeout = REQUEST_TIMEOUT_MS,
    registry,
    sasl,
  } = options;
  const settings = {
    bootstrap: parseAddresses(String(brokers)),
    timeout: timeoutMsOf(timeout, "connect: timeout"),
    set: await configsOf(options),
    registry: registry && (await import("../../tools/admin/schemas/registry_url.ts")).parseUrl(registry),
  };
  const platform = await currentPlatform();
  const logger = warningLogger(options, platform.clock);
  const { network, login, rackId } = settings.set.length === 0
    ? { network: platform.network, login: null, rackId: undefined }
    : await (await import("../../tools/access/access.ts"))
      .accessOf(settings, await currentCaller(), (text) => logger.warn(text));
  const cluster = {
    ...platform,
    network,
    rackId,
    login: hasToken(sasl) ? await tokenLogin(sasl, platform, settings.timeout) : login,
    logger,
    bootstrap: settings.bootstrap,
    clientId,
    softwareVersion: VERSION,
    requestTimeoutMs: timeoutMsOf(requestTimeout, "connect: requestTimeout"),
    connectTimeoutMs: settings.timeout,
  };
  // An empty `clientConfig` prevents the use of the file named in SLUICE_CLIENT_CONFIG.
  return { cluster, settings: { ...settings, clientConfig: "" } };
}

type TokenOptions = Extract<ConnectOptions["sasl"], { token(): unknown }>;

function hasToken(sasl: ConnectOptions["sasl"]): sasl is TokenOptions {
  return Object(sasl).token !== undefined;
}

/**
 * Creates an OAUTHBEARER login with the application's tokens. A token that takes longer than `timeoutMs` fails a login.
 */
async function tokenLogin(sasl: TokenOptions, platform: Platform, timeoutMs: number): Promise<ClientLogin> {
  const { bearerLogin } = await import("../../common/security/sasl/oauth/oauth_login.ts");
  const retrieve = async () => {
    const result = await within(
      platform.timers,
      timeoutMs,
      Promise.resolve(sasl.token()).then((token) => ({ token })),
    );
    if (result === null) throw new Error(`sasl.token has returned no token within ${timeoutMs} ms`);
    if (typeof result.token === "string") return result.token;
    throw new Error(`sasl.token has returned a value of type ${typeof result.token}; expected a string`);
  };
  return bearerLogin(retrieve, platform, { extensions: new Map(Object.entries(sasl.extensions ?? {})) });
}

/** The client starts no helper process, because a bundled application has no `sluice` command beside it. */
export async function currentCaller(): Promise<Caller> {
  const { startHelper: _, ...platform } = await currentPlatform();
  return { platform, process: await currentProcess() };
}

async function configsOf({ tls = false, sasl, configs = {} }: ConnectOptions): Promise<[string, string][]> {
  const own = new Map<string, string>();
  if (typeof tls !== "boolean") {
    checkOptions("connect: tls", tls, { ca: TEXT, cert: TEXT, key: TEXT, passphrase: TEXT });
    for (const [name, value] of Object.entries(tls)) {
      if (value !== undefined) own.set(TLS_CONFIGS[name as keyof typeof tls], value);
    }
  }
  if (hasToken(sasl)) {
    checkOptions("connect: sasl", sasl, { token: FUNCTION, extensions: OBJECT });
    const other = Object.keys(configs).find((name) =>
      name.startsWith("sasl.") || name === "security.protocol"
    );
    if (other !== undefined) {
      throw new UsageError(`connect: the config ${other} cannot be used with sasl.token`);
    }
  } else if (sasl !== undefined) {
    const mechanism = oneOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512");
    checkOptions("connect: sasl", sasl, { username: ANY, password: ANY, mechanism });
    for (const name of ["username", "password"] as const) {
      checkValue(`connect: sasl: ${name}`, sasl[name], TEXT);
    }
    const { jaasOfUser } = await import("../../tools/access/login.ts");
    own.set("sasl.jaas.config", jaasOfUser(sasl.username, sasl.password));
    if (sasl.mechanism !== undefined) own.set("sasl.mechanism", sasl.mechanism);
  }
  const all = [...Object.entries(configs), ...own];
  const has = (prefix: string) => all.some(([name]) => name.startsWith(prefix));
  if (tls !== false || (!has("security.protocol") && (has("ssl.") || has("sasl.")))) {
    const isEncrypted = tls !== false || has("ssl.");
    own.set("security.protocol", `${has("sasl.") ? "SASL_" : ""}${isEncrypted ? "SSL" : "PLAINTEXT"}`);
  }
  for (const [name, value] of Object.entries(configs)) {
    checkValue(`connect: the config ${name}`, value, STRING);
    if (own.has(name)) {
      throw new UsageError(
        `connect: ${name} is set twice, in the option "configs" and through the option "tls" or "sasl"; ` +
          "remove one of them",
      );
    }
  }
  if (all.length > 0) await checkUsed(new Map([...all, ...own]));
  return [...Object.entries(configs), ...own];
}

/** Rejects configs that would have no effect, especially security configs. */
async function checkUsed(configs: ReadonlyMap<string, string>): Promise<void> {
  const { ClientConfig } = await import("../../common/config/client_config.ts");
  const config = new ClientConfig(configs);
  const [unknown] = [...config.unused, ...config.has("bootstrap.servers") ? ["bootstrap.servers"] : []];
  if (unknown !== undefined) {
    throw new UsageError(
      `connect: unsupported config ${unknown} in the option "configs"; only security.protocol, ssl.* ` +
        "and sasl.* are supported",
    );
  }
  const protocol = config.get("security.protocol").toUpperCase();
  const unused = [...configs.keys()].find((name) =>
    (name.startsWith("ssl.") && !protocol.endsWith("SSL")) ||
    (name.startsWith("sasl.") && !protocol.startsWith("SASL_"))
  );
  if (unused !== undefined) {
    throw new UsageError(`connect: ${unused} has no effect with security.protocol=${protocol}`);
  }
}

/**
 * Creates a logger that passes warnings to `onWarning` and `onEvent`, or else prints them, and skips immediate repeats.
 * The failure of a listener is printed, because a warning of it would fail in the same way.
 */
function warningLogger({ onWarning, onEvent }: ConnectOptions, clock: Clock): Logger {
  const print = (text: string) =>
    void currentProcess().then(({ stderr }) =>
      stderr.writeNow(encodeUtf8(`sluice/client: ${visible(text)}\n`))
    );
  const events = new Events(
    onEvent,
    ({ type }, error) => print(`onEvent has failed for "${type}": ${messageOf(error)}`),
  );
  let last = { text: "", atMs: 0 };
  const warn: Logger["warn"] = (message, fields = {}) => {
    const text = [message, fields["reason"]].filter((part) => part !== undefined).join(": ");
    const atMs = clock.monotonicMs();
    if (text === last.text && atMs - last.atMs < REPEAT_MS) return;
    last = { text, atMs };
    events.emit({ type: "warning", message, reason: fields["reason"]?.toString() });
    if (onWarning !== undefined) {
      callListener(
        onWarning,
        text,
        (_, error) => print(`onWarning has failed for "${text}": ${messageOf(error)}`),
      );
    } else if (onEvent === undefined) print(text);
  };
  const logger: Logger = { debug() {}, info() {}, warn, error: warn, with: () => logger };
  return logger;
}
