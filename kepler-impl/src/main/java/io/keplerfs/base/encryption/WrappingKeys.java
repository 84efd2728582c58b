package io.keplerfs.base.encryption;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.keplerfs.ForbiddenException;
import io.keplerfs.KeplerException;
import io.keplerfs.Notes;
import io.keplerfs.UnavailableException;
import io.keplerfs.base.encryption.WrappingKey.Kind;
import io.keplerfs.spi.EncryptionKeyProvider;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.KeyNames;
import java.io.IOException;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The named keys of a node, and the source of its data keys and salts. {@link KeyAgreement} decides which of them may wrap. Thread-safe. */
public final class WrappingKeys {
    private static final Logger log = LoggerFactory.getLogger(WrappingKeys.class);

    /**
     * Opens the SSE-S3 objects that older releases have stored on nodes without keys. It is no secret, so no new data key gets it. See
     * docs/reference/s3.md#encryption.
     */
    private static final WrappingKey OPEN_KEY =
            new WrappingKey(Kind.S3, "", new SecretKeySpec(new byte[DataKey.BYTES], "AES"));

    private static final int SALT_BYTES = 16;

    private final Optional<EncryptionKeyProvider> provider;
    private final RandomGenerator random;
    private final AtomicBoolean warnedOfLack = new AtomicBoolean();

    /** Fingerprints of the keys of this node that are known to wrap files. */
    private final Set<String> inUse = ConcurrentHashMap.newKeySet();

    private final Multiset<String> ofRunningWrites = ConcurrentHashMultiset.create();
    private volatile Loaded loaded = new Loaded(Map.of(), KeyFingerprints.NONE);
    private volatile boolean ownsData = true;
    private volatile List<KeyAgreement.Member> members = List.of();

