// Servers and clients of Node's http and http2, for compare_http.py.
"use strict";
const crypto = require("crypto"), { once } = require("events"), fs = require("fs"), readline = require("readline");
const http = require("http"), http2 = require("http2"), https = require("https");
const { setTimeout: sleep } = require("timers/promises");

const cert = fs.readFileSync("tls.crt"), key = fs.readFileSync("tls.key");
const input = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();

function answer(request, response) {
  const [path, query] = request.url.split("?"), parts = [];
  switch (path) {
    case "/stream":
      return response.writeHead(200, { "content-type": query }).write("data: 1\n\n");
    case "/hang":
      response.on("close", () => console.log("cancelled"));
      return console.log("seen");
    case "/abort":
      return response.write("half", () => response.destroy(new Error("aborted")));
    case "/refuse":
      return response.writeHead(403).end();
    case "/upload":
      request.once("data", () => console.log("seen"));
      break;
    case "/trailers":
      response.write("body");
      response.addTrailers({ sum: "1" });
      return response.end();
    case "/hints":
      response.writeEarlyHints({ link: "</a>; rel=preload" });
      break;
    case "/push":
      if (request.stream.pushAllowed) response.createPushResponse({ ":path": "/pushed" }, (error, pushed) => pushed.end());
      break;
    case "/close":
      if (request.stream) request.stream.session.close();
      else response.setHeader("connection", "close");
  }
  if (request.headers["content-encoding"]) response.setHeader("content-encoding", request.headers["content-encoding"]);
  response.setHeader("asked", `${request.httpVersion} ${request.method} ${request.url} ${Object.keys(request.headers)}`);
  request.on("data", (part) => parts.push(part)).on("end", () => response.end(Buffer.concat(parts)));
}

async function serve() {
  const servers = [["h1=http", http.createServer(answer)], ["h2=http", http2.createServer(answer)],
    ["h1,h2=https", http2.createSecureServer({ cert, key, allowHTTP1: true }, answer)]];
  for (const [, server] of servers) {
    server.on("checkContinue", (request, response) => {
      if (request.url !== "/refuse") response.writeContinue();
      answer(request, response);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
  }
  console.log(servers.map(([name, server]) => `${name}:${server.address().port}`).join(" "));
  await input.next();
  process.exit();
}

// `link` is a session of HTTP/2, or an agent of HTTP/1.1.
function fetchOnce(link, url, mode, body, option) {
  const [name, value] = option.split(":"), headers = value ? { [name]: value } : {}, method = body ? "POST" : "GET";
  const isHttp2 = !(link instanceof http.Agent);
  const request = isHttp2 ? link.request({ ":method": method, ":path": url.pathname + url.search, ...headers })
    : (url.protocol === "https:" ? https : http).request(url, { method, headers, agent: link });
  return new Promise((resolve) => {
    let interim = "", trailers = {};
    const giveUp = (result) => { resolve(result); request.destroy(); };
    const read = (status, fields, stream) => {
      const parts = [];
      stream.on("error", () => resolve("broken")).on("data", (part) => {
        parts.push(part);
        const text = mode === "first" ? Buffer.concat(parts).toString() : "";
        if (text.includes("\n")) giveUp(`${status} ${text.split("\n")[0]}`);
      }).on("end", () => {
        const got = Buffer.concat(parts), digest = crypto.createHash("sha1").update(got).digest("hex");
        const rest = JSON.stringify([{ ...fields, date: undefined }, stream.trailers ?? trailers]);
        resolve(stream.rstCode ? "broken" : `${interim}${status} ${got.length} ${digest} ${rest}`);
      });
    };
    request.on("error", () => resolve("broken")).on("trailers", (fields) => { trailers = fields; });
    request.on("information", (info) => { interim += `${info.statusCode} `; });
    request.on("headers", (fields) => { interim += `${fields[":status"]} `; });
    request.on("response", (got) => (isHttp2 ? read(got[":status"], got, request) : read(got.statusCode, got.headers, got)));
    if (name === "expect") request.on("continue", () => request.end(body));
    else if (mode === "upload") request.write(body.subarray(0, 1), () => input.next().then(() => request.end(body.subarray(1))));
    else request.end(body);
    if (mode === "cancel") input.next().then(() => giveUp("cancelled"));
    if (mode === "deadline") sleep(200).then(() => giveUp("deadline"));
  });
}

// The request tells the server's events; the server is stopped during the pause.
async function ping(session, url) {
  const send = () => new Promise((resolve) => session.ping((error) => resolve(error ? "broken" : "pong")));
  await once(session, "remoteSettings");
  const first = await send();
  session.request({ ":path": url.pathname }).on("error", () => {});
  await input.next();
  return `${first} ${await Promise.race([send(), sleep(200, "silence")])}`;
}

async function runClient() {
  for (let line; !(line = await input.next()).done;) {
    const [protocol, address, mode, file, option] = line.value.split(" "), url = new URL(address), results = [];
    const body = file === "-" ? undefined : fs.readFileSync(file);
    const link = protocol === "h2" ? http2.connect(url, { ca: cert })
      : new (url.protocol === "https:" ? https : http).Agent({ keepAlive: true, ca: cert });
    let pushed = "";
    link.on("error", () => {}).on("stream", (stream) => { pushed = " pushed"; stream.on("error", () => {}); });
    for (let round = mode === "again" ? 2 : 1; round > 0; round--)
      results.push(await (mode === "ping" ? ping(link, url) : fetchOnce(link, url, mode, body, option)));
    link.destroy();
    console.log(results.join(" ") + pushed);
  }
}

process.argv[2] === "client" ? runClient() : serve();
