#!/usr/bin/env bash
# Throughput and p99 latency by number of cores, beside etcd. See --help.
exec "$(dirname "$(realpath "${BASH_SOURCE[0]}")")/scale.py" "$@"
