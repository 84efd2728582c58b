package io.keplerfs.base.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.cache.CacheBuilder;
import com.google.gson.JsonParseException;
import io.keplerfs.BucketSettings;
import io.keplerfs.Hold;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Lazy;
import io.keplerfs.base.policy.MalformedPolicyException;
import io.keplerfs.base.policy.Policy;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.MalformedXmlException;
import io.keplerfs.text.S3Notes;
import io.keplerfs.text.Xml;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The rules of a bucket, parsed from its settings. Thread-safe.
 *
 * <p>The native API stores any text as a note. So each document is parsed when it is first needed, and one that does not parse fails
 * only the calls that depend on it.
 */
public final class BucketRules {
    private static final BucketRules NONE = new BucketRules(BucketSettings.DEFAULTS);

    /** An entry lives as long as somebody keeps these very settings, and there is memory to spare. */
    private static final ConcurrentMap<BucketSettings, BucketRules> PARSED = CacheBuilder.newBuilder()
            .weakKeys()
            .softValues()
            .<BucketSettings, BucketRules>build()
            .asMap();

    private final Map<String, String> notes;
    private final boolean allowsHolds;
    private final Supplier<Optional<EncryptionRule>> encryption;
    private final Supplier<Boolean> hasNativeEncryption;
    private final Supplier<Boolean> blocksCustomerKeys;
    private final Supplier<Optional<DefaultRetention>> retention;
    private final Supplier<Optional<ObjectOwnership>> ownership;
    private final Supplier<Optional<PublicAccessBlock>> block;

    /** By the name of the bucket, because a policy is valid only for the bucket that it names. */
    private final Map<String, Policy> policies = new ConcurrentHashMap<>();

    private BucketRules(BucketSettings settings) {
        notes = settings.notes();
        allowsHolds = settings.holds();
        encryption = Lazy.of(() -> EncryptionRule.in(notes));
        hasNativeEncryption = Lazy.of(() -> EncryptionRule.isNative(notes));
        blocksCustomerKeys = Lazy.of(() -> EncryptionRule.blockedTypes(notes).contains("SSE-C"));
        retention = Lazy.of(() -> parse(S3Notes.LOCK, DefaultRetention.ROOT, DefaultRetention::parse)
                .flatMap(rule -> rule));
        ownership = Lazy.of(() -> parse(S3Notes.OWNERSHIP, ObjectOwnership.ROOT, ObjectOwnership::parse));
        block = Lazy.of(() -> parse(S3Notes.BLOCK, PublicAccessBlock.ROOT, PublicAccessBlock::parse));
    }

    public static BucketRules of(BucketSettings settings) {
        return settings.notes().isEmpty() ? NONE : PARSED.computeIfAbsent(settings, BucketRules::new);
    }

    private <T> Optional<T> parse(String note, String root, Function<Xml, T> parser) {
        try {
            return Optional.ofNullable(notes.get(note))
                    .map(text -> parser.apply(Xml.parse(text.getBytes(UTF_8), root)));
        } catch (MalformedXmlException | IllegalArgumentException malformed) {
            throw new MalformedXmlException(
                    "the note " + note + " of the bucket is no valid " + root + ": " + malformed.getMessage()
                            + ". Replace or remove it",
                    malformed);
        }
    }

    /** Empty if the bucket stores new files as they come. */
    public Optional<EncryptionRule> encryption() {
        return encryption.get();
    }

    /** See {@link EncryptionRule#isNative}. */
    public boolean hasNativeEncryption() {
        return hasNativeEncryption.get();
    }

    /** Whether the bucket refuses new objects with SSE-C. */
    public boolean blocksCustomerKeys() {
        return blocksCustomerKeys.get();
    }

    public ObjectOwnership ownership() {
        return ownership.get().orElse(ObjectOwnership.OBJECT_WRITER);
    }

    public PublicAccessBlock block() {
        return block.get().orElse(PublicAccessBlock.NONE);
    }

