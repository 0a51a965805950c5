/**
 * AlterConfigs (33), versions 0 to 2: replaces all settings of each resource (KIP-133). Brokers handle their own log
 * levels (resource type BROKER_LOGGER) themselves.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterConfigs } from "../../../common/protocol/messages/33_alter_configs.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import { alterConfigsOf } from "../config_changes.ts";
import type { ControllerContext } from "../context.ts";
import { refuse } from "../outcome.ts";

export function alterConfigsHandler(controller: ControllerContext): Handler {
  return handler(
    alterConfigs,
    (request, context) =>
      alterConfigsOf(
        controller,
        { request, context },
        ({ configs }, kind) => {
          const unset = configs.find(({ value }) => value === null);
          return unset === undefined ? new Map(configs.map(({ name, value }) => [name, value])) : refuse(
            ErrorCode.INVALID_REQUEST,
            `Null value not supported for ${kind} configs: ${unset.name}`,
          );
        },
      ),
  );
}
