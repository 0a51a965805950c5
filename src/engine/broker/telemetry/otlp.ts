/**
 * Reads the gauges and sums of an OpenTelemetry `MetricsData` message, which is all that Kafka clients send. The
 * message is read field by field instead of as a whole, so that other work can run in between and its cost is bounded.
 * OpenTelemetry's own packages for JavaScript only write this message.
 */

import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";

type Attributes = readonly (readonly [key: string, value: string])[];

export interface DataPoint {
  readonly name: string;
  /** The attributes of the client as a whole, such as `group_id`. */
  readonly resource: Attributes;
  readonly attributes: Attributes;
  readonly value: number;
  /** Whether the value is a sum that only grows. */
  readonly isCounter: boolean;
  /** Whether the value is the change since the last push. */
  readonly isDelta: boolean;
}

/** The field numbers in opentelemetry/proto/metrics/v1/metrics.proto and common/v1/common.proto. */
const Field = {
  MetricsData: { resourceMetrics: 1 },
  ResourceMetrics: { resource: 1, scopeMetrics: 2 },
  Resource: { attributes: 1 },
  ScopeMetrics: { metrics: 2 },
  Metric: { name: 1, gauge: 5, sum: 7 },
  /** A Gauge has only the first one. */
  Sum: { dataPoints: 1, aggregationTemporality: 2, isMonotonic: 3 },
  NumberDataPoint: { asDouble: 4, asInt: 6, attributes: 7 },
  KeyValue: { key: 1, value: 2 },
  AnyValue: { string: 1, bool: 2, int: 3, double: 4 },
} as const;

const DELTA = 1;
/** The most fields of one message. A push of the default maximum size has a few thousand metrics. */
const MAX_FIELDS = 20_000;
const MAX_POINTS = 50_000;
const MAX_ATTRIBUTES = 32;

/** The fields of one message. A value is decoded only when it is asked for. */
class Message {
  readonly #bytes: Uint8Array;
  readonly #fields: { readonly number: number; readonly type: WireType; readonly at: number }[] = [];

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [number, type] = reader.tag();
      if (type === WireType.StartGroup) throw new Error("unexpected group");
      if (this.#fields.push({ number, type, at: reader.pos }) > MAX_FIELDS) {
        throw new Error("too many fields");
      }
      reader.skip(type);
    }
  }

  /** The values of a repeated message field. */
  *all(number: number): Generator<Message> {
    for (const field of this.#fields) {
      if (field.number !== number || field.type !== WireType.LengthDelimited) continue;
      yield new Message(new BinaryReader(this.#bytes.subarray(field.at)).bytes());
    }
  }

  one(number: number): Message | undefined {
    const bytes = this.scalar(number, WireType.LengthDelimited)?.bytes();
    return bytes && new Message(bytes);
  }

  /** A reader at the value of a field; undefined if the message does not have it. */
  scalar(number: number, type: WireType): BinaryReader | undefined {
    const field = this.#fields.findLast((one) => one.number === number && one.type === type);
    return field && new BinaryReader(this.#bytes.subarray(field.at));
  }

  text(number: number): string | undefined {
    return this.scalar(number, WireType.LengthDelimited)?.string();
  }
}

/** Returns the data points of a push. Throws {@link DecodeError} if the bytes are no such message. */
export function* readDataPoints(bytes: Uint8Array): PlainSteps<DataPoint[]> {
  const points: DataPoint[] = [];
  try {
    for (const ofResource of new Message(bytes).all(Field.MetricsData.resourceMetrics)) {
      const resource = attributesOf(
        ofResource.one(Field.ResourceMetrics.resource)?.all(Field.Resource.attributes),
      );
      for (const scope of ofResource.all(Field.ResourceMetrics.scopeMetrics)) {
        for (const metric of scope.all(Field.ScopeMetrics.metrics)) {
          yield* readMetric(metric, resource, points);
        }
        yield;
      }
      yield;
    }
  } catch (error) {
    throw new DecodeError(`invalid OpenTelemetry metrics: ${messageOf(error)}`);
  }
  return points;
}

function* readMetric(metric: Message, resource: Attributes, into: DataPoint[]): PlainSteps<void> {
  const name = metric.text(Field.Metric.name) ?? "";
  const sum = metric.one(Field.Metric.sum);
  const isCounter = sum?.scalar(Field.Sum.isMonotonic, WireType.Varint)?.bool() === true;
  const isDelta = sum?.scalar(Field.Sum.aggregationTemporality, WireType.Varint)?.int32() === DELTA;
  yield;
  for (const point of (sum ?? metric.one(Field.Metric.gauge))?.all(Field.Sum.dataPoints) ?? []) {
    const value = point.scalar(Field.NumberDataPoint.asDouble, WireType.Bit64)?.double() ??
      Number(point.scalar(Field.NumberDataPoint.asInt, WireType.Bit64)?.sfixed64());
    const attributes = attributesOf(point.all(Field.NumberDataPoint.attributes));
    if (into.push({ name, resource, attributes, value, isCounter, isDelta }) > MAX_POINTS) {
      throw new Error("too many data points");
    }
    yield;
  }
}

function attributesOf(pairs: Iterable<Message> = []): Attributes {
  const attributes: [string, string][] = [];
  for (const pair of pairs) {
    const any = pair.one(Field.KeyValue.value);
    const value = any?.text(Field.AnyValue.string) ??
      any?.scalar(Field.AnyValue.int, WireType.Varint)?.int64() ??
      any?.scalar(Field.AnyValue.bool, WireType.Varint)?.bool() ??
      any?.scalar(Field.AnyValue.double, WireType.Bit64)?.double() ?? "";
    if (attributes.push([pair.text(Field.KeyValue.key) ?? "", String(value)]) > MAX_ATTRIBUTES) {
      throw new Error("too many attributes");
    }
  }
  return attributes;
}
