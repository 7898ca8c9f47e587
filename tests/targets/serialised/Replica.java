import java.io.*;
import java.nio.ByteBuffer;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.util.*;
import java.util.concurrent.*;
import javax.net.ssl.*;

/**
 * java Replica ID|client [QUORUM]: a replica of serialised.lua, or the load. Links are mutual TLS. The dialler sends its id in four
 * bytes, and then each message as a length and a serialised object.
 */
public class Replica {
    static final int N = 4, LEADER = 0, CLIENT = 4, PORT = 7000, QUEUED_MAX = 1000, HISTORY_MAX = 100, MESSAGE_MAX = 1 << 16;
    static final long TICK_MS = 250, PACE_MS = 200;
    static final char[] PASSWORD = "secret".toCharArray();

    enum Kind { REQUEST, PROPOSE, PREPARE, COMMIT, STATUS, DECIDED }

    static class Message implements Serializable {
        private static final long serialVersionUID = 1;
        Kind kind;
        int sender;
        long sequence;
        byte[] value, signature; // only votes are signed

        Message(Kind kind, long sequence, byte[] value) {
            this.kind = kind;
            this.sender = me;
            this.sequence = sequence;
            this.value = value;
        }

        boolean isVote() { return kind == Kind.PREPARE || kind == Kind.COMMIT; }

        byte[] signed() { return (kind + " " + sender + " " + sequence + " " + HexFormat.of().formatHex(value)).getBytes(); }
    }

    record Ballot(Kind kind, ByteBuffer value) {}

    static int me, quorum;
    static long sequenceAtTick;
    static PrivateKey key;
    static KeyStore certificates;
    static SSLContext tls;
    static final Map<Integer, BlockingQueue<Message>> links = new TreeMap<>();
    static final List<byte[]> decisions = new ArrayList<>(), pending = new ArrayList<>();
    static final Map<Kind, Message> said = new TreeMap<>(); // for the next sequence number
    static final Map<Long, byte[]> proposed = new HashMap<>();
    static final Map<Long, Map<Ballot, Set<Integer>>> heard = new HashMap<>();

    static void loadKeys() throws IOException, GeneralSecurityException {
        KeyStore own = KeyStore.getInstance(new File("keys/" + me + ".p12"), PASSWORD);
        key = (PrivateKey) own.getKey("node", PASSWORD);
        certificates = KeyStore.getInstance("PKCS12");
        certificates.load(null, null);
        for (int id = 0; id <= CLIENT; id++)
            try (InputStream file = new FileInputStream("keys/" + id + ".crt")) {
                certificates.setCertificateEntry("" + id, CertificateFactory.getInstance("X.509").generateCertificate(file));
            }
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        TrustManagerFactory trust = TrustManagerFactory.getInstance("SunX509");
        keys.init(own, PASSWORD);
        trust.init(certificates);
        tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    }

    /** Sends the queue to a replica. A message that cannot be sent is lost. */
    static void dial(int peer, BlockingQueue<Message> queue) {
        while (true) {
            try {
                Message m = queue.take();
                try (var socket = tls.getSocketFactory().createSocket("10.5.0." + (peer + 1), PORT)) {
                    socket.setTcpNoDelay(true);
                    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
                    for (out.writeInt(me); ; m = queue.take()) {
                        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                        try (ObjectOutputStream objects = new ObjectOutputStream(bytes)) { objects.writeObject(m); }
                        out.writeInt(bytes.size());
                        bytes.writeTo(out);
                        out.flush();
                    }
                }
            } catch (IOException | InterruptedException e) {
                System.err.println("link to " + peer + ": " + e);
            }
        }
    }

