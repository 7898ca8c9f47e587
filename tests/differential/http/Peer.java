// A server of com.sun.net.httpserver and clients of java.net.http, for compare_http.py.
import com.sun.net.httpserver.*;
import java.io.*;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.security.KeyStore;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.zip.CRC32;
import javax.net.ssl.*;

public class Peer {
    static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));

    public static void main(String[] arguments) throws Exception {
        System.setProperty("sun.net.httpserver.nodelay", "true");
        char[] password = "secret".toCharArray();
        KeyStore store = KeyStore.getInstance(new File("tls.p12"), password);
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        keys.init(store, password);
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        if (arguments[0].equals("server"))
            serve(tls);
        for (String line; (line = INPUT.readLine()) != null;)
            System.out.println(makeExchange(tls, line.split(" ")));
        System.exit(0);
    }

    static void serve(SSLContext tls) throws IOException {
        HttpServer plain = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        HttpsServer secure = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        secure.setHttpsConfigurator(new HttpsConfigurator(tls));
        for (HttpServer server : List.of(plain, secure)) {
            server.createContext("/", Peer::answer);
            server.setExecutor(Executors.newCachedThreadPool());
            server.start();
        }
        System.out.println("h1=http:" + plain.getAddress().getPort() + " h1=https:" + secure.getAddress().getPort());
    }

    static void answer(HttpExchange exchange) throws IOException {
        URI asked = exchange.getRequestURI();
        Headers in = exchange.getRequestHeaders(), out = exchange.getResponseHeaders();
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        switch (asked.getPath()) {
        case "/stream", "/abort" -> {
            out.set("Content-Type", Objects.requireNonNullElse(asked.getQuery(), "text/plain"));
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("data: 1\n\n".getBytes());
            exchange.getResponseBody().flush();
            if (asked.getPath().equals("/abort"))
                throw new IOException("aborted");
            return;
        }
        case "/upload" -> {
            body.write(exchange.getRequestBody().read());
            System.out.println("seen");
        }
        case "/close" -> out.set("Connection", "close");
        }
        exchange.getRequestBody().transferTo(body);
        if (in.containsKey("Content-Encoding"))
            out.set("Content-Encoding", in.getFirst("Content-Encoding"));
        out.set("Asked", exchange.getRequestMethod() + " " + asked + " " + new TreeSet<>(in.keySet()));
        exchange.sendResponseHeaders(200, body.size() > 0 ? body.size() : -1);
        body.writeTo(exchange.getResponseBody());
        exchange.close();
    }

    static String describe(byte[] body) {
        CRC32 sum = new CRC32();
        sum.update(body);
        return body.length + " " + sum.getValue() + " ";
    }

    static String makeExchange(SSLContext tls, String[] words) throws Exception {
        HttpClient client = HttpClient.newBuilder().sslContext(tls)
            .version(words[0].equals("h2") ? HttpClient.Version.HTTP_2 : HttpClient.Version.HTTP_1_1).build();
        String mode = words[2];
        byte[] body = words[3].equals("-") ? null : Files.readAllBytes(Path.of(words[3]));
        try {
            if (words[0].equals("ws"))
                return chat(client, URI.create("ws" + words[1].substring(4)), mode, body);
            String result = fetch(client, URI.create(words[1]), mode, body, words[4]);
            return mode.equals("again") ? result + " " + fetch(client, URI.create(words[1]), mode, body, words[4]) : result;
        } catch (ExecutionException | IOException error) {
            return error.getCause() instanceof HttpTimeoutException ? "deadline" : "broken";
        }
    }

    static String fetch(HttpClient client, URI url, String mode, byte[] body, String option) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(url);
        SubmissionPublisher<ByteBuffer> parts = new SubmissionPublisher<>();
        CountDownLatch subscribed = new CountDownLatch(1);
        if (mode.equals("upload"))
            request.POST(HttpRequest.BodyPublishers.fromPublisher(subscriber -> {
                parts.subscribe(subscriber);
                subscribed.countDown();
            }));
        else if (body != null)
            request.POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (mode.equals("deadline"))
            request.timeout(Duration.ofMillis(200));
        if (option.contains(":"))
            request.headers(option.split(":"));
        var coming = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofInputStream());
        if (mode.equals("cancel")) {
            INPUT.readLine();
            return coming.cancel(true) || coming.isCompletedExceptionally() ? "cancelled" : "answered";
        }
        if (mode.equals("upload")) {
            subscribed.await();
            parts.submit(ByteBuffer.wrap(body, 0, 1));
            INPUT.readLine();
            parts.submit(ByteBuffer.wrap(body, 1, body.length - 1));
            parts.close();
        }
        HttpResponse<InputStream> response = coming.get();
        try (InputStream got = response.body()) {
            if (mode.equals("first"))
                return response.statusCode() + " " + new BufferedReader(new InputStreamReader(got)).readLine();
            HttpHeaders headers = HttpHeaders.of(response.headers().map(), (name, value) -> !name.equalsIgnoreCase("date"));
            return response.statusCode() + " " + describe(got.readAllBytes()) + response.version() + headers.map();
        }
    }

    static class Receiver implements WebSocket.Listener {
        final BlockingQueue<String> events = new LinkedBlockingQueue<>();
        final ByteArrayOutputStream message = new ByteArrayOutputStream();

        public void onOpen(WebSocket link) { link.request(Long.MAX_VALUE); }
        public void onError(WebSocket link, Throwable error) { events.add("close broken"); }
        public CompletionStage<?> onPong(WebSocket link, ByteBuffer data) { return add("pong "); }
        public CompletionStage<?> onClose(WebSocket link, int code, String reason) { return add("close " + code + " " + reason); }

        public CompletionStage<?> onText(WebSocket link, CharSequence part, boolean isLast) {
            return onBinary(link, ByteBuffer.wrap(part.toString().getBytes()), isLast);
        }

        public CompletionStage<?> onBinary(WebSocket link, ByteBuffer part, boolean isLast) {
            byte[] bytes = new byte[part.remaining()];
            part.get(bytes);
            message.writeBytes(bytes);
            if (!isLast)
                return null;
            byte[] whole = message.toByteArray();
            message.reset();
            return add(describe(whole));
        }

        CompletionStage<?> add(String event) {
            events.add(event);
            return null;
        }
    }

    static String chat(HttpClient client, URI url, String mode, byte[] body) throws Exception {
        Receiver receiver = new Receiver();
        WebSocket link = client.newWebSocketBuilder().buildAsync(url, receiver).get();
        String result = "";
        for (int round = mode.equals("chat") ? 3 : 1; round > 0; round--) {
            if (mode.equals("chat"))
                link.sendText(new String(body, 0, 9), false).get().sendText(new String(body, 9, body.length - 9), true).get();
            else
                link.sendBinary(ByteBuffer.wrap(body), true).get();
            result += receiver.events.take();
            if (result.contains("close"))
                return result;
        }
        link.sendPing(ByteBuffer.allocate(1)).get();
        result += receiver.events.take();
        link.sendClose(1000, "");
        return result + receiver.events.take();
    }
}
