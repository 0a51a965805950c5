/** The schema registry client of commands, whose errors have exit codes. */

import { HttpRegistry, type RegistryAccess } from "../../admin/schemas/http_registry.ts";
import { CommandError, ExitCode } from "../../../common/core/command_error.ts";
import type { Platform } from "../../../common/platform/platform.ts";

/**
 * An error response from the registry. `code` is one of Confluent's error codes, such as 40401 for an unknown subject.
 */
export class RegistryRefusal extends CommandError {
  readonly code: number;

  constructor(message: string, code: number) {
    super(message);
    this.code = code;
  }
}

export class RegistryClient extends HttpRegistry {
  constructor(access: RegistryAccess, platform: Platform) {
    super(access, platform, {
      refused: (message, code) => new RegistryRefusal(message, code),
      unusable: (message) => new CommandError(message),
      unreachable: (message) => new CommandError(message, ExitCode.UNREACHABLE),
      loginAdvice: 'log in with "--user NAME"',
    });
  }
}
