/** The fault rules of a broker, and the guard of the requests that only a test broker accepts. */

import type { MetadataChange } from "../../common/metadata/change.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { ClusterPermission } from "../../common/security/acl/permissions.ts";
import type { BrokerContext } from "../../engine/broker/context.ts";
import { produceApi } from "../../engine/broker/handlers/00_produce.ts";
import type { Peers } from "../../engine/broker/peers.ts";
import type { BrokerPlugin } from "../../engine/broker/plugins.ts";
import { handlerOf } from "../../engine/server/declaration.ts";
import type { Guard, Handler } from "../../engine/server/handlers.ts";
import { withFaultRules } from "./faults/fault_injector.ts";
import { FaultRules } from "./faults/fault_rules.ts";

/** Every broker has this plugin, but it does nothing unless `test.controls.enable` is set. */
export class TestControls implements BrokerPlugin {
  readonly faults: FaultRules;
  readonly #broker: BrokerContext;
  readonly #peers: Peers;

  constructor(broker: BrokerContext) {
    const { nodeId, metadata } = broker;
    this.#broker = broker;
    this.#peers = broker.newPeers("faults");
    this.faults = new FaultRules({ nodeId, peers: this.#peers, aliveBrokers: () => metadata.aliveBrokers() });
  }

  get #isEnabled(): boolean {
    return this.#broker.config.get("test.controls.enable");
  }

  get discardsDeletedTopics(): boolean {
    return this.#isEnabled;
  }

  intercept(handlers: readonly Handler[]): readonly Handler[] {
    if (!this.#isEnabled) return handlers;
    const tools = { dryRun: handlerOf(produceApi, this.#broker), peers: this.#peers };
    return withFaultRules(withFaults(this.#broker), handlers, tools);
  }

  onMetadata(change: MetadataChange): void {
    if (this.#isEnabled) this.faults.onMetadata(change);
  }

  /** Sends the delayed responses, which would otherwise delay the shutdown. */
  leave(): void {
    this.faults.clear();
  }
}

/** The context of a broker, with its fault rules. */
export function withFaults(broker: BrokerContext): BrokerContext & { readonly faults: FaultRules } {
  return { ...broker, faults: broker.plugins.get(TestControls).faults };
}

export function onTestBroker({ nodeId, config, access }: BrokerContext): Guard {
  const mayAlter = access.onCluster(ClusterPermission.ALTER);
  const refusal = {
    errorCode: ErrorCode.POLICY_VIOLATION,
    errorMessage:
      `broker ${nodeId} is not a test broker; start it with --ephemeral, or with test.controls.enable=true`,
  };
  return (context) => mayAlter(context) ?? (config.get("test.controls.enable") ? null : refusal);
}
