/** @jsxImportSource preact */
/** The dashboard's entry point, which selects the screen to show. */

import { render, type VNode } from "preact";
import { Frame } from "./frame.tsx";
import { Access } from "./manage/access.tsx";
import { Broker } from "./manage/broker.tsx";
import { Mirrors } from "./manage/mirrors.tsx";
import { Connections } from "./manage/connections.tsx";
import { ApplicationList, ApplicationPage } from "./manage/applications.tsx";
import { Schemas, Subject } from "./manage/schemas.tsx";
import { Empty, PageHead, Panel } from "./parts/basics.tsx";
import { Brokers } from "./screens/brokers.tsx";
import { Flow } from "./screens/flow.tsx";
import { Group } from "./screens/groups/group.tsx";
import { Groups } from "./screens/groups/groups.tsx";
import { Laboratory } from "./screens/laboratory.tsx";
import { Manual } from "./screens/manual.tsx";
import { Overview } from "./screens/overview.tsx";
import { Quorum } from "./screens/quorum.tsx";
import { Topic } from "./screens/topics/topic.tsx";
import { Topics } from "./screens/topics/topics.tsx";
import { startLive } from "./state/live.ts";
import { session, startSession } from "./state/session.ts";
import { pageAt, type PageName } from "./state/pages.ts";
import { startQueries } from "./state/response.ts";
import { followLocation, route } from "./state/route.ts";
import { startTheme } from "./state/theme.ts";
import { startChecks } from "./state/findings.ts";

function NotFound() {
  return (
    <>
      <PageHead title="Not found" />
      <Panel>
        <Empty title="This page does not exist">
          <p>
            <a href="#/">Back to the overview</a>
          </p>
        </Empty>
      </Panel>
    </>
  );
}

/**
 * Maps each page to the function that renders it. `name` is the second segment of the URL path, such as a topic name.
 */
const screens: Readonly<Record<PageName, (name: string) => VNode>> = {
  "": () => <Overview />,
  "brokers": () => <Brokers />,
  "mirrors": () => <Mirrors />,
  "brokers/connections": () => <Connections />,
  "brokers/*": (id) => <Broker id={id} />,
  "topics": () => <Topics />,
  "topics/*": () => <Topic />,
  "topics/*/records": () => <Topic />,
  "topics/*/partitions": () => <Topic />,
  "topics/*/clients": () => <Topic />,
  "topics/*/configs": () => <Topic />,
  "groups": () => <Groups />,
  "groups/*": () => <Group />,
  "schemas": () => <Schemas />,
  "schemas/*": (subject) => <Subject subject={subject} />,
  "programs": () => <ApplicationList />,
  "programs/*": (name) => <ApplicationPage name={name} />,
  "access": () => <Access />,
  "access/acls": (tab) => <Access tab={tab} />,
  "access/quotas": (tab) => <Access tab={tab} />,
  "access/check": (tab) => <Access tab={tab} />,
  "flow": () => <Flow />,
  "quorum": () => <Quorum />,
  "manual": () => <Manual />,
  "manual/*": () => <Manual />,
  "manual/*/*": () => <Manual />,
  "laboratory": () => session.value.demo ? <Laboratory /> : <NotFound />,
};

function Screen() {
  const { path } = route.value;
  const page = pageAt(path);
  return page === undefined ? <NotFound /> : screens[page](path[1] ?? "");
}

function App() {
  // The `key` prop makes the screen lose its state when the user opens another topic, group or subject.
  return (
    <Frame>
      <Screen key={route.value.path.slice(0, 2).join("/")} />
    </Frame>
  );
}

startTheme();
followLocation();
startSession();
startQueries();
startLive();
startChecks();
render(<App />, document.body);
