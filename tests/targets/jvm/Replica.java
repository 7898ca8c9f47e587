import java.io.*;
import java.net.*;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.*;
import java.security.SecureRandom;
import java.util.*;
import java.util.concurrent.*;
import java.util.regex.*;

/**
 * java Replica ID|client [spin|count]: a replica of small-pbft.lua, or the load. A thread for each socket, and an executor for the
 * timers. With the second argument, replica 2 has a thread that never waits and makes no system call.
 */
public class Replica {
    static final int N = 4, QUORUM = 3, PORT = 7000, CLIENT = 128, QUEUED_MAX = 1000, HISTORY_MAX = 100;
    static final long VIEW_TIMEOUT_MS = 2000, TICK_MS = 250, PACE_MS = 200;
    static final SecureRandom RANDOM = new SecureRandom();
    static volatile long count;

    /** lock: 1 + the view in which the value was locked; 0 for no lock. */
    record Message(String kind, int node, int view, int seq, String value, int lock) {
        static final Pattern LINE = Pattern.compile(
            "\\{\"kind\":\"(\\w+)\",\"node\":(\\d{1,9}),\"view\":(\\d{1,9}),\"seq\":(\\d{1,9}),\"value\":\"(\\w*)\",\"lock\":(\\d{1,9}),.*");

        static Optional<Message> parse(String line) {
            return LINE.matcher(line).results().findFirst().map(m -> new Message(m.group(1), Integer.parseInt(m.group(2)),
                Integer.parseInt(m.group(3)), Integer.parseInt(m.group(4)), m.group(5), Integer.parseInt(m.group(6))));
        }

        byte[] encode() {
            return ("{\"kind\":\"" + kind + "\",\"node\":" + node + ",\"view\":" + view + ",\"seq\":" + seq + ",\"value\":\"" + value
                + "\",\"lock\":" + lock + ",\"time\":" + System.currentTimeMillis() + ",\"nonce\":\"" + randomHex(8) + "\"}\n").getBytes();
        }
    }

    record Slot(String kind, int view, String value) {}

