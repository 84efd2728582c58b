package io.keplerfs.backup.imports;

import com.google.common.base.Ascii;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.keplerfs.CorruptFileException;
import io.keplerfs.backup.s3.S3Source;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Computes the ETag of the bytes of one object: their MD5, or for a multipart upload the MD5 of the MD5s of its parts. For one thread. */
@SuppressWarnings("deprecation") // S3 has chosen MD5
final class ETagCheck {
    private static final Pattern OF_MD5 = Pattern.compile("[0-9a-fA-F]{32}(?:-([1-9][0-9]{0,4}))?");

    private final String etag;
    private final Queue<Long> laterParts;
    private final Hasher ofParts = Hashing.md5().newHasher();
    private final int partCount;
    private Hasher ofPart = Hashing.md5().newHasher();
    private long leftInPart;

    private ETagCheck(String etag, List<Long> partSizes) {
        this.etag = Ascii.toLowerCase(etag);
        this.partCount = partSizes.size();
        this.laterParts = new ArrayDeque<>(partSizes);
        this.leftInPart = laterParts.remove();
    }

    /** Empty if the ETag cannot be computed. */
    static Optional<ETagCheck> of(S3Source source, S3Source.Download object) throws IOException {
        Matcher etag = OF_MD5.matcher(object.etag());
        if (!etag.matches() || object.usesKms() || (etag.group(1) != null && source.mayHaveUnreadParts(object))) {
            return Optional.empty();
        }
        return source.partSizes(object, etag.group(1) == null ? 1 : Integer.parseInt(etag.group(1)))
                .map(sizes -> new ETagCheck(object.etag(), sizes));
    }

    String etag() {
        return etag;
    }

    void add(byte[] bytes, int offset, int length) {
        for (int done = 0; done < length; ) {
            if (leftInPart == 0) {
                beginNextPart();
            }
            int count = (int) Math.min(length - done, leftInPart);
            ofPart.putBytes(bytes, offset + done, count);
            leftInPart -= count;
            done += count;
        }
    }

    private void beginNextPart() {
        ofParts.putBytes(ofPart.hash().asBytes());
        ofPart = Hashing.md5().newHasher();
        leftInPart = laterParts.remove();
    }

    /** Call it once, after the last byte. */
    void requireMatch() throws CorruptFileException {
        while (!laterParts.isEmpty()) { // the last part may be empty
            beginNextPart();
        }
        HashCode last = ofPart.hash();
        String found = etag.contains("-") ? ofParts.putBytes(last.asBytes()).hash() + "-" + partCount : last.toString();
        if (!found.equals(etag)) {
            throw new CorruptFileException("its bytes have the ETag " + found + ", and the source says " + etag
                    + ". If the ETags of that server are no MD5, import with --no-checksums");
        }
    }
}
