import { truncated } from "../../core/event_log.ts";

const MAX_KEPT_TOPICS = 5;
const MAX_NAME_LENGTH = 249;

/** The APIs that clients call before they produce or consume. */
export const PREPARING_APIS: ReadonlySet<string> = new Set([
  "ApiVersions",
  "FindCoordinator",
  "GetTelemetrySubscriptions",
  "InitProducerId",
  "Metadata",
  "SaslAuthenticate",
  "SaslHandshake",
]);

/**
 * Records how a client describes itself, and the traffic of its connection. The list of open connections shows this
 * data.
 */
export class ConnectionActivity {
  /** The time at which the connection was accepted, in monotonic milliseconds. */
  readonly openedMs: number;
  /** The client id in the last request. */
  clientId: string | null = null;
  /** The name and version that the client gave in ApiVersions (KIP-511). */
  software: string | null = null;
  /** Whether the client has asked for exemption from fault rules. */
  skipsFaults = false;
  lastApi: string | null = null;
  requests = 0;
  /** Whether all requests so far have only prepared the client for producing or consuming. */
  isPreparing = true;
  /** The first topics of the last Metadata request that named any; null if there was no Metadata request. */
  lookedUp: readonly string[] | null = null;
  receivedBytes = 0;
  sentBytes = 0;
  /** The end of the last delay that a quota imposed, in monotonic milliseconds. */
  throttledUntilMs = -Infinity;

  constructor(openedMs: number) {
    this.openedMs = openedMs;
  }

  /** `topics` is null for all topics. Listing them is a purpose of its own, and no preparation. */
  onMetadataRequest(topics: readonly { readonly name: string | null }[] | null): void {
    this.isPreparing &&= topics !== null;
    if (!this.isPreparing || (topics!.length === 0 && this.lookedUp !== null)) return;
    this.lookedUp = topics!.slice(0, MAX_KEPT_TOPICS).flatMap(({ name }) =>
      name?.slice(0, MAX_NAME_LENGTH) ?? []
    );
  }
}

/** Whether a connection's client says that it is Sluice's own. */
export function isSluiceClient({ activity }: { readonly activity?: ConnectionActivity }): boolean {
  return activity?.software?.startsWith("sluice ") ?? false;
}

interface ClientConnection {
  readonly activity: ConnectionActivity;
  readonly remote: { readonly host: string };
}

/** Identifies a client by its host and client id. */
export function clientKeyOf({ remote, activity }: ClientConnection): string {
  return truncated(`${remote.host} ${activity.clientId}`);
}

/** The log fields that describe a client. */
export function clientFieldsOf({ remote, activity }: ClientConnection) {
  return { clientId: activity.clientId, host: remote.host, software: activity.software ?? undefined };
}
