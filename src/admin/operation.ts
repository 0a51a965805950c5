/**
 * Defines admin operations. Each is declared once, with its name, input, output, required rights and `run` function. An
 * operation uses only the Kafka protocol, so it works with any Kafka cluster. The REST API, the command line and the
 * dashboard share these declarations.
 */

import type { Cluster } from "../client/cluster.ts";
import type { Right } from "../security/acl/rights.ts";
import {
  type Infer,
  isOptional,
  type OptionalSchema,
  type Schema,
  type Shape,
  type ShapeOf,
} from "./schema.ts";

/**
 * The user on whose behalf an operation runs. Inside a node, the Kafka client has more rights than this user. The
 * operation therefore checks the user's rights through this interface.
 */
export interface Caller {
  /**
   * Returns whether the caller has `right` on the resource `name` (default: the cluster). A denial is not logged,
   * because this check is used to filter lists.
   */
  has(right: Right, name?: string): boolean;
  /** Throws if the caller lacks `right` on the resource `name` (default: the cluster). */
  demand(right: Right, name?: string): void;
  /** Records in the audit log that this request changed something. Repeated calls add only one entry. */
  noteChange(): void;
}

/** A caller with all rights. Used when the brokers check the rights, or when there are no ACLs. */
export const anybody: Caller = { has: () => true, demand: () => {}, noteChange: () => {} };

/** A failure that the operation detected itself; failures from brokers are `BrokerError`s. */
export class OperationError extends Error {
  override readonly name = "OperationError";
  readonly kind: "invalid" | "forbidden" | "missing" | "conflict";

  constructor(kind: OperationError["kind"], message: string) {
    super(message);
    this.kind = kind;
  }
}

export interface OperationDefinition<Fields extends Shape, Output> {
  /** The unique name of the operation, also used as its `operationId` in OpenAPI. */
  readonly name: string;
  /**
   * The REST method and path. Input fields in braces come from the path. The other fields come from the query for GET
   * and DELETE, and from the JSON body for other methods.
   */
  readonly route: `${"GET" | "POST" | "PATCH" | "DELETE"} /${string}`;
  /** The tag that groups the operation in the OpenAPI document. */
  readonly tag: string;
  readonly summary: string;
  readonly description?: string;
  /**
   * The rights that the caller needs.
   * - Topic, group and transaction rights are checked on the input field `topic`, `group` or `transactionalId`.
   * - If the input has no topic, the caller needs the topic rights on all topics.
   * - Cluster rights are checked on the cluster.
   */
  readonly needs: readonly Right[];
  readonly input: Fields;
  /**
   * Whether the REST API accepts a request with an empty body. The default is true if all input fields come from the
   * URL path, and false otherwise.
   */
  readonly isBodyOptional?: boolean;
  /** Alternative names for input fields. Maps each alternative name to the declared field name. */
  readonly aliases?: Readonly<Record<string, keyof Fields & string>>;
  /** The schema of the result. Omitted if the operation returns nothing. */
  readonly output?: Schema<Output>;
  /** Whether the operation creates a resource. If so, the HTTP status is 201. */
  readonly creates?: boolean;
  /**
   * Returns whether the operation has started work that continues in the background. If so, the HTTP status is 202.
   * Only operations that can start such work define this method.
   */
  hasStarted?(output: NoInfer<Output>): boolean;
  /**
   * Whether the operation changes users, quotas or broker configs. Such a change can grant or revoke access to the
   * cluster.
   */
  readonly changesAccess?: boolean;
  /** Whether this input only asks for a preview. */
  isDryRun?(input: ShapeOf<Fields>): boolean;
  /**
   * The slowest kind of server that the operation waits for. The default is "broker" for GET, and "controller" for
   * other methods.
   *
   * The REST API uses a separate Kafka connection for each value. On a shared connection, a slow request would delay
   * all the fast requests behind it.
   */
  readonly waitsFor?: "broker" | "coordinator" | "controller";
  run(cluster: Cluster, input: ShapeOf<Fields>, caller: Caller): Promise<NoInfer<Output>>;
}

/** The input as a caller writes it: fields with a default may be left out. */
type GivenInput<F extends Shape> =
  & { readonly [K in keyof F as F[K] extends OptionalSchema<unknown> ? never : K]: Infer<F[K]> }
  & { readonly [K in keyof F as F[K] extends OptionalSchema<unknown> ? K : never]?: Infer<F[K]> | undefined };

export interface Operation<Fields extends Shape, Output>
  extends Omit<OperationDefinition<Fields, Output>, "run"> {
  /**
   * Runs the operation with defaults for missing fields. The input is not validated here; the caller must parse it
   * first. Throws {@link OperationError} or an error of the Kafka client.
   */
  run(cluster: Cluster, input: GivenInput<Fields>, caller?: Caller): Promise<Output>;
}

/** An operation with any input and output types, for use in lists of operations. */
// deno-lint-ignore no-explicit-any -- the types were checked at the declaration
export type AnyOperation = Operation<any, any>;

/** The result type of an operation. */
export type OutputOf<O extends { run(...args: never[]): unknown }> = Awaited<ReturnType<O["run"]>>;

/** Declares an operation; the types of `run` follow from its schemas. */
export function operation<Fields extends Shape, Output = void>(
  definition: OperationDefinition<Fields, Output>,
): Operation<Fields, Output> {
  const optionalFields = Object.entries(definition.input).filter(([, schema]) => isOptional(schema));
  return {
    ...definition,
    run(cluster, given, caller = anybody) {
      const input: Record<string, unknown> = { ...given };
      for (const [name, schema] of optionalFields) {
        if (input[name] === undefined) input[name] = schema.read(undefined);
      }
      return definition.run(cluster, input as ShapeOf<Fields>, caller);
    },
  };
}

/** Returns the names of the input fields that appear in the route's path, from left to right. */
export function pathFields({ route }: Pick<AnyOperation, "route">): string[] {
  return [...route.matchAll(/\{(\w+)\}/g)].map(([, name]) => name!);
}
