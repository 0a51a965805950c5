/**
 * IncrementalAlterConfigs (44), versions 0 and 1: sets, deletes, appends to and subtracts from settings (KIP-339).
 * Each node handles its own log levels, whether it is the active controller or not.
 */

import { AlterOperation, applyChanges } from "../../../common/config/changes/alter.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  incrementalAlterConfigs,
  type IncrementalAlterConfigsRequest,
} from "../../../common/protocol/messages/44_incremental_alter_configs.ts";
import { eachResource } from "../../server/refusals.ts";
import {
  type AlteredResource,
  type Verdict,
  withVerdicts,
} from "../../server/shared_apis/config_verdicts.ts";
import { loggersVerdict } from "../../server/shared_apis/loggers.ts";
import { type Alter, alterConfigsOf, CONFIG_AUDIT } from "../config_changes.ts";
import { refuse } from "../outcome.ts";
import { controllerApi } from "./declaration.ts";

export const incrementalAlterConfigsApi = controllerApi(incrementalAlterConfigs, {
  refusal: ({ resources }, error) => ({ responses: eachResource(resources, error) }),
  audit: CONFIG_AUDIT,
  serve(controller) {
    const { access, logger, meta: { nodeId } } = controller;
    return (all, context) => {
      const { validateOnly } = all;
      const verdicts = new Map<AlteredResource, Verdict>();
      for (const resource of all.resources) {
        const asked = { asker: context, validateOnly };
        const verdict = loggersVerdict({ access, logger, nodeId }, resource, asked);
        if (verdict !== null) verdicts.set(resource, verdict);
      }
      const alter = (request: typeof all) => alterConfigsOf(controller, { request, context }, settingsAfter);
      return withVerdicts(all, verdicts, alter);
    };
  },
});

/** Applies the requested operations to a resource's settings. Returns the new settings, or an error. */
const settingsAfter: Alter<IncrementalAlterConfigsRequest["resources"][number]> = (
  { configs },
  kind,
  before,
) => {
  const unset = configs.find((one) => one.value === null && one.configOperation !== AlterOperation.delete);
  if (unset !== undefined) {
    return refuse(ErrorCode.INVALID_REQUEST, `Null value not supported for ${kind} configs: ${unset.name}`);
  }
  const changes = configs.map(({ name, configOperation, value }) => ({
    name,
    operation: configOperation,
    value,
  }));
  const altered = applyChanges(kind, before, changes);
  return altered.ok ? altered.settings : refuse(ErrorCode.INVALID_CONFIG, altered.problem);
};
