/** The plans of a running node's ports. They are made again whenever its dynamic configs change (KIP-226). */

import type { BrokerConfig, Overrides } from "../../common/config/broker_config.ts";
import { baseName } from "../../common/config/listeners/listener_prefix.ts";
import type { OtherInputs } from "../../common/config/sources/other_inputs.ts";
import { UnsupportedInputsError } from "../../common/config/unsupported_inputs.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { type ListenerPlan, planKey, type PortPlans } from "./plan.ts";
import { planPorts } from "./plan_ports.ts";

interface PlanInputs {
  readonly config: BrokerConfig;
  readonly others?: OtherInputs | undefined;
  readonly platform: Pick<Platform, "tls">;
  readonly logger: Logger;
}

export class CurrentPlans {
  readonly #inputs: PlanInputs;
  #plans: PortPlans;
  /** The dynamic configs of this node that the plans were made from. */
  #used: Overrides = new Map();
  #reported: string | null = null;
  #unsubscribe: () => void = () => {};
  readonly #listeners: (() => void)[] = [];

  /** Makes the plans of the static configs. Throws the errors of {@link planPorts}. */
  constructor(inputs: PlanInputs) {
    this.#inputs = inputs;
    this.#plans = this.#plansOf(inputs.config);
  }

  get now(): PortPlans {
    return this.#plans;
  }

  listener(name: string): ListenerPlan | undefined {
    return this.#plans.listeners.find((one) => one.name === name);
  }

  /** Calls `listener` after the plans have changed. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Makes the plans from `config`, now and after each of its changes. Throws if a dynamic config asks for a protection
   * that Sluice cannot give.
   */
  follow(config: BrokerConfig): void {
    this.#unsubscribe();
    this.#update(config);
    this.#unsubscribe = config.onChange(() => {
      try {
        this.#update(config);
      } catch (error) {
        const reason = messageOf(error);
        this.#inputs.logger.error("invalid dynamic security configs; keeping the previous ones", { reason });
      }
    });
  }

  /**
   * Returns the plans that these dynamic configs would give, or throws. Returns null if their only mistakes are those
   * that the node already has, so that invalid configs can be removed one by one.
   */
  proposed(config: BrokerConfig, settings: Overrides): PortPlans | null {
    const after = this.#tryPlans(config, settings);
    if (!(after instanceof Error)) return after;
    const before = this.#tryPlans(config, config.overrides);
    const known = before instanceof Error ? before.message.split("\n") : [];
    if (after.message.split("\n").every((line) => known.includes(line))) return null;
    throw after;
  }

  /**
   * A controller cannot validate the dynamic configs of a broker, so an invalid one may be stored. Only a running node
   * can reset it, so it keeps its last valid value. The other configs still apply, since they may revoke a password.
   */
  #update(config: BrokerConfig): void {
    const wanted = config.overrides;
    const problem = this.#tryPlans(config, wanted);
    if (!(problem instanceof Error)) return this.#use(problem, wanted);
    if (problem instanceof UnsupportedInputsError) {
      throw new UnsupportedInputsError(
        `the cluster has stored a dynamic config that cannot be used: ${problem.message}`,
      );
    }
    const changed = [...wanted.keys()].filter((name) => wanted.get(name) !== this.#used.get(name));
    const notOfTls = changed.filter((name) => !isOfTls(name));
    for (const reverted of [...notOfTls.map((name) => [name]), notOfTls]) {
      const settings = new Map([
        ...[...wanted].filter(([name]) => !reverted.includes(name)),
        ...[...this.#used].filter(([name]) => reverted.includes(name)),
      ]);
      const plans = this.#tryPlans(config, settings);
      if (plans instanceof Error) continue;
      if (this.#reported !== problem.message) {
        this.#inputs.logger.error("ignoring invalid dynamic configs", {
          reason: this.#reported = problem.message,
          remedy: `sluice config set ${reverted.join(" ")} --broker ${config.get("node.id")}`,
        });
      }
      return this.#use(plans, settings);
    }
    throw problem;
  }

  /** Leaves out the dynamic TLS configs that the operator has given up, because their files are gone. */
  #tryPlans(config: BrokerConfig, settings: Overrides): PortPlans | Error {
    const ignored = config.get("security.ignored.inputs");
    const kept = [...settings].filter(([name]) => !ignored.includes(name) || !isOfTls(name));
    try {
      const isUnchanged = settings === config.overrides && kept.length === settings.size;
      return this.#plansOf(isUnchanged ? config : config.withOverrides(new Map(kept)));
    } catch (error) {
      if (error instanceof UsageError) return error;
      throw error;
    }
  }

  #plansOf(config: BrokerConfig): PortPlans {
    return planPorts(config, { others: this.#inputs.others, runtime: this.#inputs.platform.tls });
  }

  #use(plans: PortPlans, settings: Overrides): void {
    this.#used = settings;
    if (planKey(plans) === planKey(this.#plans)) return;
    this.#plans = plans;
    for (const listener of this.#listeners) listener();
  }
}

function isOfTls(name: string): boolean {
  return baseName(name).startsWith("ssl.");
}
