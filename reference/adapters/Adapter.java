import com.google.gson.*;
import java.io.*;
import java.security.*;
import java.security.cert.CertificateFactory;
import java.util.*;

/**
 * An adapter for Java serialisation and Java's signatures: java -cp YOUR_CLASSES:/usr/share/java/gson.jar Adapter.java
 * A message has the fields of its object, and "class". Fit the constants and the names of the key files to your program.
 * Gson does not follow cycles. It needs a type adapter for fields that are interfaces, or JDK classes with hidden fields.
 * tests/targets/serialised is a cluster that uses this adapter.
 */
public class Adapter {
    static final String ALGORITHM = "SHA256withRSA", ALIAS = "node";
    static final char[] PASSWORD = "secret".toCharArray();
    static final Map<String, Key> KEYS = new HashMap<>(); // a keystore is slow to open
    static final Gson GSON = new GsonBuilder().serializeNulls().create();

    static byte[] bytes(JsonObject request, String name) { return Base64.getDecoder().decode(request.get(name).getAsString()); }

    static Object read(JsonObject request) throws Exception {
        return new ObjectInputStream(new ByteArrayInputStream(bytes(request, "bytes"))).readObject();
    }

    static Map<String, ?> answer(JsonObject request) throws Exception {
        switch (request.get("op").getAsString()) {
            case "decode":
                Object object = read(request);
                JsonObject message = GSON.toJsonTree(object).getAsJsonObject();
                message.addProperty("class", object.getClass().getSimpleName());
                return Map.of("message", message);
            case "encode":
                ByteArrayOutputStream written = new ByteArrayOutputStream();
                try (ObjectOutputStream out = new ObjectOutputStream(written)) {
                    out.writeObject(GSON.fromJson(request.get("message"), read(request).getClass()));
                }
                return Map.of("bytes", Base64.getEncoder().encodeToString(written.toByteArray()));
            case "sign":
                String path = "keys/" + request.get("node") + ".p12";
                if (!KEYS.containsKey(path)) KEYS.put(path, KeyStore.getInstance(new File(path), PASSWORD).getKey(ALIAS, PASSWORD));
                Signature signer = Signature.getInstance(ALGORITHM);
                signer.initSign((PrivateKey) KEYS.get(path));
                signer.update(bytes(request, "bytes"));
                return Map.of("signature", Base64.getEncoder().encodeToString(signer.sign()));
            case "verify":
                try (InputStream file = new FileInputStream("keys/" + request.get("node") + ".crt")) {
                    Signature verifier = Signature.getInstance(ALGORITHM);
                    verifier.initVerify(CertificateFactory.getInstance("X.509").generateCertificate(file).getPublicKey());
                    verifier.update(bytes(request, "bytes"));
                    return Map.of("valid", verifier.verify(bytes(request, "signature")));
                } catch (SignatureException malformed) {
                    return Map.of("valid", false);
                }
            default:
                return Map.of();
        }
    }

    public static void main(String[] args) throws IOException {
        PrintStream answers = new PrintStream(System.out, true, "UTF-8");
        System.setOut(System.err); // what your classes print is no answer
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
        for (String line; (line = requests.readLine()) != null; ) {
            try {
                answers.println(GSON.toJson(answer(GSON.fromJson(line, JsonObject.class))));
            } catch (Exception e) {
                answers.println(GSON.toJson(Map.of("error", e.toString())));
            }
        }
    }
}
