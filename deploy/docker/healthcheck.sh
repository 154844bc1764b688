#!/bin/bash
# Succeeds if /readyz does, and prints its body. The image has no HTTP client.
set -euo pipefail
exec 3<>"/dev/tcp/127.0.0.1/${DECREED_LISTEN_HTTP##*:}"
printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3
response=$(cat <&3)
echo "${response##*$'\n'}"
[[ $response = "HTTP/1.1 200 "* ]]
