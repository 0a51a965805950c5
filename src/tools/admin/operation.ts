/**
 * Defines admin operations. Each is declared once, with its name, input, output, required permissions, and a function
 * that reads from the cluster or plans a change. The REST API, the command line and the dashboard share these
 * declarations. Operations use the Kafka protocol, so most work with any Kafka cluster; some, such as those on mirrors,
 * need Sluice's own requests.
 *
 * An operation enforces no permissions. Its Kafka client has the identity of its user, so the brokers do that.
 */

import type { Cluster } from "../../client/cluster.ts";
import { BrokerError } from "../../client/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Permission } from "../../common/security/acl/permissions.ts";
import {
  type Infer,
  isOptional,
  type OptionalSchema,
  type Schema,
  type Shape,
  type ShapeOf,
} from "./schema.ts";
import { type ChangeResult, type ShownPlan } from "./change.ts";
import { StalePlan } from "./errors.ts";
import { carryOut, hasStopped, idOf, mustBeDone, type Plan, shownPlan, shownResult } from "./plan.ts";
import { withCaveats } from "./access/caveats.ts";

/** The name of the user who runs an operation; undefined without authentication. */
export function userOf({ options }: Cluster): string | undefined {
  return options.impersonation?.user ?? options.login?.who?.user;
}

interface RunOptions {
  /** The id that the plan must have. */
  readonly ifPlan?: string | undefined;
  /** Called with the changes that were made, or may have been. */
  readonly onChange?: ((changes: readonly ChangeResult[]) => void) | undefined;
}

export interface Declaration<Fields extends Shape, Output> {
  /** The unique name of the operation, also used as its `operationId` in OpenAPI. */
  readonly name: string;
  /**
   * The REST method and path. Input fields in braces come from the path. The other fields come from the query for GET
   * and DELETE, and from the JSON body for other methods. An operation without a route is not served over HTTP.
   */
  readonly route?: `${"GET" | "POST" | "PATCH" | "DELETE"} /${string}`;
  /** The tag that groups the operation in the OpenAPI document. */
  readonly tag: string;
  readonly summary: string;
  readonly description?: string;
  /**
   * The permissions that the operation needs. The brokers enforce them; this list only explains a refusal.
   * - Topic, group and transaction permissions apply to the input field `topic`, `group` or `transactionalId`.
   * - If the input has no topic, the topic permissions apply to all topics.
   */
  readonly needs: readonly Permission[];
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
  /** Whether a read fails if the cluster does not reach some state in time. If so, the HTTP status is 409. */
  readonly awaitsCondition?: boolean;
  /** Whether the operation creates a resource. If so, the HTTP status is 201. */
  readonly creates?: boolean;
  /**
   * Returns whether the operation has started work that continues in the background. If so, the HTTP status is 202.
   * Only operations that can start such work define this method.
   */
  hasStarted?(output: NoInfer<Output>): boolean;
  /**
   * Whether the operation changes users, quotas, broker configs or mirror settings. Such a change can grant or revoke
   * access, so it is refused over HTTP if all Kafka listeners require authentication but the HTTP port does not.
   */
  readonly changesAccess?: boolean;
  /** Whether this input asks for the output of a preview, without a change. */
  isDryRun?(input: ShapeOf<Fields>): boolean;
  /**
   * The slowest kind of server that the operation waits for. The default is "broker" for GET, and "controller" for
   * other methods.
   *
   * The REST API uses a separate Kafka connection for each value. On a shared connection, a slow request would delay
   * all the fast requests behind it.
   */
  readonly waitsFor?: "broker" | "coordinator" | "controller";
}

/** The input as a caller writes it: fields with a default may be left out. */
export type GivenInput<F extends Shape> =
  & { readonly [K in keyof F as F[K] extends OptionalSchema<unknown> ? never : K]: Infer<F[K]> }
  & { readonly [K in keyof F as F[K] extends OptionalSchema<unknown> ? K : never]?: Infer<F[K]> | undefined };

export interface Operation<Fields extends Shape, Output> extends Declaration<Fields, Output> {
  /**
   * Runs the operation with defaults for missing fields. The input is not validated here; the caller must parse it
   * first. Throws `OperationError` or an error of the Kafka client.
   */
  run(cluster: Cluster, input: GivenInput<Fields>): Promise<Output>;
}

