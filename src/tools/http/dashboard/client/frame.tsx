/** @jsxImportSource preact */
/** The layout around every screen: the logo, the navigation and the connection status. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { messageOf } from "../../../../common/core/errors.ts";
import { visible } from "../../../../common/core/text/visible.ts";
import { logOut } from "./api.ts";
import { Button, Chip, Note, PageHead } from "./parts/basics.tsx";
import { Icon, type IconName } from "./icons.tsx";
import { connection, layout, problem, pulse, refusal } from "./state/live.ts";
import { hasRegistry, isLoggedOut, session } from "./state/session.ts";
import { clock } from "./format.ts";
import { DialogHost } from "./parts/dialog.tsx";
import { outdatedSince } from "./state/response.ts";
import { route } from "./state/route.ts";
import { chooseTheme, type Theme, theme } from "./state/theme.ts";
import { isClusterHidden, isStale, runsApplications, troubles } from "./state/view.ts";
import { followers, MANY_FOLLOWERS } from "./state/tabs.ts";
import { areFindingsHidden, findings } from "./state/findings.ts";

/** The entries of the navigation. `isShown` hides a screen that does not apply to this cluster or user. */
const navigationEntries: readonly {
  readonly path: string;
  readonly label: string;
  readonly icon: IconName;
  isShown?(): boolean;
}[] = [
  { path: "", label: "Overview", icon: "overview" },
  { path: "brokers", label: "Brokers", icon: "brokers" },
  { path: "topics", label: "Topics", icon: "topics" },
  { path: "groups", label: "Groups", icon: "groups" },
  { path: "schemas", label: "Schemas", icon: "schemas", isShown: () => hasRegistry.value },
  { path: "programs", label: "Stream applications", icon: "programs", isShown: () => runsApplications.value },
  { path: "access", label: "Access", icon: "access", isShown: () => !isClusterHidden.value },
  { path: "flow", label: "Flow", icon: "flow" },
  { path: "quorum", label: "Quorum", icon: "quorum", isShown: () => pulse.value?.isQuorumHidden !== true },
  { path: "manual", label: "Manual", icon: "manual" },
  { path: "laboratory", label: "Lab", icon: "laboratory", isShown: () => session.value.demo },
];

const nextTheme: Readonly<Record<Theme, Theme>> = { system: "light", light: "dark", dark: "system" };
const themeIcons: Readonly<Record<Theme, IconName>> = { system: "system", light: "sun", dark: "moon" };

function ThemeButton() {
  const now = theme.value;
  return (
    <Button
      isCompact
      aria-label={`Theme: ${now}. Change to ${nextTheme[now]}`}
      title={`Theme: ${now}`}
      onClick={() => chooseTheme(nextTheme[now])}
    >
      <Icon name={themeIcons[now]} />
    </Button>
  );
}

function Navigation() {
  const [current = ""] = route.value.path;
  const shown = navigationEntries.filter(({ isShown }) => isShown?.() ?? true);
  return (
    <nav class="nav" aria-label="Screens">
      <ul>
        {shown.map(({ path, label, icon }) => (
          <li key={path}>
            <a href={`#/${path}`} aria-current={current === path ? "page" : undefined}>
              <Icon name={icon} />
              {label}
            </a>
          </li>
        ))}
      </ul>
    </nav>
  );
}

/** The cluster's health in one word. */
function HealthStatus() {
  if (isLoggedOut.value) return <Chip tone="warn">Logged out</Chip>;
  if (refusal.value !== null) return <Chip tone="warn">Not allowed</Chip>;
  if (connection.value === "lost") return <Chip tone="warn">No connection</Chip>;
  if (connection.value === "connecting") return <Chip>Connecting</Chip>;
  const [worst] = troubles.value;
  if (worst?.tone === "bad") return <Chip tone="bad">Unhealthy</Chip>;
  if (worst !== undefined || findings.value?.[0]?.status === "wrong") {
    return <Chip tone="warn">Degraded</Chip>;
  }
  if (areFindingsHidden.value) return <Chip>Not checked</Chip>;
  return findings.value === null ? <Chip>Checking</Chip> : <Chip tone="good">Healthy</Chip>;
}

function FollowersNote() {
  if (followers.value < MANY_FOLLOWERS) return null;
  return (
    <div class="lost" role="status">
      {followers.value}{" "}
      tabs follow the records of a topic. Each holds one of the browser's six connections to this server, so
      pages may stop responding. Close some of these tabs.
    </div>
  );
}

/** The reason why the page may be outdated; null if it is current. */
function staleText(): string | null {
  if (connection.value === "lost") {
    return `${problem.value} The page shows the last known state, and keeps retrying.`;
  }
  if (isStale.value) {
    return "The cluster has no active controller. The page shows the last known brokers and leaders.";
  }
  if (outdatedSince.value === null) return null;
  return `Some data could not be refreshed, and is shown as of ${clock(outdatedSince.value)} UTC.`;
}

/** The screen, unless the user may no longer see what it has loaded. */
function Content({ children }: { children: ComponentChildren }) {
  if (isLoggedOut.value) return <PageHead title="Logged out" />;
  if (refusal.value !== null) return <PageHead title="You may not see this" lead={refusal.value} />;
  const stale = staleText();
  return <>{stale !== null && <div class="lost" role="status">{stale}</div>}{children}</>;
}

/** The top bar: the clusters of `sluice dashboard`, and the logged-in user. */
function SessionBar() {
  const { remote, user } = session.value;
  const failure = useSignal<string | null>(null);
  if (isLoggedOut.value || (remote === undefined && user === undefined)) return null;
  return (
    <div class="remote row small">
      {remote !== undefined && (
        <nav class="row" aria-label="Clusters">
          {remote.clusters.map(({ name, href }) => (
            <a
              key={name}
              class="button compact"
              href={href}
              aria-current={name === remote.cluster ? "true" : undefined}
            >
              {name}
            </a>
          ))}
        </nav>
      )}
      {remote?.isReadOnly && <Chip>Read-only</Chip>}
      {user !== undefined && (
        <Button
          isCompact
          onClick={() => logOut().catch((error) => failure.value = messageOf(error))}
        >
          Log out {visible(user)}
        </Button>
      )}
      {failure.value !== null && <Note tone="bad">{`You may still be logged in. ${failure.value}`}</Note>}
    </div>
  );
}

export function Frame({ children }: { children: ComponentChildren }) {
  return (
    <div class={`frame ${session.value.remote?.isReadOnly ? "read-only" : ""}`}>
      <a
        class="skip"
        href="#content"
        onClick={(event) => {
          event.preventDefault();
          document.querySelector("h1")?.focus();
        }}
      >
        Skip to the content
      </a>
      <aside class="side">
        <a class="brand" href="#/">
          <img src={document.querySelector<HTMLLinkElement>('link[rel="icon"]')?.href ?? ""} alt="" />
          Sluice
        </a>
        <Navigation />
        <footer>
          <span role="status">
            <HealthStatus />
          </span>
          <span class="of-cluster">
            {layout.value &&
              `Sluice ${layout.value.software}${
                layout.value.nodeId < 0 ? "" : `, by broker ${layout.value.nodeId}`
              }. Times are UTC.`}
          </span>
          <span>
            <ThemeButton />
          </span>
        </footer>
      </aside>
      <main class="main" id="content">
        <SessionBar />
        <FollowersNote />
        <DialogHost />
        <Content>{children}</Content>
      </main>
    </div>
  );
}
