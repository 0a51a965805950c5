/** @jsxImportSource preact */
/** Getting-started instructions for an empty cluster. */

import { shellWord } from "../../../../../common/core/text/shell_word.ts";
import { Empty, Panel } from "../parts/basics.tsx";
import { session } from "../state/session.ts";
import { brokerViews, isClusterHidden } from "../state/view.ts";

const DEFAULT_ADDRESS = "127.0.0.1:9092";

/** The address of a broker, and the flags with which a command reaches it as the same user. */
export function bootstrap() {
  const broker = brokerViews.value.find(({ isServingPage }) => isServingPage) ?? brokerViews.value[0];
  const address = broker === undefined ? DEFAULT_ADDRESS : `${broker.host}:${broker.port}`;
  const { user } = session.value;
  const option = address === DEFAULT_ADDRESS ? "" : ` --bootstrap ${address}`;
  return { address, option: user === undefined ? option : `${option} --user ${shellWord(user)}` };
}

/** The topic in example commands. A user with limited permissions gets a placeholder, because ACLs decide their names. */
export const exampleTopic = () => isClusterHidden.value ? "TOPIC" : "greetings";

export function FirstRecord() {
  const { address, option } = bootstrap();
  const topic = exampleTopic();
  return (
    <Panel>
      <Empty title="Send the first record">
        <p>
          {isClusterHidden.value
            ? "There is no topic that you may see. Replace TOPIC with a name that you may use."
            : "Nothing has been written yet."}{" "}
          A topic is created when a client first produces to it. These two commands create a topic and read
          it:
        </p>
        <pre>
          {`echo '{"hello":"world"}' | sluice produce ${topic}${option}\nsluice consume ${topic} --from start${option}`}
        </pre>
        <p class="quiet">
          You can use any Kafka client with the bootstrap server <code>{address}</code>.{" "}
          <a href="#/topics">Create a topic here</a> to choose partitions and replicas yourself.
        </p>
      </Empty>
    </Panel>
  );
}
