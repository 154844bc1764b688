"""Calls a server's gRPC methods with dictionaries, by the protos of this repository."""

import queue
import subprocess

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from local_cluster import TOP

FILES = [
    *(f"etcd/{name}.proto" for name in ("admin", "auth", "election", "lock")),
    *(f"decree/v1/{name}.proto" for name in ("admin", "auth", "coordination")),
    "grpc/health/v1/health.proto",
    "grpc/reflection/v1alpha/reflection.proto",
]


def load_methods():
    """Maps SERVICE/METHOD to its path and message classes. Without a package, etcd's service wins."""
    command = ["protoc", f"-I{TOP}/proto", "--include_imports", "--descriptor_set_out=/dev/stdout", *FILES]
    pool = descriptor_pool.DescriptorPool()
    factory = message_factory.MessageFactory(pool)
    methods = {}
    for file in descriptor_pb2.FileDescriptorSet.FromString(subprocess.check_output(command)).file:
        pool.Add(file)
        for service in pool.FindFileByName(file.name).services_by_name.values():
            for method in service.methods:
                types = factory.GetPrototype(method.input_type), factory.GetPrototype(method.output_type)
                for name in (service.name, service.full_name):
                    methods.setdefault(f"{name}/{method.name}", (f"/{service.full_name}/{method.name}", *types))
    return methods


METHODS = load_methods()


def prefix(key):
    return {"key": key, "range_end": key[:-1] + bytes([key[-1] + 1])}


class Stream:
    """Any call, as a stream in both directions."""

    def __init__(self, channel, name, metadata=()):
        path, self.request_type, response_type = METHODS[name]
        self.requests = queue.SimpleQueue()
        method = channel.stream_stream(path, self.request_type.SerializeToString, response_type.FromString)
        self.responses = method(iter(self.requests.get, None), timeout=400, metadata=metadata)

    def send(self, **fields):
        self.requests.put(self.request_type(**fields))
        return self

    def receive(self):
        return next(self.responses)

    def close(self):
        self.requests.put(None)
        self.responses.cancel()


class Wire:
    def __init__(self, test, address, options=(), tls=None):
        usual = [("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1)]
        self.test = test
        self.metadata = []
        options = [*usual, ("grpc.enable_http_proxy", 0), *options]
        self.channel = grpc.secure_channel(address, tls, options) if tls else grpc.insecure_channel(address, options)
        test.addCleanup(self.channel.close)

    def log_in(self, user, password):
        self.metadata = [("token", self.call("Auth/Authenticate", name=user, password=password).token)]

    def start(self, method, /, **fields):
        """Returns an iterator over the responses."""
        path, request_type, response_type = METHODS[method]
        call = self.channel.unary_stream(path, request_type.SerializeToString, response_type.FromString)
        return call(request_type(**fields), timeout=120, wait_for_ready=True, metadata=self.metadata)

    def call(self, method, /, **fields):
        """Returns the response, or all responses merged."""
        first, *rest = self.start(method, **fields)
        for response in rest:
            first.MergeFrom(response)
        return first

    def error(self, method, /, **fields):
        """Returns the text of the call's error, or "" if it succeeds."""
        try:
            self.call(method, **fields)
        except grpc.RpcError as error:
            return error.details()
        return ""

    def stream(self, method, metadata=()):
        stream = Stream(self.channel, method, [*self.metadata, *metadata])
        self.test.addCleanup(stream.close)
        return stream

    def watch(self, metadata=(), **create):
        stream = self.stream("Watch/Watch", metadata).send(create_request=create)
        self.test.assertTrue(stream.receive().created)
        return stream

    def fill(self, start, count, **put):
        """Writes `count` keys that begin with `start`."""
        step = max(1, min(128, 1_000_000 // (1 + len(put.get("value", b"")))))
        for first in range(0, count, step):
            keys = [b"%s%07d" % (start, i) for i in range(first, min(count, first + step))]
            self.call("KV/Txn", success=[{"request_put": {"key": key, **put}} for key in keys])
