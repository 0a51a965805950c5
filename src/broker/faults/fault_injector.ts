/**
 * Applies the fault rules of a test broker in front of its handlers. Other brokers do not use this class at all.
 *
 * Each partition or group of a request gets the oldest rule that selects it, so one request can hit several rules.
 */

import { EventLog } from "../../core/event_log.ts";
import type { Logger } from "../../core/logger.ts";
import { isSteps, outcomeOf, type Steps, waitFor } from "../../core/work/steps.ts";
import type { Platform } from "../../platform/platform.ts";
import { ErrorCode, type ErrorName } from "../../protocol/error_codes.ts";
import { FAULT_APIS, isAfterAppend } from "../../protocol/fault_apis.ts";
import type { Subject } from "../../protocol/message_subjects.ts";
import type { ProduceRequest, ProduceResponse } from "../../protocol/messages/00_produce.ts";
import { leaveGroup } from "../../protocol/messages/13_leave_group.ts";
import type { FaultRule } from "../../protocol/own/test_controls.ts";
import { refusalOf } from "../../protocol/refusals.ts";
import { type Handler, NO_RESPONSE, type RequestContext } from "../../server/handlers.ts";
import { clientFields } from "../../server/request_log/fields.ts";
import { errorCodeFor } from "./conditions.ts";
import type { FaultRules } from "./fault_rules.ts";
import { type ErrorOf, handleWithErrors, withErrorsAfterAppend } from "./injected_errors.ts";
import { type FaultedRequest, isExempt, selects, selectsClient, subjectsOfRequest } from "./matching.ts";
import { isResponsible, type ResponsibilityParts } from "./responsibility.ts";

interface InjectorParts extends ResponsibilityParts {
  readonly platform: Platform;
  readonly logger: Logger;
  readonly faults: FaultRules;
}

/** A rule that can apply to a request. */
interface Match {
  readonly rule: FaultRule;
  /** The error code for this request's version; NONE for a rule without an error. */
  readonly errorCode: number;
  /** Whether the error refuses the whole request. */
  readonly refusesRequest: boolean;
  readonly subjects: readonly Subject[];
}

interface Call extends FaultedRequest {
  readonly handle: Handler["handle"];
}

/** Returns the handlers with the broker's fault rules in front of those that rules can name. */
export function withFaultRules(broker: InjectorParts, handlers: readonly Handler[]): Handler[] {
  const injector = new FaultInjector(broker, handlers.find(({ api }) => api === leaveGroup)!);
  return handlers.map((handler) => injector.wrap(handler));
}

class FaultInjector {
  readonly #broker: InjectorParts;
  readonly #leaveGroup: Handler;
  readonly #events: EventLog;

  constructor(broker: InjectorParts, leaveGroup: Handler) {
    this.#broker = broker;
    this.#leaveGroup = leaveGroup;
    this.#events = new EventLog({ logger: broker.logger, clock: broker.platform.clock });
  }

  wrap(handler: Handler): Handler {
    const { api, handle } = handler;
    const [name, faultApi] = [...FAULT_APIS].find(([, { key }]) => key === api.key) ?? [];
    if (name === undefined || faultApi === undefined) return handler;
    const { faults, access } = this.#broker;
    return {
      ...handler,
      handle: (request, context) => {
        if (faults.size === 0 || isExempt(access, context)) return handle(request, context);
        const call = { api, faultApi, request, context, handle };
        const matches = this.#matchesOf(call, faults.activeFor(name));
        return matches.length === 0 ? handle(request, context) : this.#handleMatched(call, matches);
      },
    };
  }

