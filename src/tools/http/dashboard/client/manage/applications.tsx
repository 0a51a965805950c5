/** @jsxImportSource preact */
/**
 * Shows the stream applications ("programs" in the API) that brokers run, with their state and output. The user can
 * pause, resume and remove an application.
 */

import type { OutputOf } from "../../../../admin/operation.ts";
import type { listPrograms, programLogs } from "../../../../admin/applications.ts";
import { visible, visibleLines } from "../../../../../common/core/text/visible.ts";
import { path } from "../api.ts";
import { timestamp, UNKNOWN } from "../format.ts";
import { Chip, Empty, Loaded, Note, PageHead, Panel, type Tone } from "../parts/basics.tsx";
import { DeleteButton, OperationButton } from "../parts/operation.tsx";
import { List, ListPanel } from "../parts/table.tsx";
import { useResponse } from "../state/response.ts";
import { hrefOf } from "../state/route.ts";
import { runsApplications } from "../state/view.ts";

const REFRESH_MS = 3_000;

type Listing = OutputOf<typeof listPrograms>;
type Application = Listing["programs"][number];

const tones: Readonly<Record<string, Tone>> = { running: "good", failing: "bad", paused: "plain" };
const stateOf = ({ state }: { state: string }) => <Chip tone={tones[state] ?? "warn"}>{state}</Chip>;
const linkTo = ({ name }: { name: string }) => <a href={hrefOf(["programs", name])}>{name}</a>;

const useApplications = () =>
  useResponse<Listing>(runsApplications.value ? "/programs" : null, { everyMs: REFRESH_MS });

function Instances({ programs }: { programs: readonly Application[] }) {
  const rows = programs.flatMap(({ name, brokers }) => brokers.map((one) => ({ name, ...one })));
  return (
    <ListPanel
      label="Deployed applications"
      rows={rows}
      keyOf={({ name, id }) => `${name}/${id}`}
      columns={[
        { head: "Application", cell: ({ name }) => <a href={hrefOf(["groups", name])}>{name}</a> },
        { head: "Broker", number: "id", format: String },
        { head: "State", cell: stateOf },
        { head: "Tasks", cell: ({ tasks }) => tasks.join(", ") },
        { head: "Last error", class: "wrap", cell: ({ reason, lastError }) => reason ?? lastError ?? "" },
      ]}
    />
  );
}

/**
 * Shows the instances of all applications, or of the application `only`. Shows nothing to a user who may not see
 * applications.
 */
export function Applications({ only }: { only?: string }) {
  const programs = useApplications().response?.programs.filter(({ name }) => (only ?? name) === name) ?? [];
  return (
    <>
      {programs.filter(({ state }) => state === "paused").map((one) => (
        <Note key={one.name}>The application {linkTo(one)} is paused.</Note>
      ))}
      <Instances programs={programs} />
    </>
  );
}

export function ApplicationList() {
  const listing = useApplications();
  const none = (
    <Empty title="No applications">
      <p class="quiet">
        Brokers with <code>stream.deploy.enable=true</code> run the applications that you deploy with{" "}
        <code>sluice stream deploy</code>.
      </p>
    </Empty>
  );
  return (
    <>
      <PageHead title="Stream applications" lead="The applications that are deployed to the brokers." />
      {!runsApplications.value || listing.response?.programs.length === 0
        ? <Panel>{none}</Panel>
        : (
          <Loaded of={listing}>
            {({ programs }) => (
              <Panel flush>
                <List
                  label="Stream applications"
                  rows={programs}
                  keyOf="name"
                  columns={[
                    { head: "Application", cell: linkTo },
                    { head: "State", cell: stateOf },
                    { head: "Deployed by", cell: ({ deployedBy }) => deployedBy ?? UNKNOWN },
                    { head: "Deployed at", cell: ({ deployedAt }) => timestamp(Date.parse(deployedAt)) },
                    { head: "Reason", class: "wrap", cell: "reason" },
                  ]}
                />
              </Panel>
            )}
          </Loaded>
        )}
    </>
  );
}

export function ApplicationPage({ name }: { name: string }) {
  const listing = useApplications();
  const logs = useResponse<OutputOf<typeof programLogs>>(`${path("programs", name, "logs")}?last=500`, {
    everyMs: REFRESH_MS,
  });
  const application = listing.response?.programs.find((one) => one.name === name);
  const [label, operation] = application?.state === "paused"
    ? ["Resume", "resumeProgram"]
    : ["Pause", "pauseProgram"];
  const lead = application && (
    <span class="row">
      {stateOf(application)} <a href={hrefOf(["groups", name])}>Lag, stores and topology</a>
    </span>
  );
  return (
    <>
      <PageHead title={name} crumb={{ label: "Stream applications", href: "#/programs" }} lead={lead}>
        {application && (
          <>
            <OperationButton
              label={label}
              title={`${label} ${name}`}
              operation={operation}
              given={{ program: name }}
            />
            <DeleteButton
              label="Remove"
              name={name}
              operation="removeProgram"
              given={{ program: name }}
              list="programs"
            />
          </>
        )}
      </PageHead>
      <div class="stack">
        {listing.response && !application && (
          <Note tone="warn">This application is not deployed. It may have been removed.</Note>
        )}
        {application && <Instances programs={[application]} />}
        <Panel title="Output" aside="the last 500 lines">
          <Loaded of={logs}>
            {({ lines }) => (
              <pre>
                {lines.map((one) => `${timestamp(one.timestamp)} broker ${visible(one.broker)}: ${visibleLines(one.text)}`).join("\n") || "No output."}
              </pre>
            )}
          </Loaded>
        </Panel>
      </div>
    </>
  );
}
