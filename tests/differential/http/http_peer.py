"""Servers and clients of aiohttp and grpcio, for compare_http.py. Neither library has types where the linters run."""
import asyncio
import importlib
import logging
import queue
import socket
import ssl
import sys
import threading
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, AsyncIterator, Iterator
from urllib.parse import urlsplit

aiohttp: Any = importlib.import_module("aiohttp")
web: Any = importlib.import_module("aiohttp.web")
grpc: Any = importlib.import_module("grpc")
MESSAGE_MAX = 16 << 20
OPTIONS = [("grpc.max_receive_message_length", MESSAGE_MAX), ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]


def say(line: str) -> None:
    print(line, flush=True)


async def echo_messages(request: Any) -> Any:
    link = web.WebSocketResponse(max_msg_size=MESSAGE_MAX)
    await link.prepare(request)
    async for message in link:
        if request.query_string == "close":
            await link.close(code=4000, message=b"bye")
        else:
            await (link.send_str if message.type == aiohttp.WSMsgType.TEXT else link.send_bytes)(message.data)
    return link


async def answer(request: Any) -> Any:
    first = b""
    if request.path == "/ws":
        return await echo_messages(request)
    if request.path in ("/stream", "/abort"):
        stream = web.StreamResponse(headers={"Content-Type": request.query_string or "text/plain"})
        await stream.prepare(request)
        await stream.write(b"data: 1\n\n")
        if request.path == "/abort":
            request.transport.abort()
        await asyncio.Event().wait()
    if request.path == "/upload":
        first = await request.content.readexactly(1)
        say("seen")
    asked = f"{request.method} {request.path_qs} {request.content_length} {' '.join(request.headers)}"
    response = web.Response(body=first + await request.content.read(), headers={"Asked": asked})
    if "Content-Encoding" in request.headers:
        response.enable_compression(web.ContentCoding.deflate)
    if request.path == "/close":
        response.force_close()
    return response


def answer_call(method: str, messages: Iterator[bytes], context: Any) -> Iterator[bytes]:
    context.set_trailing_metadata([("sum", "1")])
    if method == "Fail":
        context.abort(grpc.StatusCode.NOT_FOUND, "no block: ")
    if method == "Echo":
        yield from messages
        return
    ended = threading.Event()
    is_open = context.add_callback(ended.set)
    if method == "Hang":
        say("seen")
    if is_open:
        ended.wait()
    if method == "Hang":
        say("cancelled")


async def serve() -> None:
    logging.disable()
    secure = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    secure.load_cert_chain("tls.crt", "tls.key")
    application = web.Application()
    application.router.add_route("*", "/{path}", answer)
    runner = web.AppRunner(application)
    await runner.setup()
    listeners = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
    for listener, context in zip(listeners, (None, secure)):
        await web.SockSite(runner, listener, ssl_context=context).start()
    methods = {name: grpc.stream_stream_rpc_method_handler(lambda messages, context, name=name: answer_call(name, messages, context))
               for name in ("Echo", "Fail", "Hang", "Silent")}
    calls = grpc.server(ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("t.S", methods)], options=OPTIONS)
    identity = grpc.ssl_server_credentials([(Path("tls.key").read_bytes(), Path("tls.crt").read_bytes())])
    ports = calls.add_insecure_port("127.0.0.1:0"), calls.add_secure_port("127.0.0.1:0", identity)
    calls.start()
    say(f"h1,ws=http:{listeners[0].getsockname()[1]} h1,ws=https:{listeners[1].getsockname()[1]} "
        f"grpc=http:{ports[0]} grpc=https:{ports[1]}")
    await asyncio.to_thread(sys.stdin.read)


def describe(body: bytes) -> str:
    return f"{len(body)} {zlib.crc32(body)} "


async def upload(body: bytes) -> AsyncIterator[bytes]:
    yield body[:1]
    await asyncio.to_thread(sys.stdin.readline)
    yield body[1:]


async def fetch(session: Any, url: str, mode: str, body: bytes, option: str) -> str:
    name, _, value = option.partition(":")
    async with session.request("POST" if body else "GET", url, data=upload(body) if mode == "upload" else body or None,
                               headers={name: value} if value else {}) as response:
        if mode == "first":
            return f"{response.status} {(await response.content.readline()).decode().strip()}"
        headers = [(name, value) for name, value in response.headers.items() if name != "Date"]
        return f"{response.status} {describe(await response.read())}{headers}"


async def chat(session: Any, url: str, mode: str, body: bytes, option: str) -> str:
    result = ""
    async with session.ws_connect(url, compress=15 * (option == "compress"), autoping=False, max_msg_size=MESSAGE_MAX) as link:
        for _ in range(3 if mode == "chat" else 1):
            await (link.send_str(body.decode()) if mode == "chat" else link.send_bytes(body))
            message = await link.receive()
            if message.type == aiohttp.WSMsgType.CLOSE:
                return f"close {message.data} {message.extra}"
            result += describe(message.data.encode() if message.type == aiohttp.WSMsgType.TEXT else message.data)
        await link.ping()
        result += (await link.receive()).type.name.lower()
    return f"{result} close {link.close_code} {link.compress}"


async def make_request(protocol: str, url: str, mode: str, body: bytes, option: str) -> str:
    connector = aiohttp.TCPConnector(ssl=ssl.create_default_context(cafile="tls.crt"))
    async with aiohttp.ClientSession(connector=connector, auto_decompress=False) as session:
        results = []
        for _ in range(2 if mode == "again" else 1):
            task = asyncio.create_task((chat if protocol == "ws" else fetch)(session, url, mode, body, option))
            if mode == "cancel":
                await asyncio.to_thread(sys.stdin.readline)
                task.cancel()
            try:
                results.append(await asyncio.wait_for(task, 0.2 if mode == "deadline" else None))
            except asyncio.CancelledError:
                return "cancelled"
            except asyncio.TimeoutError:
                return "deadline"
            except aiohttp.ClientError:
                return "broken"
        return " ".join(results)


def make_call(url: str, mode: str, body: bytes, option: str) -> str:
    place, rounds, result = urlsplit(url), 3 if mode == "chat" else 1, ""
    trust = grpc.ssl_channel_credentials(Path("tls.crt").read_bytes())
    messages: queue.Queue[bytes | None] = queue.Queue()
    is_secure = place.scheme == "https"
    with grpc.secure_channel(place.netloc, trust, OPTIONS) if is_secure else grpc.insecure_channel(place.netloc, OPTIONS) as channel:
        messages.put(body)
        call = channel.stream_stream(place.path)(iter(messages.get, None), timeout=0.2 if mode == "deadline" else None,
                                                 compression=grpc.Compression.Deflate if option == "deflate" else
                                                 grpc.Compression.Gzip if option == "compress" else None)
        if mode == "cancel":
            sys.stdin.readline()
            call.cancel()
        try:
            for count, message in enumerate(call, 1):
                result += describe(message)
                messages.put(body if count < rounds else None)
        except grpc.RpcError:
            messages.put(None)
        code = call.code().value[0]
        return f"{result}status {code}" + (f" {call.details()}{call.trailing_metadata()}" if code in (0, 5) else "")  # others name ports


def run_client() -> None:
    while line := sys.stdin.readline():
        protocol, url, mode, file, option = line.split()
        body = b"" if file == "-" else Path(file).read_bytes()
        say(make_call(url, mode, body, option) if protocol == "grpc" else asyncio.run(make_request(protocol, url, mode, body, option)))


if sys.argv[1] == "client":
    run_client()
else:
    asyncio.run(serve())
