"""A TCP proxy on loopback whose traffic can be held back."""

import contextlib
import socket
import socketserver
import threading


class PeerProxy(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, test, port, target):
        super().__init__(("127.0.0.1", port), None)
        self.target = ("127.0.0.1", target)
        self.passing = threading.Event()
        self.passing.set()
        self.holds_at = None  # The first data with these bytes clears `passing`.
        threading.Thread(target=self.serve_forever, daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def finish_request(self, request, _address):
        with contextlib.suppress(OSError), socket.create_connection(self.target) as upstream:
            back = threading.Thread(target=self.copy, args=(upstream, request), daemon=True)
            back.start()
            self.copy(request, upstream)
            back.join()

    def copy(self, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                if self.holds_at and self.holds_at in data:
                    self.holds_at = None
                    self.passing.clear()
                self.passing.wait()
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)
