/**
 * The metrics that clients report about themselves (KIP-714). This part is always there and only knows whether there
 * is a subscription. The rest is loaded when the first client asks.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import {
  type ConfigResourceKey,
  configResourceKey,
  type MetadataImage,
} from "../../../common/metadata/image.ts";
import type { ClientSample } from "../../../common/metrics/samples.ts";
import type { ReceiverParts, TelemetryReceiver } from "./receiver.ts";

const SUBSCRIPTION = configResourceKey(ConfigResourceType.CLIENT_METRICS, "");

export class Telemetry {
  readonly #parts: ReceiverParts;
  #receiver: TelemetryReceiver | null = null;
  #known: { readonly configs: MetadataImage["configs"]; readonly keys: readonly ConfigResourceKey[] } | null =
    null;

  constructor(parts: ReceiverParts) {
    this.#parts = parts;
  }

  get hasSubscriptions(): boolean {
    return this.#subscriptions().length > 0;
  }

  async receiver(): Promise<TelemetryReceiver> {
    const { TelemetryReceiver } = await import("./receiver.ts");
    return this.#receiver ??= new TelemetryReceiver(this.#parts, () => this.#subscriptions());
  }

  /** The clients that have reported to this broker, and are still connected. */
  clients(): ClientSample[] {
    return this.#receiver?.clients() ?? [];
  }

  /** Returns the configs of each subscription. */
  #subscriptions() {
    const { configs } = this.#parts.metadata.image;
    if (this.#known?.configs !== configs) {
      this.#known = { configs, keys: [...configs.keys()].filter((key) => key.startsWith(SUBSCRIPTION)) };
    }
    return this.#known.keys.map((key) => configs.get(key)!);
  }
}
