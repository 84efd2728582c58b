package io.keplerfs.base.encryption;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.encryption.WrappingKey.Kind;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.text.EncryptionRule;
import java.io.IOException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The named keys of a node, and the source of its data keys and salts. Thread-safe. */
public final class WrappingKeys {
    private static final Logger log = LoggerFactory.getLogger(WrappingKeys.class);

    /**
     * Stands in for the key of SSE-S3 on a node without keys. It is no secret. Such an object is safe from those who have its
     * chunks, but not from those who have its notes. See docs/reference/s3.md#encryption.
     */
    private static final WrappingKey OPEN_KEY =
            new WrappingKey(Kind.S3, "", new SecretKeySpec(new byte[DataKey.BYTES], "AES"));

    private static final int SALT_BYTES = 16;

    private final Optional<EncryptionKeyProvider> provider;
    private final RandomGenerator random;
    private final AtomicBoolean warned = new AtomicBoolean();
    private final AtomicBoolean warnedOfLack = new AtomicBoolean();
    private volatile Map<String, List<SecretKey>> keys = Map.of();

    /** Has no keys before the first {@link #load}. */
    public WrappingKeys(Optional<EncryptionKeyProvider> provider, RandomGenerator random) {
        this.provider = provider;
        this.random = random;
    }

    /**
     * Asks the provider, which may block. The keys stay as they are if that fails. The lock keeps an older answer from replacing a newer one.
     *
     * @throws IllegalArgumentException if the keys are unusable. The message holds nothing of a key
     */
    public synchronized void load() throws IOException {
        if (provider.isEmpty()) {
            return;
        }
        Map<String, List<SecretKey>> loaded = new HashMap<>();
        provider.get().keys().forEach((name, secrets) -> loaded.put(name, checked(name, secrets)));
        checkArgument(
                loaded.containsKey(EncryptionRule.DEFAULT_KEY),
                "the encryption keys need one with the name '%s'",
                EncryptionRule.DEFAULT_KEY);
        if (!loaded.equals(keys)) {
            log.info("loaded encryption keys, by name: {}", new TreeMap<>(Maps.transformValues(loaded, List::size)));
        }
        keys = Map.copyOf(loaded);
    }

    /** Async twin of {@link #load}. Fails as unavailable. */
    public CompletableFuture<Boolean> loadOn(Executor blocking) {
        return completedFuture(true)
                .thenComposeAsync(
                        begun -> {
                            try {
                                load();
                                return completedFuture(true);
                            } catch (IOException | RuntimeException failure) {
                                return failedFuture(new UnavailableException(
                                        "this node cannot load its encryption keys: " + failure.getMessage(), failure));
                            }
                        },
                        blocking);
    }

    private static List<SecretKey> checked(String name, List<SecretKey> secrets) {
        checkArgument(
                EncryptionRule.KEY_NAME.matcher(name).matches(),
                "the name of an encryption key needs 1 to 255 ASCII characters without a blank");
        checkArgument(!secrets.isEmpty(), "the list of the encryption keys '%s' is empty", name);
        try {
            secrets.forEach(new DataKey(new byte[DataKey.BYTES])::wrap);
        } catch (IllegalStateException unfit) {
            throw new IllegalArgumentException(
                    "the encryption key '" + name + "' is no AES key that can wrap keys", unfit);
        }
        return List.copyOf(secrets);
    }

    /** The key that wraps new data keys under this rule. Empty if this node lacks it. */
    public Optional<WrappingKey> current(EncryptionRule rule) {
        return rule.isNamed()
                ? all(Kind.KMS, rule.keyName()).findFirst()
                : all(Kind.S3, EncryptionRule.DEFAULT_KEY).findFirst().or(() -> Optional.of(openKey()));
    }

    /** The same data key under the first key of its name. One that was stored without protection gets the default key, if there is one. */
    public FileKey renewed(FileKey file) {
        WrappingKey used = file.wrapping();
        String name = used.name().isEmpty() ? EncryptionRule.DEFAULT_KEY : used.name();
        return new FileKey(all(used.kind(), name).findFirst().orElse(used), file.key());
    }

    /** Stands for the first keys of all names, and tells nothing about them. */
    public String fingerprint() {
        return shortHash(fingerprints().toString().getBytes(UTF_8));
    }

    /** The same for the first key of each name, sorted by name. */
    public Map<String, String> fingerprints() {
        DataKey known = new DataKey(new byte[DataKey.BYTES]);
        return new TreeMap<>(Maps.transformValues(keys, secrets -> shortHash(known.wrap(secrets.get(0)))));
    }

    private static String shortHash(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).toString().substring(0, 16);
    }

    /** Empty if no key of this node has wrapped it. */
    public Optional<FileKey> unwrap(WrappedKey wrapped) {
        return wrapped.isOfCustomer()
                ? Optional.empty()
                : all(wrapped.kind(), wrapped.name())
                        .flatMap(wrapping -> wrapped.unwrap(wrapping).stream())
                        .findFirst();
    }

    /** Says that a read has failed for lack of this key. The first time, it also warns the operator. */
    public String reportLack(String name) {
        String problem = "this node lacks the key '" + name
                + "' with which the file was encrypted (S3_KEY_FILE, encryptionKeyFile, encryptionKeys)"
                + (keys.containsKey(name)
                        ? ". It has another key of that name, so the key was replaced, or the node that wrote the file has other keys"
                        : "");
        if (!warnedOfLack.getAndSet(true)) {
            log.warn("a call fails: {}. Give every node the same keys", problem);
        }
        return problem;
    }

    private Stream<WrappingKey> all(Kind kind, String name) {
        return name.isEmpty() && kind == Kind.S3
                ? Stream.of(OPEN_KEY)
                : keys.getOrDefault(name, List.of()).stream().map(secret -> new WrappingKey(kind, name, secret));
    }

    private WrappingKey openKey() {
        if (warned.compareAndSet(false, true)) {
            log.warn(
                    "a client asks for SSE-S3, but S3_KEY_FILE is not set. The key of each object is stored with its notes, so a"
                            + " stolen disk reveals the object. See docs/reference/s3.md#encryption");
        }
        return OPEN_KEY;
    }

    public DataKey newDataKey() {
        return new DataKey(randomBytes(DataKey.BYTES));
    }

    /** Returns the salt for one attempt to store a part. */
    public String newSalt() {
        return HexFormat.of().formatHex(randomBytes(SALT_BYTES));
    }

    private byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
