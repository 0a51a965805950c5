/** The health checks of a node. */

/** The result of one health check. */
export interface HealthCheck {
  /** The name of the check, such as `metadata`, `registration` or `log-directories`. */
  readonly name: string;
  readonly status: "up" | "down";
  /** A human-readable description of the result. */
  readonly detail: string;
  /** Whether the node counts as not ready while this check is down. */
  readonly isNeededForReady: boolean;
}

/** Whether the details of a check may name a topic. */
export type TopicFilter = (topic: string) => boolean;

export interface HealthSource {
  /** Runs all checks. It is cheap enough to be called once a second. */
  checks(isVisible?: TopicFilter): readonly HealthCheck[];
}
