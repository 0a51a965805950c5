"""Forms a group of librdkafka consumers: consumers.py BOOTSTRAP PROTOCOL MEMBERS PARTITIONS."""

import os
import sys
import uuid

from confluent_kafka import Consumer

bootstrap, protocol, count, partitions = sys.argv[1:]
config = {"bootstrap.servers": bootstrap, "group.id": f"librdkafka-{uuid.uuid4()}", "group.protocol": protocol}
if protocol == "classic":
    # The range assignor would give nothing to the members beyond the partition count of one topic.
    config["partition.assignment.strategy"] = "roundrobin"
members = [Consumer(config) for _ in range(int(count))]
for member in members:
    member.subscribe(["^company.*"])

sizes = [0]
while min(sizes) == 0 or sum(sizes) < int(partitions):
    for member in members:
        message = member.poll(0.01)
        if message is not None and message.error():
            print(message.error(), file=sys.stderr)
    sizes = [len(member.assignment()) for member in members]

# Closing the members one by one would start further rebalances.
os._exit(0)
