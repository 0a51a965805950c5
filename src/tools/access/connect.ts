/**
 * Builds a client from the connection flags of a command, and gives advice when no broker is reachable.
 * Bootstrap brokers come from --bootstrap, then the client configs, then SLUICE_BOOTSTRAP, then 127.0.0.1:9092. A saved
 * context is a named file of client configs (`sluice context`).
 */

import { Cluster, type ClusterOptions, TEST_CONTROL_OPTIONS } from "../../client/cluster.ts";
import { unreachableBrokerText, UnreachableError } from "../../client/errors.ts";
import { CommandError, ExitCode } from "../../common/core/command_error.ts";
import { UsageError } from "../../common/core/errors.ts";
import { VERSION } from "../../common/core/version.ts";
import { formatAddress, parseAddresses } from "../../common/platform/network/address.ts";
import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import type { Access } from "./access.ts";
import { type Caller, warn } from "./caller.ts";
import { stderrLogger } from "./loggers.ts";
import type { ConnectionOptions } from "./options.ts";

const DEFAULT_BOOTSTRAP: readonly Address[] = [{ host: "127.0.0.1", port: 9092 }];
/** How long brokers may be unreachable before a command gives up, in milliseconds. */
const CONNECT_TIMEOUT_MS = 3_000;
/**
 * If --timeout is below this many milliseconds, the user probably meant seconds. A connection error then includes a
 * hint about the unit.
 */
const SHORT_TIMEOUT_MS = 100;
const REQUEST_TIMEOUT_MS = 30_000;

function bootstrapOf(
  options: ConnectionOptions,
  configured: readonly string[] | null,
  { process }: Caller,
): readonly Address[] {
  if (options.bootstrap !== undefined) return options.bootstrap;
  if (configured !== null) return parseAddresses(configured.join());
  const variable = process.env("SLUICE_BOOTSTRAP");
  if (variable === undefined) return DEFAULT_BOOTSTRAP;
  // A failed command substitution leaves the variable empty, and the default could be another cluster.
  if (variable === "") throw new UsageError("SLUICE_BOOTSTRAP is empty; set it to HOST:PORT, or unset it");
  try {
    return parseAddresses(variable);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`SLUICE_BOOTSTRAP: ${error.message}`) : error;
  }
}

/** Returns the TLS and login settings. Loads the module that parses them only if one of their options is set. */
async function accessFor(options: ConnectionOptions, context: Caller): Promise<Access> {
  const { clientConfig, set, ca, cert, user } = options;
  if (set.length === 0 && [clientConfig, ca, cert, user].every((one) => one === undefined)) {
    return { network: context.platform.network, login: null, bootstrap: null, hasCertificate: false };
  }
  const { accessOf } = await import("./access.ts");
  return await accessOf(options, context);
}

/**
 * Adds the path of the client config file to the options: that of --context or --config, or else SLUICE_CLIENT_CONFIG.
 * The current context applies only if none of these is set, and nothing else names brokers. `inUse` is the context
 * that selects the brokers, or null. `isQuiet` leaves the warnings to a later call.
 */
export async function withClientConfig<O extends ConnectionOptions>(
  options: O,
  context: Caller,
  { isQuiet = false } = {},
) {
  const { process } = context;
  if (options.context !== undefined) {
    const inUse = (await contextInUse(context, options.context))!;
    if (options.clientConfig && options.clientConfig !== inUse.clientConfig) {
      throw new UsageError("--context and --config cannot be used together; use --set for single configs");
    }
    // With --bootstrap, the context's cached broker addresses are ignored, because --bootstrap may point to different
    // brokers.
    return {
      options: { ...options, clientConfig: inUse.clientConfig },
      inUse: options.bootstrap ? null : inUse,
    };
  }
  const clientConfig = options.clientConfig ?? (process.env("SLUICE_CLIENT_CONFIG") || undefined);
  const isNamed = (options.bootstrap ?? clientConfig ?? process.env("SLUICE_BOOTSTRAP")) !== undefined;
  if (!isQuiet && isNamed && (options.bootstrap ?? options.clientConfig) === undefined) {
    await warnOfConflictingVariables(options, context);
  }
  const inUse = isNamed || setsBrokers(options) ? null : await contextInUse(context);
  // Scripts pass an empty --config to mean no file.
  return { options: { ...options, clientConfig: (clientConfig ?? inUse?.clientConfig) || undefined }, inUse };
}

