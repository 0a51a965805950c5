apiVersion: v2
name: sluice
description: A message broker for Apache Kafka's clients
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.25.0-0"
