/**
 * Implements `client.admin`, which runs the operations of src/admin by name. The operations are loaded at the first
 * call.
 */

import type { Admin, CallOptions } from "./index.d.cts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { nearest } from "../../config/suggest.ts";
import { UsageError } from "../../core/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { checkOptions, orAborted, SIGNAL } from "./calls.ts";

/**
 * The Kafka error codes for failures that an admin operation detects itself. In these cases no broker has returned an
 * error code.
 */
const CODES = {
  invalid: ErrorCode.INVALID_REQUEST,
  forbidden: ErrorCode.POLICY_VIOLATION,
  missing: ErrorCode.RESOURCE_NOT_FOUND,
  conflict: ErrorCode.INVALID_REQUEST,
} as const;

/** Creates the `admin` object. `call` wraps each operation: it converts errors, and rejects if the client is closed. */
export function adminOf(cluster: Cluster, call: (run: () => Promise<unknown>) => Promise<unknown>): Admin {
  const method = (name: string) => (input: unknown = {}, options: CallOptions = {}) =>
    call(() => {
      checkOptions(name, options, { signal: SIGNAL });
      return orAborted(options.signal, () => runOperation(cluster, name, input));
    });
  // `then` and `toJSON` are not operations: `await` and JSON serialization look up these names.
  const isOperation = (name: string) => !(name in Object.prototype) && name !== "then" && name !== "toJSON";
  return new Proxy({} as Admin, {
    get: (target, name) =>
      typeof name === "string" && isOperation(name) ? method(name) : Reflect.get(target, name),
  });
}

async function runOperation(cluster: Cluster, name: string, input: unknown): Promise<unknown> {
  const { operations } = await import("../../admin/operations.ts");
  const { OperationError } = await import("../../admin/operation.ts");
  const { InvalidValue, struct } = await import("../../admin/schema.ts");
  const operation = operations.find((one) => one.name === name);
  if (operation === undefined) {
    const near = nearest(name, operations.map((one) => one.name));
    throw new UsageError(
      `admin: unknown operation "${name}"${near === null ? "" : `; did you mean ${near}?`}`,
    );
  }
  try {
    return await operation.run(
      cluster,
      struct(operation.input, { aliases: operation.aliases ?? {} }).read(input),
    );
  } catch (error) {
    if (error instanceof InvalidValue) {
      throw new UsageError(`${name}: ${error.pointer.slice(1) || "the input"} ${error.message}`);
    }
    throw error instanceof OperationError ? new BrokerError(name, CODES[error.kind], error.message) : error;
  }
}
