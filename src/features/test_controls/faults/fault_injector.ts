/**
 * Applies the fault rules of a test broker in front of its handlers. Other brokers do not use this class at all.
 *
 * Each partition or group of a request gets the oldest rule that selects it, so one request can hit several rules.
 */

import { EventLog } from "../../../common/core/event_log.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isSteps, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode, type ErrorName } from "../../../common/protocol/error_codes.ts";
import { FAULT_APIS, isAfterAppend } from "../../../common/protocol/fault_apis.ts";
import type { Subject } from "../../../common/protocol/message_subjects.ts";
import type { ProduceResponse } from "../../../common/protocol/messages/00_produce.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import type { FaultRule } from "../../../common/protocol/own/test_controls.ts";
import { type Handler, NO_RESPONSE, type RequestContext } from "../../../engine/server/handlers.ts";
import { refusalOf } from "../../../engine/server/refusals.ts";
import { clientFields } from "../../../engine/server/request_log/fields.ts";
import type { Peers } from "../../../engine/broker/peers.ts";
import { API_FAULTS } from "./api_faults.ts";
import { errorCodeFor } from "./conditions.ts";
import { type ConsequenceParts, Consequences } from "./consequences.ts";
import type { FaultRules } from "./fault_rules.ts";
import { type ErrorOf, type Faults, withErrorsAfterAppend } from "./injected_errors.ts";
import { type FaultedRequest, isExempt, selects, selectsClient, subjectsOfRequest } from "./matching.ts";
import { realRefusalsOf, type RefusalParts } from "./real_refusals.ts";
import type { RequestFields } from "./request_fields.ts";
import { isResponsible } from "./responsibility.ts";

interface InjectorParts extends RefusalParts, ConsequenceParts {
  readonly logger: Logger;
  readonly faults: FaultRules;
}

interface InjectorTools {
  /** A Produce handler that counts towards no quota. */
  readonly dryRun: Handler;
  readonly peers: Pick<Peers, "send">;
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
  readonly refusal: Handler["refusal"];
}

/** Returns the handlers with the broker's fault rules in front of those that rules can name. */
export function withFaultRules(
  broker: InjectorParts,
  handlers: readonly Handler[],
  tools: InjectorTools,
): Handler[] {
  const injector = new FaultInjector(broker, handlers, tools);
  return handlers.map((handler) => injector.wrap(handler, API_FAULTS.get(handler.api)));
}

class FaultInjector {
  readonly #broker: InjectorParts;
  readonly #dryRun: Handler;
  readonly #consequences: Consequences;
  readonly #events: EventLog;

  constructor(broker: InjectorParts, handlers: readonly Handler[], { dryRun, peers }: InjectorTools) {
    this.#broker = broker;
    this.#dryRun = dryRun;
    this.#consequences = new Consequences(broker, handlers, peers);
    this.#events = new EventLog({ logger: broker.logger, clock: broker.platform.clock });
  }

  wrap(handler: Handler, declared: Faults | undefined): Handler {
    if (declared === undefined) return handler;
    const { api, handle, refusal } = handler;
    const [name] = [...FAULT_APIS].find(([, { key }]) => key === api.key)!;
    const { faults, access } = this.#broker;
    return {
      ...handler,
      handle: (request, context) => {
        if ((faults.size === 0 && faults.copying === null) || isExempt(access, context)) {
          return handle(request, context);
        }
        const call = { api, faults: declared, request, context, handle, refusal };
        return faults.copying === null ? this.#handle(call, name) : this.#handleAfterCopy(call, name);
      },
    };
  }

  #handle(call: Call, apiName: string): unknown {
    const matches = this.#matchesOf(call, this.#broker.faults.activeFor(apiName));
    return matches.length === 0
      ? call.handle(call.request, call.context)
      : this.#handleMatched(call, matches);
  }

  *#handleAfterCopy(call: Call, apiName: string): Steps<unknown> {
    const { connection } = call.context;
    const release = connection.keepRequest?.();
    try {
      yield this.#broker.faults.copying!;
      if (connection.closed) return NO_RESPONSE;
      const work = this.#handle(call, apiName);
      return isSteps(work) ? yield* work : work;
    } finally {
      release?.();
    }
  }

  #matchesOf(call: Call, activeRules: readonly FaultRule[]): Match[] {
    const { faults, request, context } = call;
    const rules = activeRules.filter((rule) => selectsClient(rule, this.#broker, context));
    if (rules.length === 0) return [];
    const all = subjectsOfRequest(this.#broker, call).filter((one) => isResponsible(this.#broker, call, one));
    return rules.flatMap((rule) => {
      const isForPartitions = faults.partitionErrors?.includes(rule.error as ErrorName) === true;
      const needsTopic = isForPartitions && faults.selectors.includes("topic");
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
      const hits = yield* waitFor(this.#claim(call, yield* this.#withoutRealRefusals(call, matches)));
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

  *#withoutRealRefusals(call: Call, matches: readonly Match[]): Steps<readonly Match[]> {
    if (matches.every(({ rule }) => rule.error === null)) return matches;
    // The batches of earlier pipelined requests are written when this handler first waits.
    yield Promise.resolve();
    if (call.context.connection.closed) return [];
    const isRefused = yield* realRefusalsOf(this.#broker, call, this.#dryRun);
    return matches.map((match) => ({
      ...match,
      subjects: match.subjects.filter((subject) =>
        match.rule.error === null || !isRefused(subject, match.rule)
      ),
    }));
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
      if (rule.error !== null) call.context.isIntercepted = true;
      hits.push({ ...match, subjects });
      if (match.refusesRequest) break;
      for (const subject of subjects) taken.add(subject);
    }
    return hits;
  }

  /** Runs the request as far as its errors allow. The result may be a promise of the response. */
  *#run(call: Call, hits: readonly Match[]): Steps<unknown> {
    const { faults, request, context, handle } = call;
    for (const { rule: { error }, subjects } of hits) {
      if (error === null) continue;
      yield* this.#consequences.apply({
        ...call,
        request: request as RequestFields,
        error: error as ErrorName,
        subjects,
      });
      if (context.connection.closed) return NO_RESPONSE;
    }
    const refusal = hits.find(({ refusesRequest }) => refusesRequest);
    if (refusal !== undefined) return refuseRequest(call, refusal.errorCode);
    const errorOf = errorLookup(hits.filter(({ rule }) => !isAfterAppend(rule)));
    const work = errorOf === null
      ? handle(request, context)
      : faults.inject!(request as never, { broker: this.#broker, handle, context, errorOf });
    return isSteps(work) ? yield* work : work;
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
    this.#events.info(
      message,
      {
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
      },
      { subject: rule.id },
    );
  }
}

/** LeaveGroup returns these errors for each member, if its version has a list of members. */
const MEMBER_ERRORS: readonly number[] = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_INSTANCE_ID];

function refuseRequest(call: Call, errorCode: number): unknown {
  const { api, request, context } = call;
  const { acks, members = [] } = request as RequestFields;
  if (api === leaveGroup && members.length > 0 && MEMBER_ERRORS.includes(errorCode)) {
    return { errorCode: ErrorCode.NONE, members: members.map((member) => ({ ...member, errorCode })) };
  }
  if (acks !== 0) return refusalOf(call, request as never, { errorCode, errorMessage: null });
  context.connection.close();
  return NO_RESPONSE;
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
