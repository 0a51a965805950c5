/**
 * AlterConfigs (33), versions 0 to 2: replaces all settings of each resource (KIP-133). Brokers handle their own log
 * levels (resource type BROKER_LOGGER) themselves.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterConfigs } from "../../../common/protocol/messages/33_alter_configs.ts";
import { eachResource } from "../../server/refusals.ts";
import { alterConfigsOf, CONFIG_AUDIT } from "../config_changes.ts";
import { refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const alterConfigsApi = controllerApi(alterConfigs, {
  refusal: ({ resources }, error) => ({ responses: eachResource(resources, error) }),
  audit: CONFIG_AUDIT,
  serve: (controller) => (request, context) =>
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
});
