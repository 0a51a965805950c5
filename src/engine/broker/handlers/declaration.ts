/** How the files of this directory declare a broker's APIs. */

import type { Api } from "../../../common/protocol/schema.ts";
import type { ApiDeclaration } from "../../server/declaration.ts";
import type { BrokerContext } from "../context.ts";
import type { Faults } from "../faults/injected_errors.ts";

export interface BrokerApi<A extends Api = Api> extends ApiDeclaration<BrokerContext, A> {
  /** Lets the fault rules of a test broker name this API. */
  readonly faults?: Faults<A>;
}

export function brokerApi<A extends Api>(
  api: A,
  declaration: Omit<BrokerApi<NoInfer<A>>, "api">,
): BrokerApi<A> {
  return { api, ...declaration };
}