/** An operation that changes a cluster. `Planned` is its plan, which may have more facts for commands to show. */
export interface ChangeOperation<Fields extends Shape, Output, Planned = Plan<Output>>
  extends Declaration<Fields, Output> {
  /** Reads the cluster and plans the change, without making it. */
  plan(cluster: Cluster, input: GivenInput<Fields>): Promise<Planned>;
  /** Makes the plan, and asks the cluster whether it would accept the changes. */
  preview(cluster: Cluster, input: GivenInput<Fields>): Promise<ShownPlan>;
  /**
   * Makes the plan and carries it out. With `ifPlan`, throws {@link StalePlan} unless the plan has that id. The error
   * of a failed change has the result of every change in its field `changes`.
   */
  run(
    cluster: Cluster,
    input: GivenInput<Fields>,
    options?: RunOptions,
  ): Promise<Output>;
}

/** An operation with any input and output types, for use in lists of operations. */
// deno-lint-ignore no-explicit-any -- the types were checked at the declaration
export type AnyOperation = Operation<any, any> | ChangeOperation<any, any>;

/** The result type of an operation. */
export type OutputOf<O extends { run(...args: never[]): unknown }> = Awaited<ReturnType<O["run"]>>;

/** Declares an operation that reads; the types of `run` follow from its schemas. */
export function operation<Fields extends Shape, Output = void>(
  definition: Declaration<Fields, Output> & {
    run(cluster: Cluster, input: ShapeOf<Fields>): Promise<NoInfer<Output>>;
  },
): Operation<Fields, Output> {
  return {
    ...definition,
    run: (cluster, given) => definition.run(cluster, withDefaults(definition, given)),
  };
}

/** Declares an operation that changes a cluster. It can change something only through the steps of its plan. */
export function changeOperation<Fields extends Shape, Output = void, More = unknown>(
  definition: Declaration<Fields, Output> & {
    plan(
      cluster: Cluster,
      input: ShapeOf<Fields>,
    ): Promise<Plan<NoInfer<Output>> & { facts?: More }>;
    /** Whether the output reports refused changes of independent steps, so that they are no error. */
    readonly reportsRefusals?: boolean;
  },
): ChangeOperation<Fields, Output, Plan<Output> & { readonly facts: More }> {
  const plan = async (cluster: Cluster, given: GivenInput<Fields>) =>
    await definition.plan(cluster, withDefaults(definition, given)) as Plan<Output> & { facts: More };

  return {
    ...definition,
    plan,
    preview: async (cluster, given) => await previewOf(cluster, await plan(cluster, given)),
    async run(cluster, given, { ifPlan, onChange } = {}) {
      const planned = await plan(cluster, given);
      if (ifPlan !== undefined && ifPlan !== idOf(planned)) {
        throw new StalePlan(await previewOf(cluster, planned));
      }
      const isPreview = definition.isDryRun?.(withDefaults(definition, given)) ?? false;
      const results = await carryOut(cluster, planned, { isPreview });
      const made = results.filter(({ outcome }) => outcome === "done" || outcome === "unknown");
      if (made.length > 0 && !isPreview) onChange?.(made.map(shownResult));
      const isDenied = results.every(({ error }) =>
        error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
      );
      if (!definition.reportsRefusals || isDenied || hasStopped(results)) mustBeDone(results);
      return await planned.output(results);
    },
  };
}

/** Asks whether a plan would be accepted, and returns it as people and programs see it. */
export async function previewOf(cluster: Cluster | null, plan: Plan<unknown>): Promise<ShownPlan> {
  return shownPlan(
    plan,
    await withCaveats(cluster, plan, await carryOut(cluster, plan, { isPreview: true })),
  );
}

/** Adds the defaults of missing fields to an input. */
function withDefaults<Fields extends Shape>(
  { input: fields }: { readonly input: Fields },
  given: GivenInput<Fields>,
): ShapeOf<Fields> {
  const input: Record<string, unknown> = { ...given };
  for (const [name, schema] of Object.entries(fields)) {
    if (input[name] === undefined && isOptional(schema)) input[name] = schema.read(undefined);
  }
  return input as ShapeOf<Fields>;
}

/** Returns the names of the input fields that appear in the route's path, from left to right. */
export function pathFields({ route }: Pick<AnyOperation, "route">): string[] {
  return [...(route ?? "").matchAll(/\{(\w+)\}/g)].map(([, name]) => name!);
}
