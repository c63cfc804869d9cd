"""Records and replays the requests of http.client, on which urllib, requests and botocore rest, httpx and aiohttp."""

from __future__ import annotations

import asyncio
import contextlib
import datetime
import functools
import http.client
import io
import socket
import sys
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

from .patching import give_each_caller_its_own, installed, wrap
from .recorder import Recorder
from .services import Services
from .setting import Setting
from .tape import Exchange

_HTTPX: tuple[str, ...] = ("httpx", "httpx2")
# A test may replace the names in the module.
_Connection: Any = http.client.HTTPConnection
_Response: Any = http.client.HTTPResponse


def attach(recorder: Recorder) -> None:
    def note(exchange: Exchange) -> Exchange:
        for tape in recorder.tapes():
            tape.exchanges.append(exchange)
        return exchange

    _record_http_client(note)
    for httpx in filter(None, map(installed, _HTTPX)):
        _record_httpx(httpx, recorder, note)
    if aiohttp := installed("aiohttp"):
        _record_aiohttp(aiohttp, note)
    recorder.adapters.append(_prepare)


def _prepare(setting: Setting) -> None:
    services = Services(setting)
    _replay_http_client(services, setting)
    for httpx in filter(None, map(installed, _HTTPX)):
        _replay_httpx(httpx, services)
    if aiohttp := installed("aiohttp"):
        _replay_aiohttp(aiohttp, services, setting)

    def send(original: Callable[..., Any], session: Any, request: Any, /, **options: Any) -> Any:
        # Libraries such as responses answer above http.client.
        body: Any = request.body.encode() if isinstance(request.body, str) else request.body
        count = functools.partial(services.count_mocked, _describe(request), body if isinstance(body, bytes) else b"")
        return setting.effects.unless_counted(lambda: original(session, request, **options), count)

    if requests := sys.modules.get("requests"):
        wrap(requests.Session, "send", send)


def _describe(request: Any) -> Exchange:
    return Exchange(request.method, str(request.url), list(request.headers.items()))


class _Tee(io.BufferedIOBase):
    """Keeps what a response reads from its connection."""

    def __init__(self, source: Any, kept: bytearray) -> None:
        self._source: Any = source
        self._kept: bytearray = kept

    def _keep(self, data: bytes) -> bytes:
        self._kept.extend(data)
        return data

    def read(self, size: int | None = -1) -> bytes:
        return self._keep(self._source.read(size))

    def read1(self, size: int = -1) -> bytes:
        return self._keep(self._source.read1(size))

    def readline(self, size: int | None = -1) -> bytes:
        return self._keep(self._source.readline(size))

    def fileno(self) -> int:
        return int(self._source.fileno())

    def close(self) -> None:
        self._source.close()
        super().close()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._source, name)


def _record_http_client(note: Callable[[Exchange], Exchange]) -> None:
    def begin(original: Callable[..., Any], connection: Any, method: str, url: str, *rest: Any, **named: Any) -> Any:
        if url.startswith("/"):
            host: str = connection._tunnel_host or connection.host
            port: int = connection._tunnel_port or connection.port
            scheme: str = "https" if connection.default_port == 443 else "http"
            address: str = f"{scheme}://{f'[{host}]' if ':' in host else host}:{port}"
        else:
            address = ""
        connection._holdfast_exchange = note(Exchange(method, address + url))
        return original(connection, method, url, *rest, **named)

    def header(original: Callable[..., Any], connection: Any, name: Any, *values: Any) -> Any:
        texts: list[str] = [one.decode("latin-1") if isinstance(one, bytes) else str(one) for one in (name, *values)]
        if exchange := vars(connection).get("_holdfast_exchange"):
            exchange.headers.append((texts[0], " ".join(texts[1:])))
        return original(connection, name, *values)

    def respond(original: Callable[..., Any], connection: Any) -> Any:
        usual: Any = connection.response_class

        def response(*arguments: Any, **named: Any) -> Any:
            made: Any = usual(*arguments, **named)
            made.fp = _Tee(made.fp, connection._holdfast_exchange.reply)
            return made

        connection.response_class = response if "_holdfast_exchange" in vars(connection) else usual
        try:
            return original(connection)
        finally:
            connection.response_class = usual

    wrap(_Connection, "putrequest", begin)
    wrap(_Connection, "putheader", header)
    wrap(_Connection, "getresponse", respond)


class _Replayed(socket.socket):
    """Takes a request in the place of a connection. It has an idle peer, because clients wait on its descriptor."""

    def __init__(self, reply: Callable[[bytes], bytes]) -> None:
        near, self._peer = socket.socketpair()
        super().__init__(fileno=near.detach())
        self._reply: Callable[[bytes], bytes] = reply
        self._sent: bytearray = bytearray()

    def sendall(self, data: Any, flags: int = 0, /) -> None:
        self._sent.extend(data)

    def makefile(self, *_: Any, **named: Any) -> Any:
        sent, self._sent = self._sent, bytearray()
        return io.BufferedReader(io.BytesIO(self._reply(bytes(sent.partition(b"\r\n\r\n")[2]))))


