/** Converts the error that ends a command to a message and an exit code, for main.ts. */

import { CommandError } from "../common/core/command_error.ts";
import { DecodeError, messageOf, UsageError } from "../common/core/errors.ts";
import { visible } from "../common/core/text/visible.ts";
import { DiskError } from "../common/platform/disk.ts";
import { NetworkError } from "../common/platform/network/network.ts";
import { BrokenPipeError } from "../common/platform/process.ts";
import { ErrorCode } from "../common/protocol/error_codes.ts";
import { type CliContext, ExitCode, say } from "./context.ts";

/** Prints the error of a command and returns the exit code. */
export async function exitCodeOf(error: unknown, context: CliContext): Promise<number> {
  // A closed pipe, as in `sluice consume orders | head`, is not a failure.
  if (error instanceof BrokenPipeError) return ExitCode.DONE;
  const { text, code } = described(error, context.command);
  try {
    await say(context, `${text}\n`);
  } catch {
    // The error cannot be reported, because standard error is closed.
  }
  return code;
}

function described(error: unknown, name: string): { readonly text: string; readonly code: number } {
  const lines = `${name}: ${messageOf(error)}`;
  if (error instanceof CommandError) return { text: lines, code: error.exitCode };
  if (error instanceof UsageError) {
    return { text: `${lines}\nTry "${name} --help".`, code: ExitCode.WRONG_USAGE };
  }
  // Escapes control characters, because the remaining error types may contain text from a broker.
  const line = visible(lines);
  if (error instanceof DiskError || error instanceof NetworkError || error instanceof DecodeError) {
    return { text: line, code: ExitCode.FAILED };
  }
  // Errors of other layers are recognized by name, so that a command need not load those layers.
  if (error instanceof Error && error.name === "UnreachableError") {
    return { text: line, code: ExitCode.UNREACHABLE };
  }
  if (
    error instanceof Error &&
    ["BrokerError", "OperationError", "StoreError", "RegistryError"].includes(error.name)
  ) {
    const advice = "advice" in error && error.advice
      ? `\n${visible(String(error.advice))}`
      : permissionsHint(error);
    return { text: line + advice, code: ExitCode.FAILED };
  }
  const stack = error instanceof Error ? error.stack ?? "" : "";
  return { text: `${line}\nThis is a bug in Sluice.\n${stack}`, code: ExitCode.FAILED };
}

const NOT_AUTHORIZED: ReadonlySet<unknown> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
]);

/** Returns advice on granting permissions if the error is an authorization failure; otherwise an empty string. */
function permissionsHint({ code }: Error & { readonly code?: unknown }): string {
  if (!NOT_AUTHORIZED.has(code)) return "";
  return '\nAn administrator can grant permissions with "sluice acl add"; "sluice help security" has examples.';
}
