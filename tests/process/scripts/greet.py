#!/usr/bin/python3 -B
"""Greets a node's peer port over TLS, and prints the status with which the node ends the stream.

greet.py PEER_ADDRESS CA CERTIFICATE CLAIMED_ID CLAIMED_ADDRESS

CERTIFICATE is the path without .crt and .key. The greeting names no protocol, so it never starts a real stream.
"""

import sys
from pathlib import Path

import grpc
from decree.v1 import peer_pb2

address, ca, certificate, claimed_id, claimed_address = sys.argv[1:]
files = (ca, f"{certificate}.key", f"{certificate}.crt")
credentials = grpc.ssl_channel_credentials(*(Path(file).read_bytes() for file in files))
frame = peer_pb2.PeerFrame(hello={"from": int(claimed_id), "address": claimed_address})
with grpc.secure_channel(address, credentials, [("grpc.enable_http_proxy", 0)]) as channel:
    try:
        list(channel.stream_stream("/decree.v1.Peer/Exchange")(iter([frame.SerializeToString()]), timeout=50))
    except grpc.RpcError as error:
        print(error.code().name, error.details())
