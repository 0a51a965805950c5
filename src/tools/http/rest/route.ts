/** A route of the REST interface: its parameters, its response and its handler, in one declaration. */

import type { Permission } from "../../../common/security/acl/permissions.ts";
import type { Call } from "../router.ts";
import type { ProblemStatus } from "../../admin/problem.ts";
import type { RestContext } from "./context.ts";
import type { Schema, Shape, ShapeOf } from "../../admin/schema.ts";
import type { HttpResponse } from "../../../common/platform/http_messages.ts";

export type Method = "GET" | "POST" | "PATCH" | "DELETE";

/** The validated input of a handler. */
export interface RouteInput<P extends Shape, Q extends Shape, B> extends Omit<Call, "params"> {
  readonly params: ShapeOf<P>;
  readonly query: ShapeOf<Q>;
  readonly body: B;
}

/** The handler's result: a value for the response schema, or a complete response. */
export type Reply<R> = HttpResponse | { readonly status?: number; readonly body: R };

/** Describes a request body that the route's handler reads and validates itself, such as a large batch of records. */
export interface RawBody {
  readonly contentTypes: Readonly<Record<string, Schema<unknown>>>;
}

/** Declares one route. */
export interface RouteDefinition<P extends Shape, Q extends Shape, B, R> {
  readonly method: Method;
  /** The path, with parameter names in braces. */
  readonly path: string;
  /**
   * The permissions that a client needs on the topic and the group in the path. The brokers enforce them; this list
   * only explains a refusal.
   */
  readonly needs: readonly Permission[];
  /** The route's name in clients that are generated from the OpenAPI document. */
  readonly operationId: string;
  readonly tag: string;
  readonly summary: string;
  readonly description?: string;
  readonly params?: P;
  readonly query?: Q;
  /** The schema of the JSON request body; omitted when there is no body. */
  readonly body?: Schema<B>;
  /** If true, an empty request body is accepted and read as `{}`. */
  readonly isBodyOptional?: boolean;
  readonly rawBody?: RawBody;
  /**
   * Whether the route changes users, quotas or broker configs. Such a change can grant or revoke access to the cluster.
   */
  readonly changesAccess?: boolean;
  /** Whether the query parameter `plan` asks for a preview. */
  readonly hasPlan?: boolean;
  /** Whether this body only asks for a preview; omitted when the route has no dry run. */
  isDryRun?(body: NoInfer<B>): boolean;
  readonly success: {
    readonly status: 200 | 201 | 202 | 204;
    readonly description: string;
    /** The schema of the JSON response; omitted for a 204. */
    readonly schema?: Schema<R>;
    /** The content type of the response, if it is not JSON. */
    readonly contentType?: string;
    /** Further success status codes with their descriptions. These responses have the same schema. */
    readonly also?: Readonly<Record<number, string>>;
  };
  /** The error status codes of this route, besides those common to all routes. */
  readonly problems?: readonly ProblemStatus[];
  handle(input: RouteInput<P, Q, B>, rest: RestContext): Promise<Reply<NoInfer<R>>> | Reply<NoInfer<R>>;
}

/** A route with its type parameters erased, so that different routes fit into one list. */
// deno-lint-ignore no-explicit-any -- the types met when the route was declared
export type Route = RouteDefinition<any, any, any, any>;

/** Declares a route. The types of the handler are inferred from the route's schemas. */
export function route<P extends Shape = Shape, Q extends Shape = Shape, B = undefined, R = unknown>(
  definition: RouteDefinition<P, Q, B, R>,
): Route {
  return definition;
}
