package io.keplerfs.backup.site;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.Bucket;
import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.Notes;
import io.keplerfs.base.encryption.CopyMac;
import io.keplerfs.base.encryption.CopyNotes;
import io.keplerfs.base.encryption.KeyProof;
import io.keplerfs.base.encryption.WrappedKey;
import io.keplerfs.base.encryption.WrappingKeys;
import io.keplerfs.inner.KeyCheck;
import io.keplerfs.inner.Remark;
import io.keplerfs.text.S3Notes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Makes and checks the seal of a copy that is encrypted or has parts. That is a {@link CopyMac} if the node has the key of the file. Otherwise it is a
 * checksum, which finds damage and no forgery. Both cover the same digest:
 *
 * <pre>
 * SHA-256 of: key at the site | date of the version | size | SHA-256 of the stored bytes | hash of the description
 *             | number of parts | for each part: number, size, tag
 * </pre>
 *
 * Of the wrapped data key, the description has only the kind here. So a rewrap leaves the seal valid.
 *
 * <p>Date and size take 8 bytes each, and the hash of the description is the whole second hash of the
 * {@code Fingerprint}. In the tags of a plain file's parts, {@code %20} is hashed as a blank, because a target that
 * encrypts escapes blanks. A checksum keeps the first 8 digits of the version's hash, and adds the first 8 of the
 * digest. The MAC is the first 16 digits of its HMAC-SHA256, under the key that the data key derives for
 * {@code mac of a copy}. {@code src/test/resources/follow/sealed-copy.properties} is a sample. The MAC has only 64 bits
 * because earlier releases refuse a copy with another field or note. A forger cannot test a guess without a node.
 */
public final class CopySeal {
    private static final String HAS_NONE = Remark.WITHOUT_MAC.addTo("the copy has none");

    private static final int VERSION_DIGITS = 8;

    private CopySeal() {}

    /**
     * Returns the origin with the seal that this node gives to a copy of this file. A plain file without parts needs none.
     *
     * @param name the key at the site
     */
    public static Origin sealed(Origin origin, String name, Site.Content file, WrappingKeys keys) {
        Notes notes = file.description().notes();
        List<Site.Part> parts = file.description().parts();
        // A KeplerFS target gives a part without a tag a tag of its own.
        boolean hasTable =
                !parts.isEmpty() && parts.stream().noneMatch(part -> part.tag().isEmpty());
        if (!StoredContent.isEncrypted(file.description()) && !hasTable) {
            return origin;
        }
        String digest = digest(origin, name, file);
        return macOf(digest, notes, keys)
                .map(mac -> origin.withSeal(Origin.Seal.MAC, mac))
                .orElseGet(() -> origin.withSeal(Origin.Seal.CHECKSUM, checksum(origin, digest)));
    }

    private static Optional<String> macOf(String digest, Notes notes, WrappingKeys keys) {
        return WrappedKey.in(notes)
                .filter(wrapped -> CopyMac.isPossible(notes))
                .flatMap(keys::find)
                .map(found -> CopyMac.of(found.key(), digest));
    }

    /** The first digits stay those of the version, because the description of a plain file does not tell its versions apart. */
    private static String checksum(Origin origin, String digest) {
        return origin.fingerprint().substring(0, VERSION_DIGITS) + digest.substring(0, CopyNotes.HALF - VERSION_DIGITS);
    }

    /** Whether a copy that looks like a file is of its very version. Versions with one data key differ in their date, so a MAC needs no id. */
    public static boolean isOfVersion(Origin origin, FileInfo file) {
        boolean hasItsDate =
                origin.writtenAt().toEpochMilli() == file.modifiedAt().toEpochMilli();
        return switch (origin.seal()) {
            case NONE -> origin.fingerprint().equals(Fingerprint.of(file));
            case CHECKSUM ->
                hasItsDate && origin.fingerprint().regionMatches(0, Fingerprint.of(file), 0, VERSION_DIGITS);
            case MAC -> hasItsDate;
        };
    }

