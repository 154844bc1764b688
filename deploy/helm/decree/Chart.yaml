apiVersion: v2
name: decree
description: A Multi-Paxos replicated key-value store
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.23.0-0"
