package io.keplerfs.inner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Notes;
import io.keplerfs.text.S3Notes;
import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a condition can require of the current version of a file, or exclude. Options have it as a typed field, and so have
 * forwarded writes and the records of uploads from format level 7 on. HTTP, lower levels and the wrappers of applications carry it as a
 * tag. Only this type knows those texts, and none of them may ever change.
 */
public sealed interface Trait {
    /** Decodes any tag, and loses nothing of it. */
    static Trait of(String tag) {
        if (tag.endsWith(Claim.CLAIMED) || tag.endsWith(Claim.UNCLAIMED)) {
            return new Claim(tag.substring(0, tag.lastIndexOf('-')), tag.endsWith(Claim.CLAIMED));
        } else if (tag.startsWith(State.PREFIX)) {
            return new State(tag.substring(State.PREFIX.length()));
        } else if (tag.startsWith(SameNotes.PREFIX)) {
            return new SameNotes(tag.substring(SameNotes.PREFIX.length()));
        }
        return tag.equals(InMove.TAG) ? new InMove() : new Tag(tag);
    }

    /** The encoded form. A version that has this text as its own tag has the trait too, so applications may use any tag. */
    String tag();

    /** The version has this tag or etag. */
    record Tag(String tag) implements Trait {}

    /** The version has this etag, and a move has claimed it, or none has. */
    record Claim(String etag, boolean isClaimed) implements Trait {
        private static final String CLAIMED = "-moved";
        private static final String UNCLAIMED = "-unclaimed";

        @Override
        public String tag() {
            return etag + (isClaimed ? CLAIMED : UNCLAIMED);
        }
    }

    /** The version is the source or the copy of an open move. */
    record InMove() implements Trait {
        private static final String TAG = "nio-in-move";

        @Override
        public String tag() {
            return TAG;
        }
    }

    /** The notes and the hold have this digest. In the removal of a version, that is about this version, and not the current one. */
    record SameNotes(String digest) implements Trait {
        private static final String PREFIX = "notes-";
        private static final int DIGEST_BYTES = 16;

        /** What a version has for as long as it keeps these notes, with their hold. */
        public static SameNotes of(Notes notes) {
            return digest("all", notes, new TreeMap<>(notes.pairs()));
        }

        /** As {@link #of}, for a caller from whom a gateway hides the notes of S3. */
        public static SameNotes apartFromS3(Notes notes) {
            TreeMap<String, String> shown = new TreeMap<>(notes.pairs());
            shown.keySet().removeIf(S3Notes::isOfS3);
            return digest("shown", notes, shown);
        }

        private static SameNotes digest(String scope, Notes notes, Map<String, String> sortedPairs) {
            MessageDigest digest = Hashes.sha256();
            add(
                    digest,
                    scope + " " + notes.hold().legal() + " "
                            + notes.hold().until().getEpochSecond());
            add(digest, notes.tag());
            sortedPairs.forEach((name, value) -> {
                add(digest, name);
                add(digest, value);
            });
            return new SameNotes(HexFormat.of().formatHex(digest.digest(), 0, DIGEST_BYTES));
        }

        private static void add(MessageDigest digest, String text) {
            byte[] bytes = text.getBytes(UTF_8);
            digest.update(
                    ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
            digest.update(bytes);
        }

        @Override
        public String tag() {
            return PREFIX + digest;
        }
    }

    /** The upload and the notes of the version have this digest. A node that does not know shared uploads finds it on no version. */
    record State(String digest) implements Trait {
        private static final String PREFIX = "state-";

        @Override
        public String tag() {
            return PREFIX + digest;
        }
    }
}
