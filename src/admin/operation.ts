/**
 * An operation on a cluster, declared once: name, input, output, rights and `run`. It uses only Kafka's protocol, so it
 * works against any Kafka. REST mounts it, a command adds flags and columns, and the dashboard imports its types.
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
 * The user on whose behalf an operation runs. Needed when the client has more rights than this user, as it does inside
 * a node.
 */
export interface Caller {
  /**
   * Whether the caller has a right, by default on the cluster. Logs nothing, because it is meant for filtering lists.
   */
  has(right: Right, name?: string): boolean;
  /** Throws when the caller lacks a right, by default on the cluster. */
  demand(right: Right, name?: string): void;
  /** Adds the request to the audit log, once for each request. */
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
  /** Unique; the `operationId` of OpenAPI. */
  readonly name: string;
  /**
   * The REST method and path. Input fields in braces come from the path. The other fields come from the query for GET
   * and DELETE, and from the JSON body for other methods.
   */
  readonly route: `${"GET" | "POST" | "PATCH" | "DELETE"} /${string}`;
  /** Its section in OpenAPI. */
  readonly tag: string;
  readonly summary: string;
  readonly description?: string;
  /**
   * The rights required on the input's `topic`, `group` or `transactionalId`. If the input lacks that field, they are
   * required on all topics or on the cluster.
   */
  readonly needs: readonly Right[];
  readonly input: Fields;
  /** Other names of input fields. */
  readonly aliases?: Readonly<Record<string, keyof Fields & string>>;
  /** Left out when there is no result. */
  readonly output?: Schema<Output>;
  /** Whether it creates its resource (status 201). */
  readonly creates?: boolean;
  /** Whether this input only asks for a preview. */
  isDryRun?(input: ShapeOf<Fields>): boolean;
  /**
   * The slowest party that the operation waits for. This matters because a waiting request delays all later requests on
   * its connection. By default "broker" for GET and "controller" for changes.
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
  /** Fills in defaults, and leaves validation to the caller's parser. Throws {@link OperationError} and client errors. */
  run(cluster: Cluster, input: GivenInput<Fields>, caller?: Caller): Promise<Output>;
}

/** An operation without its types, for lists of operations. */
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

/** The names of the input fields that are in the path, in their order. */
export function pathFields({ route }: Pick<AnyOperation, "route">): string[] {
  return [...route.matchAll(/\{(\w+)\}/g)].map(([, name]) => name!);
}
