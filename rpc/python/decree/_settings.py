"""Validates a client's arguments, and completes them from the DECREE_* variables."""

import codecs
import os
import re
from collections.abc import Sequence
from pathlib import Path

import grpc

from ._values import checked_seconds

FilePath = str | os.PathLike[str]

_DEFAULT_ENDPOINTS = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003"
_DEFAULT_TIMEOUT = "10s"
_ENDPOINT = re.compile(r"(?:(https?)://)?((?:[\w.-]+|\[[\w:.%]+\]):(\d{1,5}))/?", re.ASCII)
_DURATION_PART = r"(\d+(?:\.\d*)?|\.\d+)(ns|us|ms|s|m|h|d|$)"
_UNIT_SECONDS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1, "": 1, "m": 60, "h": 3600, "d": 86400}
_FILE_BYTES_MAX = 1 << 20


def addresses(endpoints: str | Sequence[str] | None, *, uses_tls: bool) -> list[str]:
    if endpoints is None:
        endpoints = os.environ.get("DECREE_ENDPOINTS", _DEFAULT_ENDPOINTS)
    found = []
    for text in filter(str.strip, endpoints.split(",") if isinstance(endpoints, str) else map(str, endpoints)):
        match = _ENDPOINT.fullmatch(text.strip())
        if not match or not 0 < int(match[3]) < 65536:
            raise ValueError(f"the endpoint {text!r} is not HOST:PORT, with a port from 1 to 65535")
        if match[1] == "https" and not uses_tls:
            raise ValueError(f"the endpoint {text} needs TLS; set cacert to the cluster's CA")
        if match[1] == "http" and uses_tls:
            raise ValueError(f"the endpoint {text} has no TLS, but cacert is set; write https://")
        found.append(match[2])
    if not found:
        raise ValueError("endpoints or DECREE_ENDPOINTS is empty; give HOST:PORT of at least one node")
    return list(dict.fromkeys(found))


def timeout(seconds: float | None) -> float:
    if seconds is None:
        text = os.environ.get("DECREE_TIMEOUT") or _DEFAULT_TIMEOUT
        if not re.fullmatch(f"(?:{_DURATION_PART})+", text):
            raise ValueError(f"DECREE_TIMEOUT is {text!r}, which is not a duration; write it like 500ms or 5s")
        seconds = sum(float(number) * _UNIT_SECONDS[unit] for number, unit in re.findall(_DURATION_PART, text))
    return checked_seconds("timeout", seconds)


def _read_text(name: str, path: FilePath) -> str:
    try:
        with Path(path).open("rb") as file:
            data = file.read(_FILE_BYTES_MAX + 1)
        if len(data) > _FILE_BYTES_MAX:
            raise ValueError(f"{name}: {path} is larger than 1 MiB; check the path")
        is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        return re.sub(r"\r\n?", "\n", data.decode("utf-16" if is_utf16 else "utf-8-sig"))
    except (OSError, UnicodeError) as error:
        raise ValueError(f"{name}: cannot read {path} as a text file: {error}") from None


def _read_pem(name: str, path: FilePath | None, label: str) -> bytes | None:
    path = os.environ.get(f"DECREE_{name.upper()}") if path is None else path
    if not path:
        return None
    text = _read_text(name, path)
    if f"{label}-----" not in text or "ENCRYPTED" in text:
        raise ValueError(f"{name}: {path} holds no unencrypted {label.lower()} in PEM format; convert it with openssl")
    return text.encode()


def credentials(cacert: FilePath | None, cert: FilePath | None, key: FilePath | None) -> grpc.ChannelCredentials | None:
    roots = _read_pem("cacert", cacert, "CERTIFICATE")
    chain = _read_pem("cert", cert, "CERTIFICATE")
    private_key = _read_pem("key", key, "PRIVATE KEY")
    if (chain or private_key) and not (roots and chain and private_key):
        raise ValueError("a client certificate needs all of cacert, cert and key")
    return grpc.ssl_channel_credentials(roots, private_key, chain) if roots else None


def login(user: str | None, password: str | None) -> tuple[str, str] | None:
    user = os.environ.get("DECREE_USER") if user is None else user
    if not user:
        if password:
            raise ValueError("a password needs a user; give user, or set DECREE_USER")
        return None
    if password is None:
        path = os.environ.get("DECREE_PASSWORD_FILE")
        password = _read_text("DECREE_PASSWORD_FILE", path).rstrip("\n") if path else os.environ.get("DECREE_PASSWORD")
    if not password:
        raise ValueError(f"the user {user!r} needs a password; give password, or set DECREE_PASSWORD")
    return user, password
