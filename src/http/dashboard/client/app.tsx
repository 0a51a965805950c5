/** @jsxImportSource preact */
/** The dashboard's entry point, which selects the screen to show. */

import { render } from "preact";
import { Frame } from "./frame.tsx";
import { Access } from "./manage/access.tsx";
import { Broker } from "./manage/broker.tsx";
import { Connections } from "./manage/connections.tsx";
import { ProgramList, ProgramPage } from "./manage/programs.tsx";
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
import { loadSession, startLive } from "./state/live.ts";
import { followLocation, route } from "./state/route.ts";
import { startTheme } from "./state/theme.ts";

function Nowhere() {
  return (
    <>
      <PageHead title="Nothing here" />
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

function Screen() {
  const [place = "", name] = route.value.path;
  switch (place) {
    case "":
      return <Overview />;
    case "brokers":
      if (name === "connections") return <Connections />;
      return name === undefined ? <Brokers /> : <Broker id={name} />;
    case "schemas":
      return name === undefined ? <Schemas /> : <Subject subject={name} />;
    case "access":
      return <Access tab={name} />;
    case "programs":
      return name === undefined ? <ProgramList /> : <ProgramPage name={name} />;
    case "topics":
      return name === undefined ? <Topics /> : <Topic />;
    case "groups":
      return name === undefined ? <Groups /> : <Group />;
    case "flow":
      return <Flow />;
    case "quorum":
      return <Quorum />;
    case "manual":
      return <Manual />;
    case "laboratory":
      return <Laboratory />;
    default:
      return <Nowhere />;
  }
}

function App() {
  // The key discards the state of a screen when another topic, group or subject opens.
  return (
    <Frame>
      <Screen key={route.value.path.slice(0, 2).join("/")} />
    </Frame>
  );
}

startTheme();
followLocation();
startLive();
void loadSession();
render(<App />, document.body);
