/** How the files of this directory, and features, declare a broker's APIs. */

import type { Api } from "../../../common/protocol/schema.ts";
import type { ApiDeclaration } from "../../server/declaration.ts";
import type { BrokerContext } from "../context.ts";

export type BrokerApi<A extends Api = Api> = ApiDeclaration<BrokerContext, A>;

export function brokerApi<A extends Api>(
  api: A,
  declaration: Omit<BrokerApi<NoInfer<A>>, "api">,
): BrokerApi<A> {
  return { api, ...declaration };
}
