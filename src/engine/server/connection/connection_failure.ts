/**
 * Logs why a request failed or a connection was closed. Client errors are logged as warnings, server errors as errors.
 * A lost connection is logged only at debug level.
 */

import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { type Address, NetworkError } from "../../../common/platform/network/network.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import type { ServerStats } from "../stats.ts";

/** The causes of invalid requests that stay the same at each retry. That of an old client includes its id. */
const MISCONFIGURATION = /the client (uses \w+$|is too old.*)/;

/** The server components needed to log and count failures. */
export interface FailureTools {
  readonly logger: Logger;
  readonly stats: ServerStats;
  readonly refusals: WarningLimiter;
  /** Limits the warnings about failed TLS handshakes and wrong protocols, which clients repeat for ever. */
  readonly repeatedRefusals: WarningLimiter;
}

/** Logs and counts the error that ended a connection. */
export function reportFailure(
  error: unknown,
  { remote, listener }: { readonly remote: Address; readonly listener: string },
  { logger, stats, refusals, repeatedRefusals }: FailureTools,
): void {
  const fields = { client: `${remote.host}:${remote.port}`, reason: messageOf(error) };
  const name = error instanceof Error ? error.name : "";
  if (error instanceof NetworkError && error.code === "tls") {
    stats.loginsRefused++;
    const reason = fields.reason.replace(/^TLS with \S+: /, "");
    return repeatedRefusals.warn(
      "refused a client",
      { ...fields, reason, listener },
      { key: `${remote.host} ${reason}` },
    );
  }
  if (name === "NetworkError") return logger.debug("connection lost", fields);
  if (name === "DecodeError") {
    stats.protocolErrors++;
    const message = "closed a connection after an invalid request";
    const mistake = MISCONFIGURATION.exec(fields.reason)?.[0];
    if (mistake === undefined) return refusals.warn(message, { ...fields, listener });
    return repeatedRefusals.warn(message, { ...fields, listener }, { key: `${remote.host} ${mistake}` });
  }
  logger.error("closed a connection because its request failed", { ...fields, stack: stackOf(error) });
}

/** Logs the error of a handler. The client gets an error code. */
export function reportFault(
  error: unknown,
  { name }: Api,
  { connection: { remote, listener }, tools }: {
    readonly connection: { readonly remote: Address; readonly listener: string };
    readonly tools: Pick<FailureTools, "refusals">;
  },
): void {
  tools.refusals.warn(
    "a request failed",
    {
      api: name,
      client: `${remote.host}:${remote.port}`,
      listener,
      reason: messageOf(error),
      stack: stackOf(error),
    },
    { level: "error" },
  );
}

function stackOf(error: unknown): string | undefined {
  return error instanceof Error ? error.stack : undefined;
}
