/**
 * The declaration of an API: its handler, and everything else that a node knows about it. Each file in the `handlers`
 * directories of the broker and the controller has one.
 */

import type { RequestError } from "../../common/protocol/error_codes.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import type { Permission } from "../../common/security/acl/permissions.ts";
import type { Audit } from "./access/audit_log.ts";
import { type Guard, type Handle, type Handler, handler, type HandlerOptions } from "./handlers.ts";
import { refusalOf } from "./refusals.ts";

/** The permission that a request needs on each resource that it names or returns, by the type of the resource. */
export type ApiPermissions = Readonly<
  Partial<Record<"transactionalId" | "group" | "topic" | "cluster", Permission>>
>;

/** What is known about an API without a running broker or controller. */
export interface ApiFacts<A extends Api = Api> extends Omit<HandlerOptions<A>, "needs" | "isOffered"> {
  readonly api: A;
  /** Describes an administrative change for the audit log. Other requests are not logged. */
  readonly audit?: Audit<A>;
  /**
   * The permissions that the handler checks, for code that must reach the same verdict without it: a node that sends an
   * HTTP user's request to a Kafka broker, and an interceptor.
   */
  readonly permissions?: ApiPermissions;
}

/** `Host` is the context of the broker or the controller. */
export interface ApiDeclaration<Host, A extends Api = Api> extends ApiFacts<A> {
  /** Set for a controller's own API that brokers forward for clients. Kafka's definitions say this of its APIs. */
  readonly isForwarded?: true;
  /** Whether the API is served at all; true by default. */
  isEnabled?(host: Host): boolean;
  /** See {@link Handler.isOffered}. */
  isOffered?(host: Host): boolean;
  /** Creates the permission check for the whole request. Permissions on single resources are the handler's job. */
  needs?(host: Host): Guard;
  /** Creates the handler. */
  serve(host: Host): Handle<A>;
}

export function handlerOf<Host>(declared: ApiDeclaration<Host>, host: Host): Handler {
  const { api, needs, isOffered, serve } = declared;
  return handler(api, serve(host), {
    ...declared,
    needs: needs?.(host),
    isOffered: isOffered && (() => isOffered(host)),
  });
}

/** Finds what is known about an API. Of two declarations of one API, each adds its own facts. */
export class ApiCatalog {
  readonly #facts = new Map<Api, ApiFacts>();

  constructor(declarations: readonly ApiFacts[]) {
    for (const one of declarations) this.#facts.set(one.api, { ...one, ...this.#facts.get(one.api) });
  }

  get<A extends Api>(api: A): ApiFacts<A> {
    return (this.#facts.get(api) ?? { api }) as unknown as ApiFacts<A>;
  }

  refusalOf<A extends Api>(
    api: A,
    request: Decoded<A["request"]>,
    error: RequestError,
  ): Encodable<A["response"]> {
    return refusalOf(this.get(api), request, error);
  }
}
