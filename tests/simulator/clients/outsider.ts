/** A user whom an ACL excludes from a group. Every broker must enforce the ACL, whatever happens to the cluster. */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { offsetFetch } from "../../../src/common/protocol/messages/09_offset_fetch.ts";
import { createAcls } from "../../../src/common/protocol/messages/30_create_acls.ts";
import {
  AclOperation,
  PatternType,
  PermissionType,
  ResourceType,
} from "../../../src/common/security/acl/names.ts";
import type { ClientOptions } from "./client_context.ts";
import { Session } from "./session.ts";
import { SessionClient } from "./client.ts";

const GROUP = "not-for-outsiders";
const PAUSE_MS = 500;

export class Outsider extends SessionClient {
  readonly #outsider: Session;
  /** Whether the ACL is in force. */
  #isRuled = false;

  constructor(options: ClientOptions) {
    super(options);
    this.#outsider = new Session(options, "outsider");
  }

  get isSettled(): boolean {
    return this.hasProgressed;
  }

  protected async act(): Promise<number> {
    if (this.#isRuled) await this.#knock();
    else this.#isRuled = await this.#rule();
    return this.options.context.pace * PAUSE_MS;
  }

  protected override close(): void {
    super.close();
    this.#outsider.close();
  }

  /** Allows others in the group, and thus excludes everybody else; returns whether that was confirmed. */
  async #rule(): Promise<boolean> {
    const response = await this.session.send(createAcls, {
      creations: [{
        resourceType: ResourceType.GROUP,
        resourceName: GROUP,
        resourcePatternType: PatternType.LITERAL,
        principal: "User:client",
        host: "*",
        operation: AclOperation.READ,
        permissionType: PermissionType.ALLOW,
      }],
    });
    return response?.results[0]?.errorCode === ErrorCode.NONE;
  }

  /** Sends a request that the ACL forbids. A node that lags may not know the ACL until the cluster is healthy. */
  async #knock(): Promise<void> {
    const { context } = this.options;
    const { healedUs, world } = context;
    const isWell = world.scheduler.nowUs >= healedUs;
    const response = await this.#outsider.send(offsetFetch, {
      groupId: GROUP,
      topics: null,
      groups: [{ groupId: GROUP, memberId: null, memberEpoch: -1, topics: null }],
      requireStable: false,
    });
    if (response === null) return;
    const code = response.groups[0]?.errorCode ?? response.errorCode;
    if (code === ErrorCode.GROUP_AUTHORIZATION_FAILED) {
      this.onProgress();
    } else if (isWell && healedUs === context.healedUs) {
      world.findings.report("whom a rule keeps out is refused", `${this.name} was answered ${code}`);
    }
  }
}