  #matchesOf(call: Call, activeRules: readonly FaultRule[]): Match[] {
    const { faultApi, request, context } = call;
    const rules = activeRules.filter((rule) => selectsClient(rule, this.#broker, context));
    if (rules.length === 0) return [];
    const all = subjectsOfRequest(this.#broker, call).filter((one) => isResponsible(this.#broker, call, one));
    return rules.flatMap((rule) => {
      const isForPartitions = faultApi.partitionErrors?.includes(rule.error as ErrorName) === true;
      const needsTopic = isForPartitions && faultApi.selectors.includes("topic");
      const subjects = all.filter((one) => selects(rule, one) && !(needsTopic && one.topic === undefined));
      if (subjects.length === 0) return [];
      const { group } = subjects[0]!;
      const groupType = group === undefined
        ? undefined
        : this.#broker.groups.shards.shardOf(group)?.shard.typeOf(group);
      const errorCode = errorCodeFor(rule, request, { apiVersion: context.apiVersion, groupType });
      if (typeof errorCode === "string") {
        this.#log("a fault rule does not apply to a request", { rule, call, reason: errorCode });
        return [];
      }
      return [{ rule, errorCode, refusesRequest: rule.error !== null && !isForPartitions, subjects }];
    });
  }

  /** No later request of the connection starts before this one has taken effect, or before its response is lost. */
  *#handleMatched(call: Call, matches: readonly Match[]): Steps<unknown> {
    const { connection } = call.context;
    const release = connection.keepRequest?.();
    try {
      const hits = yield* waitFor(this.#claim(call, matches));
      // Closing the connection has released the bytes of the request.
      if (connection.closed) return NO_RESPONSE;
      const result = yield* this.#run(call, hits);
      const response = this.#respond(call, hits, result);
      if (!hits.some(({ rule }) => rule.loseResponse)) return response;
      yield response;
      // The responses to earlier requests are still sent, so that the rule loses no more than it counts.
      connection.drain?.();
      return NO_RESPONSE;
    } finally {
      release?.();
    }
  }

  /** Counts a hit for each rule that applies, and returns those matches. */
  async #claim(call: Call, matches: readonly Match[]): Promise<Match[]> {
    const hits: Match[] = [];
    const taken = new Set<Subject>();
    for (const match of matches) {
      const { rule } = match;
      const subjects = match.subjects.filter((subject) => !taken.has(subject));
      if (subjects.length === 0 || !await this.#broker.faults.claim(rule.id)) continue;
      this.#log("injected a fault", { rule, call, subject: subjects[0]! });
      if (rule.error !== null) call.context.hasInjectedError = true;
      hits.push({ ...match, subjects });
      if (match.refusesRequest) break;
      for (const subject of subjects) taken.add(subject);
    }
    return hits;
  }

  /** Runs the request as far as its errors allow. The result may be a promise of the response. */
  *#run(call: Call, hits: readonly Match[]): Steps<unknown> {
    const { api, request, context, handle } = call;
    const refusal = hits.find(({ refusesRequest }) => refusesRequest);
    if (refusal !== undefined) return yield* this.#refuse(call, refusal.errorCode);
    const errorOf = errorLookup(hits.filter(({ rule }) => !isAfterAppend(rule)));
    const work = errorOf === null
      ? handle(request, context)
      : handleWithErrors(api, request, { broker: this.#broker, handle, context, errorOf });
    return isSteps(work) ? yield* work : work;
  }

  *#refuse({ api, request, context }: Call, errorCode: number): Steps<unknown> {
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) {
      yield* this.#removeMembers(request as MemberRequest, context);
    }
    if ((request as ProduceRequest).acks !== 0) {
      return refusalOf(api, request as never, { errorCode, errorMessage: null });
    }
    context.connection.close();
    return NO_RESPONSE;
  }

  /**
   * Makes UNKNOWN_MEMBER_ID true. The client joins again with a new id, and its old member would block that rebalance
   * until its session expired. Members of share and streams groups keep their ids, and LeaveGroup ignores them.
   */
  *#removeMembers(request: MemberRequest, context: RequestContext): Steps<void> {
    const members = [request, ...request.members ?? []].filter(({ memberId }) => memberId).map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId ?? null,
      reason: "a fault rule returned UNKNOWN_MEMBER_ID",
    }));
    if (members.length === 0) return;
    const { handle, versions } = this.#leaveGroup;
    const leave = { groupId: request.groupId, memberId: "", members };
    yield* outcomeOf(handle(leave, { ...context, apiVersion: versions.max }));
  }

  /** Waits for the handler's response, adds the errors after the append, and delays it. */
  async #respond({ context }: Call, hits: readonly Match[], result: unknown): Promise<unknown> {
    const response = await result;
    if (response === NO_RESPONSE) return response;
    await Promise.all(hits.map(({ rule }) => rule.delayMs > 0 && this.#delay(rule, context)));
    const errorOf = errorLookup(hits.filter(({ rule }) => isAfterAppend(rule)));
    return errorOf === null
      ? response
      : withErrorsAfterAppend(response as ProduceResponse, { broker: this.#broker, errorOf });
  }

  /** Waits for a rule's delay. The wait ends early if the rule is removed or the connection closes. */
  async #delay({ id, delayMs }: FaultRule, { connection }: RequestContext): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = this.#broker.platform.timers.after(delayMs, resolve);
    const cancels = [this.#broker.faults.onRemoved(id, resolve), connection.onClose(resolve)];
    await promise;
    timer.cancel();
    for (const cancel of cancels) cancel();
  }

  #log(
    message: string,
    { rule, call, subject = {}, reason }: { rule: FaultRule; call: Call; subject?: Subject; reason?: string },
  ): void {
    const { topic, partition, group, transactionalId } = subject;
    this.#events.info(message, {
      rule: rule.id,
      api: call.api.name,
      error: rule.error ?? undefined,
      afterAppend: isAfterAppend(rule) || undefined,
      lostResponse: rule.loseResponse || undefined,
      delayMs: rule.delayMs || undefined,
      topic,
      partition,
      group,
      transactionalId,
      reason,
      ...clientFields(call.context),
    }, { subject: rule.id });
  }
}

interface Member {
  readonly memberId?: string | null;
  readonly groupInstanceId?: string | null;
}

/** The fields with which the requests of group members name them. */
interface MemberRequest extends Member {
  readonly groupId: string;
  readonly members?: readonly Member[];
}

/** Returns a function that finds the error of a topic, partition or group; null if no hit has an error. */
function errorLookup(hits: readonly Match[]): ErrorOf | null {
  if (hits.every(({ errorCode }) => errorCode === ErrorCode.NONE)) return null;
  // The caller names only the part of a subject that varies within one request.
  const isSame = (named: Subject, subject: Subject) =>
    Object.entries(named).every(([kind, value]) => subject[kind as keyof Subject] === value);
  return (named) =>
    hits.find(({ subjects }) => subjects.some((subject) => isSame(named, subject)))?.errorCode ??
      ErrorCode.NONE;
}
