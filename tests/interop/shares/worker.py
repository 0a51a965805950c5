"""A worker on confluent-kafka's share consumer; see kills_test.ts."""

import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer

bootstrap, group, topic = sys.argv[1:]
consumer = ShareConsumer({"bootstrap.servers": bootstrap, "group.id": group, "share.acknowledgement.mode": "explicit"})
consumer.subscribe([topic])
while True:
    for message in consumer.poll(0.2):
        time.sleep(0.002)
        value = message.value().decode()
        if value.endswith("7") and message.delivery_count() == 1:
            consumer.acknowledge(message, AcknowledgeType.RELEASE)
        else:
            print(value, flush=True)
            consumer.acknowledge(message, AcknowledgeType.ACCEPT)
    consumer.commit_sync()
