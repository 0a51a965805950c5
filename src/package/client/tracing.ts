/**
 * Spans for sending and processing, by OpenTelemetry's conventions for messaging. The application passes its own copy
 * of `@opentelemetry/api`, so the client depends on nothing.
 */

import type { ReceivedRecord, Sent } from "./index.d.cts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Rule } from "../../common/core/input/rules.ts";
import { VERSION } from "../../common/core/version.ts";
import { bytesOfText } from "../../common/serdes/small_bytes.ts";
import { throwPublic } from "./calls.ts";

type Attributes = Record<string, string | number | boolean | undefined>;
type Carrier = Record<string, string | null | undefined>;
type Context = object;

interface Span {
  spanContext(): object;
  setAttributes(attributes: Attributes): unknown;
  setStatus(status: { code: number; message: string }): unknown;
  recordException(error: Error | string): void;
  end(): void;
}

interface Tracer {
  startSpan(name: string, options: object, parent: Context): Span;
}

/** The part of `@opentelemetry/api` that is used. */
export interface TelemetryApi {
  readonly ROOT_CONTEXT: Context;
  readonly context: { active(): Context; with<T>(context: Context, run: () => T): T };
  readonly propagation: {
    inject(context: Context, carrier: Carrier): void;
    extract(context: Context, carrier: Carrier): Context;
  };
  readonly trace: {
    getTracer(name: string, version: string): Tracer;
    getSpan(context: Context): Span | undefined;
    setSpan(context: Context, span: Span): Context;
  };
}

export const TELEMETRY_API: Rule = [
  'the module "@opentelemetry/api"',
  (value) => typeof Object(value).trace?.getTracer === "function" && Object(value).ROOT_CONTEXT !== undefined,
];

const PRODUCER = 3;
const CONSUMER = 4;
const STATUS_ERROR = 2;

/** The processing of a record or a batch. */
export interface Processing {
  /** Calls the application's code with this span as the active one. */
  run<T>(task: () => T): T;
  fail(error: unknown): void;
  end(): void;
}

export class Tracing {
  readonly #api: TelemetryApi;
  readonly #tracer: Tracer;
  readonly #clientId: string;

  constructor(api: TelemetryApi, clientId: string) {
    this.#api = api;
    this.#tracer = api.trace.getTracer("sluice/client", VERSION);
    this.#clientId = clientId;
  }

  /** Traces one call of `send`. `store` passes each record through the function that it gets. */
  async send(
    topic: string,
    count: number,
    store: (traced: (record: ProducerRecord) => ProducerRecord) => Promise<Sent[]>,
  ): Promise<Sent[]> {
    const { context, propagation, trace } = this.#api;
    const parent = context.active();
    const attributes = this.#attributes("send", topic, count > 1 ? count : undefined);
    const span = this.#tracer.startSpan(`send ${topic}`, { kind: PRODUCER, attributes }, parent);
    const carrier: Record<string, string> = {};
    propagation.inject(trace.setSpan(parent, span), carrier);
    const added = Object.entries(carrier).map(([key, text]) => ({ key, value: bytesOfText(text) }));
    const hasParent = trace.getSpan(parent) !== undefined;
    try {
      const sent = await store((record) => {
        const { headers = [] } = record;
        const others = headers.filter(({ key }) => !Object.hasOwn(carrier, key));
        // Outside of any span, a record that is passed on stays in its own trace.
        return !hasParent && others.length < headers.length
          ? record
          : { ...record, headers: [...others, ...added] };
      }).catch(throwPublic);
      if (count === 1) span.setAttributes(placeAttributes(sent[0]!));
      return sent;
    } catch (error) {
      markFailed(span, error);
      throw error;
    } finally {
      span.end();
    }
  }

  /** Begins a span that continues the trace of one record, or links to those of a batch. */
  process(
    given: ReceivedRecord<unknown, unknown> | readonly ReceivedRecord<unknown, unknown>[],
    group?: string,
  ): Processing {
    const { context, propagation, trace, ROOT_CONTEXT } = this.#api;
    const records = [given].flat();
    const isBatch = Array.isArray(given);
    const { topic, partition, offset } = records[0]!;
    const origins = records.map(({ headers }) => propagation.extract(ROOT_CONTEXT, headers));
    const links = origins.flatMap((origin) => trace.getSpan(origin) ?? [])
      .map((origin) => ({ context: origin.spanContext() }));
    const attributes = {
      ...this.#attributes("process", topic, isBatch ? records.length : undefined),
      ...placeAttributes({ partition, offset: isBatch ? -1 : offset }),
      "messaging.consumer.group.name": group,
    };
    const parent = isBatch ? ROOT_CONTEXT : origins[0]!;
    const span = this.#tracer.startSpan(`process ${topic}`, { kind: CONSUMER, attributes, links }, parent);
    return {
      run: (task) => context.with(trace.setSpan(parent, span), task),
      fail: (error) => markFailed(span, error),
      end: () => span.end(),
    };
  }

  #attributes(operation: "send" | "process", topic: string, batchSize: number | undefined): Attributes {
    return {
      "messaging.system": "kafka",
      "messaging.operation.name": operation,
      "messaging.operation.type": operation,
      "messaging.destination.name": topic,
      "messaging.client.id": this.#clientId,
      "messaging.batch.message_count": batchSize,
    };
  }
}

function placeAttributes({ partition, offset }: Sent): Attributes {
  return {
    "messaging.destination.partition.id": String(partition),
    "messaging.kafka.offset": offset < 0 ? undefined : offset,
  };
}

function markFailed(span: Span, error: unknown): void {
  const { code, name = "_OTHER" } = Object(error) as { code?: unknown; name?: string };
  span.setAttributes({ "error.type": typeof code === "string" ? code : name });
  span.recordException(Object(error) === error ? error as Error : messageOf(error));
  span.setStatus({ code: STATUS_ERROR, message: messageOf(error) });
}