def _replay_http_client(services: Services, setting: Setting) -> None:
    def redirect(connection: Any) -> None:
        def connect() -> None:
            connection.sock = _Replayed(lambda body: services.reply(connection._holdfast_exchange, body))
            connection.is_verified = True

        # Each subclass has its own `connect`.
        connection.connect = connect
        connection.sock = None

    def create(original: Callable[..., Any], connection: Any, /, *arguments: Any, **named: Any) -> None:
        original(connection, *arguments, **named)
        redirect(connection)

    wrap(_Connection, "__init__", create)
    for connection in setting.instances(_Connection):
        redirect(connection)


def _record_httpx(httpx: Any, recorder: Recorder, note: Callable[[Exchange], Exchange]) -> None:
    class Tee(httpx.SyncByteStream, httpx.AsyncByteStream):  # type: ignore[misc]
        def __init__(self, source: Any, kept: bytearray) -> None:
            self._source: Any = source
            self._kept: bytearray = kept

        def __iter__(self) -> Iterator[bytes]:
            for part in self._source:
                self._kept.extend(part)
                yield part

        async def __aiter__(self) -> AsyncIterator[bytes]:
            async for part in self._source:
                self._kept.extend(part)
                yield part

        def close(self) -> None:
            self._source.close()

        async def aclose(self) -> None:
            await self._source.aclose()

    def keep(exchange: Exchange, response: Any) -> Any:
        if recorder.tapes():
            framing: tuple[bytes, ...] = (b"transfer-encoding", b"content-length")
            headers: list[bytes] = [b"%b: %b" % one for one in response.headers.raw if one[0].lower() not in framing]
            exchange.reply.extend(b"\r\n".join([b"HTTP/1.1 %d " % response.status_code, *headers, b"", b""]))
            response.stream = Tee(response.stream, exchange.reply)
        return response

    def send(original: Callable[..., Any], transport: Any, request: Any) -> Any:
        return keep(note(_describe(request)), original(transport, request))

    async def send_async(original: Callable[..., Any], transport: Any, request: Any) -> Any:
        return keep(note(_describe(request)), await original(transport, request))

    wrap(httpx.HTTPTransport, "handle_request", send)
    wrap(httpx.AsyncHTTPTransport, "handle_async_request", send_async)


def _replay_httpx(httpx: Any, services: Services) -> None:
    def answer(request: Any, body: bytes) -> Any:
        with _Replayed(lambda _: services.reply(_describe(request), body)) as connection:
            parsed: Any = _Response(connection, method=request.method)
        try:
            parsed.begin()
        except ConnectionError as error:
            raise httpx.ReadError(str(error), request=request) from None
        return httpx.Response(parsed.status, headers=parsed.getheaders(), stream=httpx.ByteStream(parsed.read()))

    def send(original: Callable[..., Any], client: Any, request: Any) -> Any:
        if services.knows(_describe(request)):
            return _complete(client, request, answer(request, request.read()))
        response: Any = original(client, request)
        services.count_mocked(_describe(request), request.read())
        return response

    async def send_async(original: Callable[..., Any], client: Any, request: Any) -> Any:
        if services.knows(_describe(request)):
            return _complete(client, request, answer(request, await request.aread()))
        response: Any = await original(client, request)
        services.count_mocked(_describe(request), await request.aread())
        return response

    wrap(httpx.Client, "_send_single_request", send)
    wrap(httpx.AsyncClient, "_send_single_request", send_async)


def _complete(client: Any, request: Any, response: Any) -> Any:
    """Do what a client of httpx does with the response of its transport."""
    response.request = request
    response.elapsed = datetime.timedelta()
    client.cookies.extract_cookies(response)
    return response


def _record_aiohttp(aiohttp: Any, note: Callable[[Exchange], Exchange]) -> None:
    async def send(original: Callable[..., Any], request: Any, connection: Any) -> Any:
        connection.protocol._holdfast_reply = note(_describe(request)).reply
        return await original(request, connection)

    def receive(original: Callable[..., Any], protocol: Any, data: bytes) -> Any:
        with contextlib.suppress(AttributeError):  # A proxy answers before any request.
            protocol._holdfast_reply.extend(data)
        return original(protocol, data)

    wrap(aiohttp.ClientRequest, "send", send)
    wrap(aiohttp.client_proto.ResponseHandler, "data_received", receive)


def _replay_aiohttp(aiohttp: Any, services: Services, setting: Setting) -> None:
    async def connect(_: Callable[..., Any], connector: Any, *arguments: Any, **named: Any) -> Any:
        near, far = socket.socketpair()
        protocol: Any = (await asyncio.get_running_loop().create_connection(connector._factory, sock=near))[1]
        protocol._holdfast_peer = far
        return protocol

    async def send(original: Callable[..., Any], request: Any, connection: Any) -> Any:
        body: Any = getattr(request.body, "_value", b"")
        response: Any = await original(request, connection)
        protocol: Any = connection.protocol
        protocol.force_close()
        if reply := services.reply(_describe(request), body if isinstance(body, bytes) else b""):
            protocol.data_received(reply)
        protocol._holdfast_peer.close()
        return response

    wrap(aiohttp.TCPConnector, "_create_connection", connect)
    wrap(aiohttp.ClientRequest, "send", send)
    # A session belongs to the loop that has made it.
    for session in setting.instances(aiohttp.ClientSession):
        options: dict[str, Any] = {"headers": session.headers, "raise_for_status": session.raise_for_status}
        give_each_caller_its_own(session, functools.partial(aiohttp.ClientSession, session._base_url, **options))
