package io.keplerfs.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.keplerfs.admin.ClusterKeys;
import io.keplerfs.spi.Keyring;
import io.keplerfs.spi.Store;
import io.keplerfs.text.Placeholders;
import io.keplerfs.text.SecretText;
import io.keplerfs.text.Words;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the cluster secrets of this node. A change is stored first and then takes effect. Thread-safe. */
final class ClusterSecrets implements ClusterKeys {
    private static final Logger log = LoggerFactory.getLogger(ClusterSecrets.class);
    private static final long STORE_SECONDS = 30;

    private final Store store;
    private final List<String> configured;

    /** Held while a change is stored and takes effect, so that changes keep their order. */
    private final Object lock = new Object();

    @GuardedBy("lock")
    private ClusterSecretsRecord record;

    @GuardedBy("lock")
    private Map<String, String> known;

    @GuardedBy("lock")
    private Consumer<Keyring> listener = ring -> {};

    private ClusterSecrets(Store store, List<String> configured, ClusterSecretsRecord record) {
        this.store = store;
        this.configured = configured;
        this.record = record;
        this.known = record.known(configured);
    }

    /**
     * Reads the stored secrets and adds the configured ones.
     *
     * @param given secrets of the options, as they were given. The first is used, unless another was chosen after it became the first
     * @param mayOpen whether a node that had a secret may go on without one
     */
    static ClusterSecrets open(Store store, List<String> given, boolean mayOpen) throws IOException {
        ClusterSecretsRecord stored = await(store.read(ClusterSecretsRecord::read));
        Optional<String> unchecked = await(store.read(ClusterSecretsRecord::uncheckedInUse));
        List<String> configured = read(given);
        ClusterSecretsRecord started = stored.startedWith(configured);
        if (!configured.isEmpty() && unchecked.isPresent()) {
            requireKnown(unchecked.get(), started.known(configured).keySet());
        }
        if (started.known(configured).isEmpty() && !stored.configured().isEmpty() && !mayOpen) {
            throw new IllegalArgumentException(
                    "this node had the cluster secret " + stored.configured().get(0)
                            + ", and without one it would serve its files to every caller. Set CLUSTER_SECRET_FILE or CLUSTER_SECRET (clusterSecret). "
                            + "To open the cluster on purpose, set HTTP_AUTH=open (httpAccess)");
        }
        if (!started.equals(stored) || unchecked.isPresent()) {
            await(store.write(tables -> {
                started.write(tables);
                return true;
            }));
        }
        if (!started.removed().isEmpty()) {
            log.info(
                    "cluster secrets {} are configured, but were removed at run time and stay removed. Change CLUSTER_SECRET to {}",
                    started.removed(),
                    started.known(configured).keySet());
        }
        if (!started.added().isEmpty()) {
            log.warn(
                    "this node also accepts the cluster secrets {}, which were added at run time. Put them into CLUSTER_SECRET, or remove each that no node uses, as in 'kepler keys remove {}'",
                    started.added().stream().map(Keyring::fingerprint).toList(),
                    Keyring.fingerprint(started.added().iterator().next()));
        }
        return new ClusterSecrets(store, configured, started);
    }

    private static List<String> read(List<String> given) {
        List<String> secrets = SecretText.written(given).stream()
                .map(secret -> Words.named("CLUSTER_SECRET (clusterSecret)", () -> Placeholders.secret(secret)))
                .toList();
        if (secrets.stream().anyMatch(secret -> secret.contains(","))) {
            log.warn("the cluster secret has a comma, at which 'kepler node' and the commands would split it");
        }
        return secrets;
    }

    /** The peers still send with the secret that this node used before its update, so without it the node would be cut off. */
    private static void requireKnown(String inUse, Set<String> known) {
        if (!known.contains(inUse)) {
            throw new IllegalArgumentException("this node used the cluster secret " + inUse
                    + " before its update, but CLUSTER_SECRET (clusterSecret) gives " + known
                    + ", so it could not talk to the other nodes. If you have changed the setting, add the previous secret for one start. "
                    + "Otherwise the previous release has read it with its quotes, comma, comment or byte order mark, "
                    + "or without a UTF-8 locale. Then start that release again, change the secret to a new one as "
                    + "'kepler keys --help' says, and update afterwards");
        }
    }

