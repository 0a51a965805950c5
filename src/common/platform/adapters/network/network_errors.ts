/** Converts the errors of runtimes to {@link NetworkError}, with the same messages on every runtime. */

import process from "node:process";
import { messageOf } from "../../../core/errors.ts";
import { NotSentError } from "../../http.ts";
import { formatAddress } from "../../network/address.ts";
import { type Address, NetworkError, type NetworkErrorCode } from "../../network/network.ts";
import { handshakeError, isHandshakeFailure } from "./tls_errors.ts";

/** The error code and message that Sluice reports for a network error of the JavaScript runtime. */
type Meaning = readonly [code: NetworkErrorCode, reason: string];

const refused: Meaning = ["refused", "connection refused"];
const reset: Meaning = ["reset", "connection reset by peer"];
const timeout: Meaning = ["timeout", "the connection timed out"];
const inUse: Meaning = ["address-in-use", "the address is in use"];
const unresolved: Meaning = ["unresolved", "the name cannot be resolved"];
const denied: Meaning = ["denied", "permission denied"];
const closed: Meaning = ["closed", "the connection is closed"];
const foreign: Meaning = ["io", "the address is not available on this machine"];
const unreachable: Meaning = ["unreachable", "no route to host"];

/** Known network errors, keyed by libuv's error code or by the name of Deno's error class. */
const meanings: Readonly<Record<string, Meaning>> = {
  ECONNREFUSED: refused,
  ConnectionRefused: refused,
  ECONNRESET: reset,
  ConnectionReset: reset,
  ECONNABORTED: reset,
  ConnectionAborted: reset,
  EPIPE: reset,
  BrokenPipe: reset,
  ENOTCONN: reset,
  NotConnected: reset,
  ETIMEDOUT: timeout,
  TimedOut: timeout,
  EADDRINUSE: inUse,
  AddrInUse: inUse,
  EADDRNOTAVAIL: foreign,
  AddrNotAvailable: foreign,
  ENOTFOUND: unresolved,
  EAI_AGAIN: unresolved,
  ENETUNREACH: unreachable,
  NetworkUnreachable: unreachable,
  EHOSTUNREACH: unreachable,
  HostUnreachable: unreachable,
  EACCES: denied,
  EPERM: denied,
  PermissionDenied: denied,
  NotCapable: denied,
  BadResource: closed,
  Interrupted: closed,
};

/**
 * Converts an address such as `::ffff:1.2.3.4` to plain IPv4. Dual-stack sockets report their IPv4 peers in that form.
 */
export function plainHost(host: string): string {
  return /^::ffff:\d+\.\d+\.\d+\.\d+$/i.test(host) ? host.slice(7) : host;
}

/** The error of a failed `action` ("connect to", "read from", ...) at `address`. */
export function networkError(action: string, address: Address, cause: unknown): NetworkError {
  if (cause instanceof NetworkError) return cause;
  const { code, name } = Object(cause) as { code?: unknown; name?: unknown };
  const text = messageOf(cause);
  if (/SSL|TLS/.test(`${code} ${text}`)) return handshakeError(address, cause);
  // Recognizes Deno's name resolution errors by their text, because they have no error class.
  const known = meanings[String(code)] ?? meanings[String(name)] ??
    (text.startsWith("failed to lookup address") ? unresolved : undefined);
  const [ourCode, reason] = known ?? ["io", text];
  return new NetworkError(ourCode, `${action} ${formatAddress(address)}: ${reason}`);
}

/** The error of a failed attempt to listen. Windows has no privileged ports, so a denied port is an unavailable one. */
export function listenError(address: Address, cause: unknown, system = process.platform): NetworkError {
  const error = networkError("listen on", address, cause);
  const lacksDenoPermission = cause instanceof Error && cause.name === "NotCapable";
  if (system !== "win32" || error.code !== "denied" || lacksDenoPermission) return error;
  return new NetworkError(
    "address-in-use",
    `listen on ${formatAddress(address)}: the port is reserved by Hyper-V, WSL or another program ` +
      '(see "netsh interface ipv4 show excludedportrange protocol=tcp")',
  );
}

/**
 * Creates the error for an HTTP request that got no response. Extracts the real reason, which the runtime puts either
 * in `cause` or inside a longer message. Returns {@link NotSentError} only if the request certainly did not reach the
 * server.
 */
export function fetchError(thrown: unknown): Error {
  if (thrown instanceof NotSentError) return thrown;
  const cause = (Object(thrown) as { cause?: unknown }).cause ?? thrown;
  const code = String((Object(cause) as { code?: unknown }).code);
  const known = meanings[code] ?? (messageOf(cause).includes("Connection refused") ? refused : undefined);
  const text = messageOf(cause).replace(/^error sending request .*(?<!certificate): /, "");
  // Deno has no codes, but names the step that has failed.
  const isNotSent = known === refused || known === unresolved || known === unreachable ||
    code === "UND_ERR_CONNECT_TIMEOUT" || messageOf(cause).includes("client error (Connect)") ||
    isHandshakeFailure(code, text);
  return new (isNotSent ? NotSentError : Error)(known?.[1] ?? text, { cause: thrown });
}

/** The error of using a connection after this side closed it. */
export function closedError(action: string, address: Address): NetworkError {
  return new NetworkError("closed", `${action} ${formatAddress(address)}: the connection is closed`);
}

/** The error of a connection attempt that timed out. */
export function connectTimeoutError(address: Address, timeoutMs: number): NetworkError {
  return new NetworkError(
    "timeout",
    `connect to ${formatAddress(address)}: timed out after ${timeoutMs} ms`,
  );
}

/** Creates an error with a system error code, such as ECONNRESET, for adapters that detect the failure themselves. */
export function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}
