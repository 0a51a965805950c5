/** What a node knows about the APIs of both roles, whichever it has. */

import { BROKER_APIS } from "../engine/broker/handlers/index.ts";
import { CONTROLLER_APIS } from "../engine/controller/handlers/index.ts";
import { ApiCatalog } from "../engine/server/declaration.ts";

export const APIS: ApiCatalog = new ApiCatalog([...BROKER_APIS, ...CONTROLLER_APIS]);