    private record Loaded(Map<String, List<SecretKey>> secrets, KeyFingerprints fingerprints) {
        Optional<WrappingKey> find(Kind kind, String name, String fingerprint) {
            int position = fingerprints.of(name).indexOf(fingerprint);
            return position < 0
                    ? Optional.empty()
                    : Optional.of(new WrappingKey(
                            kind, name, secrets.getOrDefault(name, List.of()).get(position)));
        }
    }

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
        Map<String, List<SecretKey>> secrets = new HashMap<>();
        provider.get().keys().forEach((name, ofName) -> secrets.put(name, checked(name, ofName)));
        checkArgument(
                secrets.containsKey(EncryptionRule.DEFAULT_KEY),
                "the encryption keys need one with the name '%s'",
                EncryptionRule.DEFAULT_KEY);
        KeyFingerprints now = new KeyFingerprints(Maps.transformValues(
                secrets,
                ofName -> ofName.stream().map(WrappingKeys::fingerprintOf).toList()));
        if (!now.equals(fingerprints())) {
            log.info(
                    "loaded encryption keys, by name: {}",
                    now.byName().entrySet().stream()
                            .map(name -> KeyNames.withoutKeys(name.getKey()) + "=" + name.getValue())
                            .toList());
        }
        loaded = new Loaded(Map.copyOf(secrets), now);
        inUse.removeIf(key -> !now.has(key));
    }

    /** Whether the text has one of this node's keys in base64 or base64url, with or without padding. */
    public boolean hasKeyIn(String text) {
        String standard = text.replace('-', '+').replace('_', '/');
        return loaded.secrets.values().stream()
                .flatMap(List::stream)
                .flatMap(secret -> Stream.ofNullable(secret.getEncoded()))
                .map(Base64.getEncoder().withoutPadding()::encodeToString)
                .anyMatch(standard::contains);
    }

    public boolean hasProvider() {
        return provider.isPresent();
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
        checkArgument(!secrets.isEmpty(), "the list of the encryption keys '%s' is empty", KeyNames.withoutKeys(name));
        try {
            secrets.forEach(new DataKey(new byte[DataKey.BYTES])::wrap);
        } catch (IllegalStateException unfit) {
            throw new IllegalArgumentException(
                    "the encryption key '" + KeyNames.withoutKeys(name) + "' is no AES key that can wrap keys", unfit);
        }
        return List.copyOf(secrets);
    }

    /** Takes what the other members have told. */
    public void compareWith(boolean ownsData, List<KeyAgreement.Member> members) {
        this.ownsData = ownsData;
        this.members = List.copyOf(members);
    }

    public KeyAgreement agreement() {
        return agreement(loaded);
    }

    private KeyAgreement agreement(Loaded own) {
        return new KeyAgreement(own.fingerprints, ownsData, members, inUse);
    }

    /** The key that wraps new data keys under this rule. Empty if this node lacks the name. It may be one that {@link #refusal} refuses. */
    public Optional<WrappingKey> current(EncryptionRule rule) {
        return rule.isNamed() ? chosen(Kind.KMS, rule.keyName()) : chosen(Kind.S3, EncryptionRule.DEFAULT_KEY);
    }

    private Optional<WrappingKey> chosen(Kind kind, String name) {
        Loaded own = loaded;
        return agreement(own)
                .choose(name)
                .or(() -> own.fingerprints.first(name))
                .flatMap(key -> own.find(kind, name, key));
    }

    /** The same data key under the current key of its name. One that was stored without protection gets the default key, if there is one. */
    public FileKey renewed(FileKey file) {
        WrappingKey used = file.wrapping();
        return new FileKey(chosen(used.kind(), nameOf(used)).orElse(used), file.key());
    }

    /** The same data key under the first key of its name. Empty while a member lacks that key, or has another one first. */
    public Optional<FileKey> underFirstKey(FileKey file) {
        Loaded own = loaded;
        String name = nameOf(file.wrapping());
        return own.fingerprints
                .first(name)
                .filter(first -> agreement(own).isFirstShared(name))
                .flatMap(first -> own.find(file.wrapping().kind(), name, first))
                .map(first -> new FileKey(first, file.key()));
    }

    /** Whether no rewrap would change the key. */
    public boolean isFirst(WrappingKey key) {
        return fingerprints().first(nameOf(key)).map(fingerprintOf(key)::equals).orElse(true);
    }

    private static String nameOf(WrappingKey key) {
        return key.name().isEmpty() ? EncryptionRule.DEFAULT_KEY : key.name();
    }

    /**
     * Why this node must not store a data key under this key of its own. Empty if it may.
     *
     * <p>No node chooses to store one unprotected. So such a data key comes from a stored object or a backup, and stays as it is.
     */
    public Optional<KeplerException> refusal(String what, WrappingKey key) {
        KeyAgreement agreement = agreement();
        String fingerprint = fingerprintOf(key);
        if (agreement.allows(key.name(), fingerprint)
                || (key.name().isEmpty() && !agreement.own().isEmpty())) {
            return Optional.empty();
        }
        String problem = what + ": " + agreement.refusal(key.name(), fingerprint);
        // The S3 endpoint may have chosen before the members had responded. Its next choice is another key.
        return Optional.of(
                isFirst(key) && agreement.choose(key.name()).isPresent()
                        ? new UnavailableException(problem)
                        : new ForbiddenException(problem));
    }

    /** Runs a write that stores a data key under this key. Until it has ended, the key is one of {@link #ofRunningWrites}. */
    public <T> CompletableFuture<T> during(WrappingKey key, Supplier<CompletableFuture<T>> write) {
        String fingerprint = fingerprintOf(key);
        if (fingerprints().isEmpty()) {
            inUse.add(fingerprint);
        }
        noteInUse(List.of(fingerprint));
        ofRunningWrites.add(fingerprint);
        return completedFuture(true)
                .thenCompose(begun -> write.get())
                .whenComplete((result, failure) -> ofRunningWrites.remove(fingerprint));
    }

    public Set<String> ofRunningWrites() {
        return Set.copyOf(ofRunningWrites.elementSet());
    }

    /** Notes that these keys wrap files. Those that this node lacks are ignored. */
    public void noteInUse(Collection<String> fingerprints) {
        fingerprints.stream().filter(fingerprints()::has).forEach(inUse::add);
    }

    /** The fingerprints of the keys that are known to wrap files. */
    public List<String> inUse() {
        return inUse.stream().sorted().toList();
    }

    /** Stands for the first keys of all names, and tells nothing about them. */
    public String fingerprint() {
        Map<String, String> first =
                new TreeMap<>(Maps.transformValues(fingerprints().byName(), keys -> keys.get(0)));
        return shortHash(first.toString().getBytes(UTF_8));
    }

    public KeyFingerprints fingerprints() {
        return loaded.fingerprints;
    }

    /** The fingerprint of the key of this node that has wrapped the data key in these notes. For a key that it lacks, the name. */
    public Optional<String> fingerprintIn(Notes notes) {
        return WrappedKey.in(notes)
                .filter(wrapped -> !wrapped.isOfCustomer())
                .map(wrapped -> find(wrapped)
                        .map(file -> fingerprintOf(file.wrapping()))
                        .orElse(wrapped.name()));
    }

    public String fingerprintOf(WrappingKey key) {
        Loaded own = loaded;
        int position = own.secrets.getOrDefault(key.name(), List.of()).indexOf(key.secret());
        if (position >= 0) {
            return own.fingerprints.of(key.name()).get(position);
        }
        return key.name().isEmpty() ? KeyAgreement.UNPROTECTED : fingerprintOf(key.secret());
    }

    private static String fingerprintOf(SecretKey secret) {
        return shortHash(new DataKey(new byte[DataKey.BYTES]).wrap(secret));
    }

    private static String shortHash(byte[] bytes) {
        return Hashing.sha256().hashBytes(bytes).toString().substring(0, 16);
    }

    /** For the data key of a stored file. Empty if no key of this node has wrapped it. */
    public Optional<FileKey> unwrap(WrappedKey wrapped) {
        Optional<FileKey> found = find(wrapped);
        found.ifPresent(file -> noteInUse(List.of(fingerprintOf(file.wrapping()))));
        return found;
    }

    /** As {@link #unwrap}, for a data key that may not be stored yet. */
    public Optional<FileKey> find(WrappedKey wrapped) {
        return wrapped.isOfCustomer()
                ? Optional.empty()
                : all(wrapped.kind(), wrapped.name())
                        .flatMap(wrapping -> wrapped.unwrap(wrapping).stream())
                        .findFirst();
    }

    /** Says that a read has failed for lack of this key. The first time, it also warns the operator. */
    public String reportLack(String name) {
        String problem = "this node lacks the key '" + KeyNames.withoutKeys(name)
                + "' with which the file was encrypted (S3_KEY_FILE, encryptionKeyFile, encryptionKeys)"
                + (loaded.secrets.containsKey(name)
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
                : loaded.secrets.getOrDefault(name, List.of()).stream()
                        .map(secret -> new WrappingKey(kind, name, secret));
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