    /** Whether the copy has the seal that this node would give it. A node that lacks the key leaves a MAC in place. A plain copy is
     * not sent again for a checksum. */
    public static boolean isCurrent(Site.Entry copy, Site.Content file, WrappingKeys keys) {
        Origin found = copy.origin().orElseThrow();
        Origin wanted = sealed(found, copy.key(), file, keys);
        return wanted.equals(found)
                || (found.seal() == Origin.Seal.NONE && !StoredContent.isEncrypted(file.description()))
                || (found.seal() == Origin.Seal.MAC && wanted.seal() != Origin.Seal.MAC);
    }

    /** Fails if the copy has a checksum that does not match. Call it for a description that matches the fingerprint. */
    static void checkWithoutKey(Site.Entry copy, Site.Content content) throws CorruptFileException {
        Origin origin = copy.origin().orElseThrow();
        if (origin.seal() == Origin.Seal.CHECKSUM
                && !checksum(origin, digest(origin, copy.key(), content)).equals(origin.sealDigits())) {
            throw new CorruptFileException("the copy of '" + copy.key()
                    + "' is damaged: its name, date, hash or table of parts does not match its checksum");
        }
    }

    /**
     * What a node has found out about a copy.
     *
     * @param obstacle why the copy cannot be restored
     * @param remark for the finding of a copy that needs a key of the nodes, and has no checked MAC. Otherwise it is empty
     */
    public record Verdict(Optional<String> obstacle, boolean isAuthentic, String remark) {}

    /** Lets a node unwrap the data key and check the MAC. The bytes must still be checked against the hash in the origin. */
    public static Verdict check(Bucket bucket, Site.Entry copy, Site.Content content) throws IOException {
        CopyCheck.requireDescription(copy, content);
        Notes notes = content.description().notes();
        if (!hasMac(copy)) {
            return new Verdict(KeyProof.obstacle(bucket, notes), false, remarkOn(copy, notes));
        }
        Origin origin = copy.origin().orElseThrow();
        KeyCheck.Result answer = KeyProof.ofMac(
                bucket, notes, new KeyCheck.Seal(digest(origin, copy.key(), content), origin.sealDigits()));
        return switch (answer.mac()) {
            case VALID -> new Verdict(Optional.empty(), true, "");
            case UNCHECKED -> new Verdict(answer.obstacle(), false, Remark.WITHOUT_MAC.addTo("the node lacks the key"));
            case INVALID ->
                throw new CorruptFileException("the copy of '" + copy.key()
                        + "' does not match its MAC, so it was damaged or changed at the target");
        };
    }

    public static boolean hasMac(Site.Entry copy) {
        return copy.origin().filter(origin -> origin.seal() == Origin.Seal.MAC).isPresent();
    }

    /** Empty unless the copy needs a key of the nodes and has no MAC. */
    public static String remarkOn(Site.Entry copy, Notes notes) {
        return !hasMac(copy) && S3Notes.needsKeyOfNode(notes.pairs()) ? HAS_NONE : "";
    }

    private static String digest(Origin origin, String name, Site.Content content) {
        Site.Description file = content.description();
        String kind = file.notes().pairs().getOrDefault(S3Notes.ENCRYPTION, "").split(" ", 2)[0];
        Hasher hasher = Hashing.sha256().newHasher();
        CopyNotes.add(hasher, name);
        hasher.putLong(origin.writtenAt().toEpochMilli()).putLong(content.sizeBytes());
        CopyNotes.add(hasher, origin.sha256());
        CopyNotes.add(
                hasher,
                CopyNotes.hash(file.contentType(), file.metadata(), file.notes().with(S3Notes.ENCRYPTION, kind)));
        hasher.putInt(file.parts().size());
        for (Site.Part part : file.parts()) {
            // A target that encrypts a plain file escapes the blanks in its tags, and cannot tell which were escaped
            // before.
            String tag =
                    StoredContent.isEncrypted(file) ? part.tag() : part.tag().replace("%20", " ");
            CopyNotes.add(hasher.putInt(part.number()).putLong(part.sizeBytes()), tag);
        }
        return hasher.hash().toString();
    }
}