/** Whether --set names the brokers. */
export function setsBrokers({ set }: ConnectionOptions): boolean {
  return set.some(([name]) => name === "bootstrap.servers");
}

/** Warns if two environment variables name different clusters. Called only if no flag selects the cluster. */
async function warnOfConflictingVariables(options: ConnectionOptions, context: Caller): Promise<void> {
  const [file, bootstrap, name] = ["SLUICE_CLIENT_CONFIG", "SLUICE_BOOTSTRAP", "SLUICE_CONTEXT"]
    .map((one) => context.process.env(one) || undefined);
  if ([file, bootstrap, name].filter(Boolean).length < 2) return;
  if (setsBrokers(options)) return;
  const { clientSettings } = await import("./settings.ts");
  const { contextFile, contextNames } = await import("./context_files.ts");
  const brokersIn = (clientConfig: string | undefined) =>
    clientSettings({ ...options, clientConfig }, context).get("bootstrap.servers");
  const ofFile = brokersIn(file);
  const [winner, used] = ofFile
    ? ["SLUICE_CLIENT_CONFIG", ofFile]
    : bootstrap
    ? ["SLUICE_BOOTSTRAP", bootstrap]
    : ["SLUICE_CLIENT_CONFIG", ""];
  const listOf = (text: string) => text.split(",").map((one) => one.trim());
  // Two lists with a common broker name one cluster.
  const isUsed = (text = "") => listOf(text).some((one) => one !== "" && listOf(used).includes(one));
  if (bootstrap && !isUsed(bootstrap)) await warnOfOverride(winner, "SLUICE_BOOTSTRAP", context);
  if (name && !(contextNames(context).includes(name) && isUsed(brokersIn(contextFile(name, context))))) {
    await warnOfOverride(winner, `SLUICE_CONTEXT=${name}`, context);
  }
}

async function contextInUse(context: Caller, chosen?: string) {
  const { contextFile, currentContext, mustExist } = await import("./context_files.ts");
  const name = chosen ?? currentContext(context);
  if (name === null) return null;
  if (chosen !== undefined) mustExist(name, context);
  const { metBrokers, rememberBrokers } = await import("./context_files.ts");
  return {
    name,
    clientConfig: contextFile(name, context),
    met: metBrokers(name, context),
    remember: (cluster: Cluster) => rememberBrokers(name, cluster, context),
  };
}

/** Builds the client options from the flags, the environment and the current context. Does not connect. */
export async function clientOf(given: ConnectionOptions, context: Caller) {
  const { options, inUse } = await withClientConfig(given, context);
  const access = await accessFor(options, context);
  const bootstrap = bootstrapOf(options, access.bootstrap, context);
  const client: ClusterOptions = {
    ...context.platform,
    network: access.network,
    login: access.login,
    rackId: access.rackId,
    logger: stderrLogger(context),
    bootstrap,
    met: inUse?.met ?? null,
    // The pytest plugin sets this variable for its own commands, which the fault rules of a test must not hit.
    ...context.process.env("SLUICE_TEST_CONTROL") ? TEST_CONTROL_OPTIONS : { clientId: "sluice-cli" },
    softwareVersion: VERSION,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    connectTimeoutMs: options.timeout ?? CONNECT_TIMEOUT_MS,
  };
  return { client, access, inUse };
}

/** Connects to a cluster for the duration of `use`. An unreachable cluster causes an error that lists the addresses. */
export async function withCluster<T>(
  given: ConnectionOptions,
  context: Caller,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const { client, access, inUse } = await clientOf(given, context);
  const onLong = ({ message }: Error, timeoutMs: number) =>
    client.logger.warn(`warning: ${message}; retrying for up to ${Math.ceil(timeoutMs / 1000)} s`);
  let hasWarnedOfLoading = false;
  const onLoading = (problem: Error, isLong: boolean) => {
    if (isLong && !hasWarnedOfLoading) onLong(problem, client.requestTimeoutMs);
    hasWarnedOfLoading ||= isLong;
  };
  const cluster = new Cluster({ ...client, onLoading, leaderWait: { timeoutMs: given.timeout, onLong } });
  try {
    return await use(cluster);
  } catch (thrown) {
    const error = unreachedBroker(thrown, cluster) ?? thrown;
    if (!(error instanceof UnreachableError)) throw error;
    throw new CommandError(
      [
        ...(error.brokerId === null
          ? [
            ...unreachableClusterLines(client.bootstrap, error, access),
            ...inUse === null ? [] : contextHint(inUse.name),
          ]
          : unreachableBrokerLines(error)),
        ...shortTimeoutHint(client.connectTimeoutMs),
      ],
      ExitCode.UNREACHABLE,
    );
  } finally {
    inUse?.remember(cluster);
    cluster.close();
  }
}