    /** @param bucket its name, or {@link Policy#ANY_BUCKET} */
    public Policy policy(String bucket) {
        String text = notes.get(S3Notes.POLICY);
        return TrashPolicy.extend(
                text == null ? Policy.NONE : policies.computeIfAbsent(bucket, name -> Policy.stored(name, text)),
                notes);
    }

    /**
     * The names of the notes that protect files: a default retention, a public access block, ownership controls that turn ACLs off,
     * and a policy that denies something. A note that does not parse counts as protective, because its effect is unknown.
     */
    public Set<String> protectiveNotes() {
        Map<String, BooleanSupplier> checks = Map.of(
                S3Notes.LOCK, () -> retention.get().isPresent(),
                S3Notes.BLOCK, () -> !block().equals(PublicAccessBlock.NONE),
                S3Notes.OWNERSHIP, () -> !ownership().aclsCount(),
                S3Notes.POLICY, () -> policy(Policy.ANY_BUCKET).denies());
        return checks.entrySet().stream()
                .filter(check -> isTrueOrUnreadable(check.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The {@linkplain #protectiveNotes protective notes} of the other bucket that protect in some way in which this one does not. */
    public Set<String> weakerThan(BucketRules other) {
        Map<String, BooleanSupplier> checks = Map.of(
                S3Notes.LOCK,
                        () -> retention
                                .get()
                                .filter(own -> own.covers(other.retention.get().orElseThrow()))
                                .isEmpty(),
                S3Notes.BLOCK, () -> !block().union(other.block()).equals(block()),
                S3Notes.OWNERSHIP, () -> ownership().aclsCount(),
                S3Notes.POLICY, () -> !hasDenialsOf(other));
        return checks.entrySet().stream()
                .filter(check -> other.protectiveNotes().contains(check.getKey()))
                .filter(check -> !Objects.equals(notes.get(check.getKey()), other.notes.get(check.getKey())))
                .filter(check -> isTrueOrUnreadable(check.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    private boolean hasDenialsOf(BucketRules other) {
        return policyWithDenialsOf(other).equals(Optional.ofNullable(notes.get(S3Notes.POLICY)));
    }

    /** The text of the policy, with the statements of the other bucket that deny. Empty if there is no statement. */
    public Optional<String> policyWithDenialsOf(BucketRules other) {
        Optional<String> own = Optional.ofNullable(notes.get(S3Notes.POLICY));
        String theirs = other.notes.get(S3Notes.POLICY);
        if (theirs == null || !other.policy(Policy.ANY_BUCKET).denies()) {
            return own;
        } else if (policy(Policy.ANY_BUCKET).isEmpty()) {
            return other.policy(Policy.ANY_BUCKET).grants() ? Policy.denialsOf(theirs) : Optional.of(theirs);
        }
        return own.map(text -> Policy.withDenialsOf(text, theirs));
    }

    private static boolean isTrueOrUnreadable(BooleanSupplier check) {
        try {
            return check.getAsBoolean();
        } catch (MalformedXmlException | MalformedPolicyException | JsonParseException unreadable) {
            return true;
        }
    }

    /** Gives the notes of a new version the default retention, unless they have a retention that still runs. */
    public Notes withDefaultRetention(Notes ofVersion, Instant written) {
        Hold hold = ofVersion.hold();
        return !allowsHolds || (hold.mode() != Hold.Mode.NONE && hold.until().isAfter(written))
                ? ofVersion
                : retention
                        .get()
                        .map(rule -> ofVersion.withHold(rule.applyTo(hold, written)))
                        .orElse(ofVersion);
    }

    /**
     * The options for bytes that a mirror, restore or rebuild brings from another store. They pass by the encryption of the bucket only
     * if they are encrypted already.
     *
     * @param ofFile the notes that the file had there
     */
    public static PutOptions forBytesOf(Notes ofFile, PutOptions options) {
        return ofFile.pairs().containsKey(S3Notes.ENCRYPTION) ? options.withStoredBytes() : options;
    }
}
