"""Reads node.py's dialect "backwards": adapter.py schema|link|crash|hang [read-only].

crash and hang fail at their first message. With read-only, the adapter refuses to encode.
"""
import base64
import json
import signal
import sys

MODE = sys.argv[1]
rests: dict[int, bytes] = {}

for line in sys.stdin:
    request = json.loads(line)
    data = base64.b64decode(request.get("bytes", ""))
    written = json.dumps(request.get("message")).encode()[::-1]
    answer: dict[str, object] = {}
    if request["op"] != "start" and MODE in ("crash", "hang"):
        print("the class Vote is missing", file=sys.stderr, flush=True)
        if MODE == "hang":
            signal.pause()
        sys.exit(1)
    elif request["op"] == "encode" and "read-only" in sys.argv:
        answer = {"error": "the class Vote has no encoder"}
    elif (MODE, request["op"]) == ("schema", "decode"):
        answer = {"message": json.loads(data[::-1]) if data.startswith(b"}") and data.count(b"{") == 1 == data.endswith(b"{") else None}
    elif (MODE, request["op"]) == ("schema", "encode"):
        answer = {"bytes": base64.b64encode(written).decode()}
    elif (MODE, request["op"]) == ("link", "read"):
        data, messages = rests.get(request["stream"], b"") + data, []
        while len(data) >= (end := 4 + int.from_bytes(data[:4], "big")):
            messages.append(json.loads(data[4:end][::-1]))
            data = data[end:]
        rests[request["stream"]], answer = data, {"messages": messages}
    elif (MODE, request["op"]) == ("link", "write"):
        answer = {"bytes": base64.b64encode(len(written).to_bytes(4, "big") + written).decode()}
    print(json.dumps(answer), flush=True)
