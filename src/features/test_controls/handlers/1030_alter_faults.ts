/**
 * AlterFaults (1030, Sluice's own) lists or changes the fault rules of a test broker. CountFaultHit (1031) counts their
 * hits for other brokers.
 */

import { truncated } from "../../../common/core/event_log.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { problemOfRule, ruleText } from "../../../common/protocol/fault_apis.ts";
import { alterFaults, countFaultHit, type FaultRule } from "../../../common/protocol/own/test_controls.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { MAX_FAULT_RULES } from "../faults/fault_rules.ts";
import { onTestBroker, TestControls, withFaults } from "../plugin.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";

export const alterFaultsApi = brokerApi(alterFaults, {
  isOwn: true,
  needs: onTestBroker,
  audit: {
    isChange: ({ action }) => action !== "list",
    resources: ({ action }, { rules = [] }) =>
      rules.map((rule) =>
        `${action === "add" ? "add" : "remove"} fault ${rule.id}: ${ruleText(rule as FaultRule)}`
      ),
  },
  serve(broker) {
    const { faults } = broker.plugins.get(TestControls);
    return ({ action, rule, id }) => {
      if (action === "list") return succeeded(faults.list());
      if (action === "remove") return succeeded(faults.remove(id));
      if (action === "clear") return succeeded(faults.clear());
      if (action === "add" && rule !== null) return add(withFaults(broker), rule);
      return invalid("expected the action list, remove, clear, or add with a rule");
    };
  },
});

export const countFaultHitApi = brokerApi(countFaultHit, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: ({ plugins }) => ({ id, hits }) => ({
    errorCode: ErrorCode.NONE,
    ...plugins.get(TestControls).faults.count(id, hits),
  }),
});

function add({ faults, replicas, shares, logger, metadata }: ReturnType<typeof withFaults>, rule: FaultRule) {
  const problem = problemOfRule(rule);
  if (problem !== null) return invalid(problem);
  const partitionCount = metadata.topic(rule.topic ?? "")?.partitions.length ?? Infinity;
  if (rule.partition >= partitionCount) {
    return invalid(
      `topic "${rule.topic}" has no partition ${rule.partition}; expected 0 to ${partitionCount - 1}`,
    );
  }
  if (faults.size >= MAX_FAULT_RULES) return invalid(`the broker already has ${MAX_FAULT_RULES} rules`);
  const added = faults.add(rule);
  logger.info("added a fault rule", { rule: rule.id, fault: truncated(ruleText(rule)) });
  // A fetch that is already waiting has passed the rules. It ends now, so that it cannot deliver later records.
  if (rule.api === "fetch") { for (const { fetches } of replicas.partitions()) fetches.finish(); }
  if (rule.api === "share-fetch") {
    for (const { sessions } of shares.sessions.groups.values()) {
      for (const session of sessions.values()) session.fetch?.finish();
    }
  }
  return succeeded([added]);
}

const succeeded = (rules: readonly FaultRule[]) => ({ errorCode: ErrorCode.NONE, rules });
const invalid = (errorMessage: string) => ({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage });
