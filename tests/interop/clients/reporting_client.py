"""A producer and a consumer of librdkafka that work until their standard input ends, and so report their metrics."""

import select
import sys

from confluent_kafka import Consumer, Producer, libversion

print(libversion()[0])
topic = sys.argv[2]
config = {"bootstrap.servers": sys.argv[1]}
producer = Producer({**config, "client.id": "writer"})
consumer = Consumer({**config, "client.id": "reader", "group.id": "readers"})
consumer.subscribe([topic])
while not select.select([sys.stdin], [], [], 0)[0]:
    producer.produce(topic, b"x")
    producer.poll(0)
    consumer.consume(100, 0.05)
consumer.close()