    static String randomHex(int size) {
        byte[] bytes = new byte[size];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /** Starts a thread that sends to one replica, and returns its queue. A message that cannot be sent is lost. */
    static BlockingQueue<Message> link(int peer) {
        BlockingQueue<Message> queue = new LinkedBlockingQueue<>(QUEUED_MAX);
        new Thread(() -> {
            while (true) {
                try (Socket socket = new Socket()) {
                    Message first = queue.take();
                    socket.connect(new InetSocketAddress("10.5.0." + (peer + 1), PORT), 1000);
                    for (Message m = first; ; m = queue.take()) socket.getOutputStream().write(m.encode());
                } catch (IOException | InterruptedException e) {
                    System.err.println("link to " + peer + ": " + e);
                }
            }
        }).start();
        return queue;
    }

    final int me;
    final FileChannel journal;
    final Map<Integer, BlockingQueue<Message>> links = new TreeMap<>();
    final List<String> log = new ArrayList<>();
    final Set<String> pending = new LinkedHashSet<>();
    final Map<String, Message> said = new TreeMap<>(); // by kind: in this view, for the next sequence number
    final Map<Integer, Map<Slot, Set<Integer>>> heard = new HashMap<>(); // senders, by sequence number
    final int[] views = new int[N];
    int lock, idleTicks, waitedTicks;
    String locked = "";

    Replica(int me) throws IOException {
        this.me = me;
        Path path = Path.of("journal-" + me);
        journal = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        for (String line : Files.readAllLines(path)) Message.parse(line).ifPresent(this::apply);
        for (int peer = 0; peer < N; peer++) if (peer != me) links.put(peer, link(peer));
    }

    int seq() { return log.size() + 1; }

    /** The latest view that so many replicas have reached. */
    int viewOf(int count) { return Arrays.stream(views).sorted().toArray()[N - count]; }

    void broadcast(Message m) { links.values().forEach(link -> link.offer(m)); }

    void note(Message m) {
        heard.computeIfAbsent(m.seq, k -> new LinkedHashMap<>())
            .computeIfAbsent(new Slot(m.kind, m.view, m.value), k -> new HashSet<>()).add(m.node);
    }

    void adoptLock(int newer, String value) {
        if (newer > lock) { lock = newer; locked = value; }
    }

    /** Changes the state by a message of the journal. */
    void apply(Message m) {
        if (m.kind.equals("decided")) {
            heard.remove(m.seq);
            log.add(m.value);
            pending.remove(m.value);
            said.clear();
            lock = idleTicks = waitedTicks = 0;
            locked = "";
            System.out.println("decided " + m.seq + " " + m.value);
            return;
        }
        if (m.kind.equals("view_change")) { said.clear(); views[me] = m.view; waitedTicks = 0; }
        if (m.kind.equals("commit")) adoptLock(m.view + 1, m.value);
        said.put(m.kind, m);
        note(m);
    }

    void say(String kind, int view, String value) {
        Message m = new Message(kind, me, view, seq(), value, lock);
        try {
            journal.write(ByteBuffer.wrap(m.encode()));
            journal.force(false);
        } catch (IOException e) {
            System.err.println("journal: " + e);
            Runtime.getRuntime().halt(1);
        }
        apply(m);
        if (!kind.equals("decided")) broadcast(m);
    }

    /** Does one thing that is due. Returns false if nothing is. */
    boolean step() {
        int view = views[me];
        for (var entry : heard.getOrDefault(seq(), Map.of()).entrySet()) {
            Slot s = entry.getKey();
            int count = entry.getValue().size();
            boolean isPrepared = s.kind.equals("prepare") && count >= QUORUM;
            if (isPrepared) adoptLock(s.view + 1, s.value);
            if (s.kind.equals("commit") && count >= QUORUM || s.kind.equals("decided") && count > N - QUORUM) {
                say("decided", 0, s.value);
                return true;
            }
            boolean isAcceptable = s.kind.equals("propose") && entry.getValue().contains(view % N) && (lock == 0 || locked.equals(s.value));
            String vote = isPrepared ? "commit" : "prepare";
            if ((isPrepared || isAcceptable) && s.view == view && !said.containsKey(vote)) {
                say(vote, view, s.value);
                return true;
            }
        }
        if (view % N != me || said.containsKey("propose") || viewOf(QUORUM) < view || lock == 0 && pending.isEmpty()) return false;
        say("propose", view, lock > 0 ? locked : pending.iterator().next());
        return true;
    }

    synchronized void receive(Message m) {
        if (m.kind.equals("request")) {
            if (!log.contains(m.value)) pending.add(m.value);
        } else if (links.containsKey(m.node) && m.seq > 0) {
            views[m.node] = Math.max(views[m.node], m.view);
            if (m.kind.equals("status") || m.kind.equals("view_change")) {
                if (m.seq == seq()) adoptLock(m.lock, m.value);
                for (int seq = m.seq; seq < Math.min(seq(), m.seq + HISTORY_MAX); seq++)
                    links.get(m.node).offer(new Message("decided", me, 0, seq, log.get(seq - 1), 0));
            } else if (m.seq >= seq()) note(m);
            if (viewOf(2) > views[me]) say("view_change", viewOf(2), locked); // one of the two is correct
        }
        while (step()) continue;
    }

    synchronized void tick() {
        waitedTicks = pending.isEmpty() || viewOf(QUORUM) < views[me] ? 0 : waitedTicks + 1;
        if (waitedTicks * TICK_MS > VIEW_TIMEOUT_MS) say("view_change", views[me] + 1, locked);
        if (++idleTicks < 2) return;
        broadcast(new Message("status", me, views[me], seq(), locked, lock));
        said.values().forEach(this::broadcast);
        pending.stream().limit(1).forEach(value -> broadcast(new Message("request", me, 0, 0, value, 0)));
    }

    void serve(Socket socket) {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream()))) {
            for (String line; (line = in.readLine()) != null; ) Message.parse(line).ifPresent(this::receive);
        } catch (IOException e) {
            System.err.println("connection: " + e);
        }
    }

    public static void main(String[] args) throws IOException {
        ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
        if (args[0].equals("client")) {
            var links = List.of(link(0), link(1), link(2), link(3));
            timers.scheduleWithFixedDelay(() -> {
                Message request = new Message("request", CLIENT, 0, 0, randomHex(32), 0);
                links.forEach(link -> link.offer(request));
            }, 0, PACE_MS, TimeUnit.MILLISECONDS);
            return;
        }
        Replica replica = new Replica(Integer.parseInt(args[0]));
        if (args.length > 1 && replica.me == 2)
            new Thread(args[1].equals("count") ? () -> { while (true) count++; } : () -> { while (true) continue; }).start();
        try (ServerSocket server = new ServerSocket(PORT)) {
            timers.scheduleWithFixedDelay(replica::tick, RANDOM.nextLong(TICK_MS), TICK_MS, TimeUnit.MILLISECONDS);
            while (true) {
                Socket socket = server.accept();
                new Thread(() -> replica.serve(socket)).start();
            }
        }
    }
}
