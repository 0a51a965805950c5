/**
 * Implements `client.admin`, which runs the operations of src/tools/admin by name. The operations are loaded at the first
 * call.
 */

import type { Admin, CallOptions } from "./index.d.cts";
import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { nearest } from "../../common/core/input/suggest.ts";
import { UsageError } from "../../common/core/errors.ts";
import { checkOptions } from "../../common/core/input/options.ts";
import { TEXT } from "../../common/core/input/rules.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { orAborted, planFactsOf, SIGNAL } from "./calls.ts";

/**
 * The Kafka error codes for failures that an admin operation detects itself. In these cases no broker has returned an
 * error code.
 */
const CODES = {
  invalid: ErrorCode.INVALID_REQUEST,
  forbidden: ErrorCode.POLICY_VIOLATION,
  missing: ErrorCode.RESOURCE_NOT_FOUND,
  conflict: ErrorCode.INVALID_REQUEST,
  unmet: ErrorCode.REQUEST_TIMED_OUT,
} as const;

type Options = CallOptions & { readonly ifPlan?: string };

/**
 * Creates the `admin` object. `call` wraps each operation: it supplies the Kafka client, converts errors, and rejects
 * if the owner is closed.
 */
export function adminOf(call: (run: (cluster: Cluster) => Promise<unknown>) => Promise<unknown>): Admin {
  const run = (
    cluster: Cluster,
    name: string,
    input: unknown,
    { isPreview, ...options }: Options & { isPreview?: true },
  ) =>
    orAborted(
      options.signal,
      () => runOperation(cluster, { name, input, isPreview, ifPlan: options.ifPlan }),
    );
  const method = (name: string) => (input: unknown = {}, options: Options = {}) =>
    call((cluster) => {
      checkOptions(name, options, { signal: SIGNAL, ifPlan: TEXT });
      return run(cluster, name, input, options);
    });
  const plan = (name: string, input: unknown = {}, options: CallOptions = {}) =>
    call((cluster) => {
      checkOptions("plan", options, { signal: SIGNAL });
      return run(cluster, name, input, { ...options, isPreview: true });
    });
  // `then` and `toJSON` are not operations: `await` and JSON serialization look up these names.
  const isOperation = (name: string) => !(name in Object.prototype) && name !== "then" && name !== "toJSON";
  return new Proxy({} as Admin, {
    get: (target, name) =>
      typeof name === "string" && isOperation(name)
        ? (name === "plan" ? plan : method(name))
        : Reflect.get(target, name),
  });
}

async function runOperation(
  cluster: Cluster,
  { name, input, isPreview, ifPlan }: {
    readonly name: string;
    readonly input: unknown;
    readonly isPreview: true | undefined;
    readonly ifPlan: string | undefined;
  },
): Promise<unknown> {
  const { operations } = await import("../../tools/admin/operations.ts");
  const { OperationError } = await import("../../tools/admin/errors.ts");
  const { InvalidValue, struct } = await import("../../tools/admin/schema.ts");
  const operation = operations.find((one) => one.name === name);
  if (operation === undefined) {
    const near = nearest(name, operations.map((one) => one.name));
    throw new UsageError(
      `admin: unknown operation "${name}"${near === null ? "" : `; did you mean ${near}?`}`,
    );
  }
  try {
    const given = struct(operation.input, { aliases: operation.aliases ?? {} }).read(input);
    if ("plan" in operation) {
      return await (isPreview
        ? operation.preview(cluster, given)
        : operation.run(cluster, given, { ifPlan }));
    }
    if (isPreview || ifPlan !== undefined) throw new UsageError(`${name}: this operation has no plan`);
    return await operation.run(cluster, given);
  } catch (error) {
    if (error instanceof InvalidValue) {
      throw new UsageError(`${name}: ${error.pointer.slice(1) || "the input"} ${error.message}`);
    }
    if (!(error instanceof OperationError)) throw error;
    throw Object.assign(new BrokerError(name, CODES[error.kind], error.message), planFactsOf(error));
  }
}