/** Connects, and runs an operation that reads. */
export function readCluster<Input, Output>(
  operation: { run(cluster: Cluster, input: Input): Promise<Output> },
  input: NoInfer<Input>,
  { options, context }: { readonly options: ConnectionOptions; readonly context: Caller },
): Promise<Output> {
  return withCluster(options, context, (cluster) => operation.run(cluster, input));
}

/**
 * Converts a failed connection to one of the cluster's brokers into an `UnreachableError`. Returns null for other
 * errors.
 */
function unreachedBroker(error: unknown, { brokers }: Cluster): UnreachableError | null {
  if (!(error instanceof NetworkError)) return null;
  for (const [id, address] of brokers) {
    if (error.message.startsWith(`connect to ${formatAddress(address)}:`)) {
      return new UnreachableError(error.message, id);
    }
  }
  return null;
}

function unreachableClusterLines(
  bootstrap: readonly Address[],
  { message }: UnreachableError,
  { hasCertificate }: Access,
): string[] {
  const places = bootstrap.map(formatAddress).join(", ");
  const hint = /\bwaiting for its quorum\b/.test(message)
    ? 'Start the other controllers. If they are permanently lost, see "sluice help troubleshooting".'
    : /\bTLS\b/.test(message)
    ? `Use "--ca FILE" for the CA of the brokers' certificates, and "--cert FILE" for your own ` +
      "certificate and key."
    : hasCertificate &&
        /\b(closed the connection without a response|connection reset by peer)\b/.test(message)
    ? "Do the brokers accept your certificate? It may have expired, or be signed by a CA that they do " +
      "not trust."
    : /\bno response within\b/.test(message)
    ? "Is this the Kafka port (9092 by default)? HTTP uses a different port."
    : /\bclosed the connection\b/.test(message)
    ? 'Does the cluster require authentication? Log in with "--user NAME".'
    : 'Is a broker running there? Set another address with "--bootstrap HOST:PORT" or SLUICE_BOOTSTRAP.';
  return [`no broker can be reached at ${places} (${message})`, hint];
}

/**
 * Returns a hint that names the context in use. The user may have forgotten that a context is active, and may expect to
 * reach the cluster on this machine.
 */
function contextHint(name: string): string[] {
  return [
    `The context "${name}" is in use: "sluice context use NAME" chooses another, and "sluice context remove ${name}" ` +
    "goes back to 127.0.0.1:9092.",
  ];
}

/** Returns a hint if the timeout is very short. A plain number means milliseconds, but the user may mean seconds. */
function shortTimeoutHint(timeoutMs: number): string[] {
  if (timeoutMs >= SHORT_TIMEOUT_MS) return [];
  const seconds = `${Math.max(1, timeoutMs)}s`;
  return [`The --timeout of ${timeoutMs} ms expired; for seconds, write "--timeout ${seconds}".`];
}

/**
 * Explains the case where the cluster responded but an advertised broker address did not. This is common with
 * containers and port forwarding.
 */
function unreachableBrokerLines({ brokerId, message }: UnreachableError): string[] {
  return [
    unreachableBrokerText(brokerId, message),
    'Check that the broker is running. If its address is wrong, change it with "sluice broker --advertise HOST:PORT".',
  ];
}

/** The warnings that a command has printed. It reads its settings more than once. */
const warnings = new WeakMap<Caller["process"], Set<string>>();

/** Warns that the source `winner` overrides another one. */
export async function warnOfOverride(winner: string, loser: string, context: Caller): Promise<void> {
  const text = `${winner} overrides ${loser}`;
  const known = warnings.get(context.process) ?? new Set<string>();
  if (known.has(text)) return;
  warnings.set(context.process, known.add(text));
  await warn(context, [text]);
}