    static void serve(java.net.Socket socket) {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream()))) {
            for (int peer = in.readInt(); ; ) {
                byte[] bytes = in.readNBytes(Math.min(in.readInt(), MESSAGE_MAX));
                Message m = (Message) new ObjectInputStream(new ByteArrayInputStream(bytes)).readObject();
                if (m.sender == peer && (!m.isVote() || isSigned(m))) receive(m);
            }
        } catch (Exception e) {
            System.err.println("connection: " + e);
        }
    }

    static boolean isSigned(Message m) throws GeneralSecurityException {
        Signature verifier = Signature.getInstance("SHA256withRSA");
        verifier.initVerify(certificates.getCertificate("" + m.sender).getPublicKey());
        verifier.update(m.signed());
        return verifier.verify(m.signature);
    }

    static long next() { return decisions.size() + 1; }

    static void broadcast(Message m) { links.values().forEach(link -> link.offer(m)); }

    static void note(Message m) {
        switch (m.kind) {
            case REQUEST -> pending.add(m.value);
            case PROPOSE -> { if (m.sender == LEADER) proposed.putIfAbsent(m.sequence, m.value); }
            case STATUS -> {
                for (long sequence = Math.max(m.sequence, 1); sequence < Math.min(next(), m.sequence + HISTORY_MAX); sequence++)
                    links.get(m.sender).offer(new Message(Kind.DECIDED, sequence, decisions.get((int) sequence - 1)));
            }
            default -> heard.computeIfAbsent(m.sequence, k -> new HashMap<>())
                .computeIfAbsent(new Ballot(m.kind, ByteBuffer.wrap(m.value)), k -> new HashSet<>()).add(m.sender);
        }
    }

    static void say(Kind kind, byte[] value) throws GeneralSecurityException {
        Message m = new Message(kind, next(), value);
        if (m.isVote()) {
            Signature signer = Signature.getInstance("SHA256withRSA");
            signer.initSign(key);
            signer.update(m.signed());
            m.signature = signer.sign();
        }
        said.put(kind, m);
        note(m);
        broadcast(m);
    }

    static void decide(byte[] value) {
        System.out.println("decided " + next() + " " + HexFormat.of().formatHex(value));
        decisions.add(value);
        pending.removeIf(other -> Arrays.equals(other, value));
        said.clear();
    }

    static boolean hasQuorum(Kind kind, byte[] value) {
        return heard.get(next()).getOrDefault(new Ballot(kind, ByteBuffer.wrap(value)), Set.of()).size() >= quorum;
    }

    static synchronized void receive(Message m) throws GeneralSecurityException {
        for (note(m); ; ) {
            byte[] value = proposed.get(next());
            var told = heard.getOrDefault(next(), Map.of()).entrySet().stream()
                .filter(votes -> votes.getKey().kind == Kind.DECIDED && votes.getValue().size() > 1).findAny();
            if (told.isPresent()) decide(told.get().getKey().value.array());
            else if (value == null && me == LEADER && !pending.isEmpty()) say(Kind.PROPOSE, pending.get(0));
            else if (value == null) return;
            else if (!said.containsKey(Kind.PREPARE)) say(Kind.PREPARE, value);
            else if (!said.containsKey(Kind.COMMIT) && hasQuorum(Kind.PREPARE, value)) say(Kind.COMMIT, value);
            else if (hasQuorum(Kind.COMMIT, value)) decide(value);
            else return;
        }
    }

    static synchronized void tick() throws GeneralSecurityException {
        if (sequenceAtTick == next()) {
            for (var votes : new HashMap<>(heard.getOrDefault(next(), Map.of())).entrySet())
                if (votes.getKey().kind == Kind.COMMIT && votes.getValue().size() > 1 && !said.containsKey(Kind.COMMIT)) {
                    proposed.put(next(), votes.getKey().value.array());
                    say(Kind.COMMIT, proposed.get(next()));
                }
            broadcast(new Message(Kind.STATUS, next(), null));
            said.values().forEach(Replica::broadcast);
        }
        sequenceAtTick = next();
    }

    public static void main(String[] args) throws IOException, GeneralSecurityException {
        me = args[0].equals("client") ? CLIENT : Integer.parseInt(args[0]);
        quorum = args.length > 1 ? Integer.parseInt(args[1]) : 3;
        loadKeys();
        for (int peer = 0; peer < N; peer++) if (peer != me) links.put(peer, new LinkedBlockingQueue<>(QUEUED_MAX));
        links.forEach((peer, queue) -> new Thread(() -> dial(peer, queue)).start());
        ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
        if (me == CLIENT) {
            Runnable request = () -> links.get(LEADER).offer(new Message(Kind.REQUEST, 0, new SecureRandom().generateSeed(32)));
            timers.scheduleWithFixedDelay(request, 0, PACE_MS, TimeUnit.MILLISECONDS);
            return;
        }
        try (SSLServerSocket server = (SSLServerSocket) tls.getServerSocketFactory().createServerSocket(PORT)) {
            server.setNeedClientAuth(true);
            timers.submit(() -> { for (; ; tick()) Thread.sleep(TICK_MS); });
            while (true) {
                var socket = server.accept();
                new Thread(() -> serve(socket)).start();
            }
        }
    }
}
