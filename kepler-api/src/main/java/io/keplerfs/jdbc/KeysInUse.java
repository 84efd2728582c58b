package io.keplerfs.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.work.Hashes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.BitSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the keys that the rows name, as sorted hashes of 8 bytes. So a million keys take 8 MB, however long they are. Two keys with one
 * hash can only keep an unused file. Confined to one thread.
 */
final class KeysInUse {
    /** Hands over every key that is in use, in any order, or throws. */
    interface Source {
        void forEach(Consumer<@Nullable String> keys) throws Exception;
    }

    private final MessageDigest digest;
    private final long[] hashes;
    private final BitSet found = new BitSet();

    private KeysInUse(MessageDigest digest, long[] hashes) {
        this.digest = digest;
        this.hashes = hashes;
    }

    /** @param wanted sees each key that is not null */
    static KeysInUse read(Source source, Predicate<String> wanted) throws Exception {
        MessageDigest digest = Hashes.sha256();
        LongStream.Builder all = LongStream.builder();
        source.forEach(key -> {
            if (key != null && wanted.test(key)) {
                all.add(hash(digest, key));
            }
        });
        long[] hashes = all.build().toArray();
        Arrays.sort(hashes);
        int distinct = 0;
        for (long hash : hashes) {
            if (distinct == 0 || hashes[distinct - 1] != hash) {
                hashes[distinct++] = hash;
            }
        }
        return new KeysInUse(digest, Arrays.copyOf(hashes, distinct));
    }

    /** Trailing blanks do not count, because a column of the type CHAR adds or drops them. */
    private static long hash(MessageDigest digest, String key) {
        return ByteBuffer.wrap(digest.digest(key.stripTrailing().getBytes(UTF_8)))
                .getLong();
    }

    boolean isEmpty() {
        return hashes.length == 0;
    }

    boolean contains(String key) {
        return indexOf(key) >= 0;
    }

    /** Notes that the key needs no further search. Returns true if it is in use, and was not marked before. */
    boolean mark(String key) {
        int index = indexOf(key);
        if (index < 0 || found.get(index)) {
            return false;
        }
        found.set(index);
        return true;
    }

    boolean areAllMarked() {
        return found.cardinality() == hashes.length;
    }

    private int indexOf(String key) {
        return Arrays.binarySearch(hashes, hash(digest, key));
    }
}