    Keyring ring() {
        synchronized (lock) {
            return new Keyring(List.copyOf(known.values()));
        }
    }

    /** Passes the secrets to the listener, now and after each change. */
    void onChange(Consumer<Keyring> newListener) {
        synchronized (lock) {
            listener = newListener;
            newListener.accept(ring());
        }
    }

    @Override
    public List<Key> list() {
        synchronized (lock) {
            List<Key> keys = new ArrayList<>();
            for (String fingerprint : known.keySet()) {
                keys.add(key(fingerprint));
            }
            return keys;
        }
    }

    @GuardedBy("lock")
    private Key key(String fingerprint) {
        return new Key(
                fingerprint,
                known.keySet().iterator().next().equals(fingerprint),
                record.configured().contains(fingerprint));
    }

    @Override
    public Key add(String secret) throws IOException {
        Optional<String> weak = new Keyring(List.of(secret)).weakness();
        if (weak.isPresent()) {
            throw new IllegalArgumentException(weak.get());
        } else if (!secret.matches("[^,\\s][^,\\v]{0,1022}[^,\\s]")) {
            // Commands could not derive the root key from it.
            throw new IllegalArgumentException(
                    "CLUSTER_SECRET cannot hold this secret. It needs one line of up to 1024 characters, "
                            + "without a comma and without a space at either end");
        }
        String fingerprint = Keyring.fingerprint(secret);
        synchronized (lock) {
            if (known.isEmpty()) {
                throw new IllegalStateException(
                        "this node was started without a cluster secret, and the other nodes would "
                                + "refuse its sealed messages. Stop all nodes and start them with CLUSTER_SECRET");
            }
            if (!secret.equals(known.getOrDefault(fingerprint, secret))) {
                throw new IllegalArgumentException(
                        "another secret has the same fingerprint " + fingerprint + ". Choose a different secret");
            }
            if (!known.containsKey(fingerprint)) {
                change(record.with(secret), "added " + fingerprint);
            }
            return key(fingerprint);
        }
    }

    @Override
    public void use(String fingerprint) throws IOException {
        synchronized (lock) {
            if (!known.containsKey(fingerprint)) {
                throw new IllegalArgumentException(
                        "this node has no secret " + fingerprint + ", only " + known.keySet() + ", so add it first");
            }
            if (!key(fingerprint).primary()) {
                change(record.using(fingerprint), "now uses " + fingerprint);
            }
        }
    }

    @Override
    public void remove(String fingerprint) throws IOException {
        synchronized (lock) {
            if (!known.containsKey(fingerprint)) {
                return;
            }
            if (key(fingerprint).primary()) {
                throw new IllegalArgumentException("secret " + fingerprint
                        + " is the one that this node uses, so use another first, here and on every other node");
            }
            change(record.without(fingerprint), "removed " + fingerprint);
        }
    }

    @GuardedBy("lock")
    private void change(ClusterSecretsRecord next, String what) throws IOException {
        Map<String, String> nextKnown = next.known(configured);
        // Throws if there are too many secrets, before anything is written.
        Keyring ring = new Keyring(List.copyOf(nextKnown.values()));
        await(store.write(tables -> {
            next.write(tables);
            return true;
        }));
        record = next;
        known = nextKnown;
        listener.accept(ring);
        log.info(
                "cluster secrets: {}. This node seals with {} and accepts {}",
                what,
                list().get(0).fingerprint(),
                known.keySet());
    }

    private static <T> T await(CompletableFuture<T> work) throws IOException {
        try {
            return work.get(STORE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(
                    "interrupted while the cluster secrets were stored. They may be stored or not", interrupted);
        } catch (ExecutionException failed) {
            throw new IOException("the cluster secrets cannot be stored: " + failed.getCause(), failed.getCause());
        } catch (TimeoutException slow) {
            throw new IOException(
                    "the disk has not stored the cluster secrets within " + STORE_SECONDS + " s. It may still do so",
                    slow);
        }
    }

    @Override
    public String toString() {
        return "ClusterKeys[embedded]";
    }
}
