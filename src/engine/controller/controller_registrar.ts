/**
 * Registers this controller's endpoints and features in the metadata log (KIP-919).
 *
 * The active controller writes its own registration. A standby sends ControllerRegistration to the leader. Both retry
 * after a failure. `Controller` calls `check` when the leadership or a controller registration changes.
 */

import { SECURITY_PROTOCOLS } from "../../common/config/changes/rules.ts";
import { securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { MetadataVersion, SUPPORTED_FEATURES } from "../../common/metadata/features.ts";
import { metadataVersionOf } from "../../common/metadata/image.ts";
import { featureRanges } from "../../common/metadata/replay/image_snapshot.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { controllerRegistration } from "../../common/protocol/messages/70_controller_registration.ts";
import type { ControllerContext } from "./context.ts";
import { isRefusal } from "./outcome.ts";
import type { QuorumOptions } from "../quorum/options.ts";

const RETRY_MS = 500;

export class ControllerRegistrar {
  readonly #options: QuorumOptions;
  readonly #controller: ControllerContext;
  readonly #incarnationId: Uuid;
  #isBusy = false;
  #isClosed = false;

  constructor(options: QuorumOptions, controller: ControllerContext, incarnationId: Uuid) {
    this.#options = options;
    this.#controller = controller;
    this.#incarnationId = incarnationId;
  }

  /**
   * Registers this controller, unless it is already registered, a registration is in progress, or there is no leader.
   */
  check(): void {
    if (this.#isBusy || this.#isClosed || !this.#isNeeded) return;
    this.#isBusy = true;
    void this.#register().finally(() => this.#isBusy = false);
  }

  close(): void {
    this.#isClosed = true;
  }

  get #isNeeded(): boolean {
    const { quorum, meta, isActive } = this.#controller;
    const { image, leadership } = quorum;
    if (image.controllers.get(meta.nodeId)?.incarnationId === this.#incarnationId) return false;
    return isActive || (leadership.leaderId >= 0 && leadership.leaderId !== meta.nodeId);
  }

  async #register(): Promise<void> {
    const retries = new Retries(this.#options.platform, { backoffMs: RETRY_MS, maxBackoffMs: RETRY_MS });
    while (!this.#isClosed && this.#isNeeded) {
      const reason = this.#controller.isActive ? await this.#registerHere() : await this.#registerAtLeader();
      if (reason === null) return;
      this.#options.logger.debug("could not register this controller yet", { reason });
      await retries.next();
    }
  }

  get #registration() {
    return {
      controllerId: this.#options.meta.nodeId,
      incarnationId: this.#incarnationId,
      zkMigrationReady: false,
      listeners: this.#options.endpoints.map((endpoint) => {
        const protocol = securityProtocolOf(this.#options.config, endpoint.name);
        return { ...endpoint, securityProtocol: SECURITY_PROTOCOLS.indexOf(protocol) };
      }),
      features: featureRanges(SUPPORTED_FEATURES),
      joins: this.#options.joins ?? false,
    };
  }

  /**
   * Writes the registration directly, when this node is the active controller. Returns null on success, or the reason
   * for the failure.
   */
  async #registerHere(): Promise<string | null> {
    const { listeners: endPoints, joins: _, ...rest } = this.#registration;
    const outcome = await this.#controller.write(({ image }) => ({
      records: metadataVersionOf(image) < MetadataVersion.V3_7_IV0
        ? []
        : [{ type: "RegisterControllerRecord", data: { ...rest, endPoints } }],
      result: null,
    }));
    return isRefusal(outcome) ? outcome.message : null;
  }

  async #registerAtLeader(): Promise<string | null> {
    const { transport, config } = this.#options;
    const timeoutMs = config.get("controller.quorum.request.timeout.ms");
    try {
      const { leaderEndpoints } = this.#controller.quorum;
      const response = await transport.send(
        leaderEndpoints,
        controllerRegistration,
        this.#registration,
        timeoutMs,
      );
      return response.errorCode === ErrorCode.NONE
        ? null
        : response.errorMessage ?? String(response.errorCode);
    } catch (error) {
      return messageOf(error);
    }
  }
}
