/** Says which server has an API that a Kafka 2.8 with ZooKeeper lacks. */

const FIRST_OWN_KEY = 1_000;

/** By the first release in which the APIs work without early access. */
const APIS: Readonly<Record<string, readonly string[]>> = {
  "Kafka 3.0 or later": ["DescribeTransactions", "ListTransactions"],
  "Kafka 3.3 or later in KRaft mode": ["DescribeQuorum", "UnregisterBroker"],
  "Kafka 3.7 or later in KRaft mode": ["ListConfigResources"],
  "Kafka 3.9 or later in KRaft mode": ["AddRaftVoter", "RemoveRaftVoter"],
  "Kafka 4.0 or later": ["ConsumerGroupHeartbeat", "ConsumerGroupDescribe"],
  "Kafka 4.2 or later": [
    "ShareGroupHeartbeat",
    "ShareGroupDescribe",
    "ShareFetch",
    "ShareAcknowledge",
    "DescribeShareGroupOffsets",
    "AlterShareGroupOffsets",
    "DeleteShareGroupOffsets",
    "StreamsGroupDescribe",
  ],
};

export function serverWith(
  { key, name }: { readonly key: number; readonly name: string },
): string | undefined {
  if (key >= FIRST_OWN_KEY) return "a current Sluice broker";
  return Object.keys(APIS).find((server) => APIS[server]!.includes(name));
}
