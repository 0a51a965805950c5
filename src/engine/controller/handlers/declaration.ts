/** How the files of this directory declare a controller's APIs. */

import type { Api } from "../../../common/protocol/schema.ts";
import type { ApiDeclaration } from "../../server/declaration.ts";
import type { ControllerContext } from "../context.ts";

export type ControllerApi<A extends Api = Api> = ApiDeclaration<ControllerContext, A>;

export function controllerApi<A extends Api>(
  api: A,
  declaration: Omit<ControllerApi<NoInfer<A>>, "api">,
): ControllerApi<A> {
  return { api, ...declaration };
}
