package io.keplerfs;

import io.keplerfs.text.Description;
import io.keplerfs.text.EncryptionRule;
import io.keplerfs.text.S3Notes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Says what a bucket keeps. {@link KeplerCluster#changeBucket} changes it.
 *
 * @param versioning what becomes of a version that is replaced or deleted. It cannot go back to {@link Versioning#OFF}
 * @param holds whether versions may have a {@link Hold}. It needs {@link Versioning#ON}, and cannot be turned off
 * @param notes any names and values, at most {@value #MAX_NOTES_BYTES} bytes of UTF-8 together
 */
public record BucketSettings(Versioning versioning, boolean holds, Map<String, String> notes) {
    /** The most bytes of the notes of one bucket.  */
    public static final int MAX_NOTES_BYTES = 256 << 10;

    /** Keeps no versions, and has no notes. */
    public static final BucketSettings DEFAULTS = new BucketSettings(Versioning.OFF, false, Map.of());

    /** What becomes of a version that is replaced or deleted. */
    public enum Versioning {
        /** It is gone. */
        OFF,
        /** It stays among the {@link Versions}. A delete adds a marker. */
        ON,
        /** It is gone, unless it was written while versioning was on. A delete adds a marker. */
        SUSPENDED
    }

    public BucketSettings {
        Objects.requireNonNull(versioning, "versioning");
        notes = Map.copyOf(notes);
    }

    /** Replaces {@link #versioning()}. */
    public BucketSettings withVersioning(Versioning value) {
        return new BucketSettings(value, holds, notes);
    }

    /** Turns {@link #holds()} on. */
    public BucketSettings withHolds() {
        return new BucketSettings(versioning, true, notes);
    }

    /** The expiry rules, by prefix. They are kept in a note. The lifecycle rules of S3 are not among them, and apply beside them. */
    public List<ExpiryRule> expiry() {
        return ExpiryFormat.read(this);
    }

    /** Has the files with this prefix deleted when they reach this age, also those that exist already. */
    public BucketSettings withExpiry(String prefix, Duration age) {
        return withExpiry(ExpiryRule.files(prefix, age));
    }

    /** Adds a rule, or replaces the one with its prefix and kind. */
    public BucketSettings withExpiry(ExpiryRule rule) {
        List<ExpiryRule> rules = new ArrayList<>(expiry());
        rules.removeIf(old -> old.prefix().equals(rule.prefix()) && old.kind() == rule.kind());
        rules.add(rule);
        return withExpiryRules(rules);
    }

    /** Replaces all rules of {@link #expiry()}. No two may have the same prefix and kind. */
    public BucketSettings withExpiryRules(List<ExpiryRule> rules) {
        return ExpiryFormat.write(this, rules);
    }

    /** Removes the rule with exactly this prefix and kind, if it is there. */
    public BucketSettings withoutExpiry(String prefix, ExpiryRule.Kind kind) {
        return withExpiryRules(expiry().stream()
                .filter(rule -> !rule.prefix().equals(prefix) || rule.kind() != kind)
                .toList());
    }

    /** Adds or replaces one note. */
    public BucketSettings withNote(String name, String value) {
        Map<String, String> changed = new HashMap<>(notes);
        changed.put(name, value);
        return new BucketSettings(versioning, holds, changed);
    }

    /** Removes one note, if it is there. */
    public BucketSettings withoutNote(String name) {
        Map<String, String> changed = new HashMap<>(notes);
        changed.remove(name);
        return new BucketSettings(versioning, holds, changed);
    }

    /** Encrypts new files under the key {@code default}. See {@link #withEncryption(String)}. */
    public BucketSettings withEncryption() {
        return withEncryption(EncryptionRule.DEFAULT_KEY);
    }

    /**
     * Encrypts the content of new files with AES-256, whichever way they come in. Files that exist stay as they are. A write fails
     * with {@link ForbiddenException} on a node that lacks the key, and a change to a name that no node has is refused. S3 shows it as the
     * bucket's default encryption with SSE-KMS, but the ETags of its objects are their MD5, as with SSE-S3.
     *
     * @param keyName a name in the {@linkplain KeplerOptions.Builder#encryptionKeyFile key file}, or of the {@linkplain
     *     KeplerOptions.Builder#encryptionKeys provider}
     * @throws IllegalArgumentException if no key can have this name
     */
    public BucketSettings withEncryption(String keyName) {
        return encrypting(Optional.of(keyName));
    }

    /** Stores new files as they come. Encrypted files stay encrypted and readable. */
    public BucketSettings withoutEncryption() {
        return encrypting(Optional.empty());
    }

    /** The name of the key under which new files are encrypted. Empty if they are not. */
    public Optional<String> encryptionKey() {
        return EncryptionRule.in(notes).map(EncryptionRule::keyName);
    }

    private BucketSettings encrypting(Optional<String> keyName) {
        return EncryptionRule.note(notes, keyName)
                .map(note -> withNote(S3Notes.ENCRYPTION, note))
                .orElseGet(() -> withoutNote(S3Notes.ENCRYPTION));
    }

    /** Counts the notes without showing them, because they may hold policies and wrapped keys. */
    @Override
    public String toString() {
        return new Description("BucketSettings")
                .with("versioning", versioning)
                .with("holds", holds)
                .with("notes", notes)
                .toString();
    }
}
