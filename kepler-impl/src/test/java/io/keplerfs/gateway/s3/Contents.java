package io.keplerfs.gateway.s3;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import java.util.Base64;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.zip.CRC32;

/** Makes contents, and computes what a client expects of them. */
public final class Contents {
    /** As small as a part may be that is not the last. */
    public static final byte[] LEAST_PART = random(5 << 20);

    private Contents() {}

    public static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new SplittableRandom(length).nextBytes(bytes);
        return bytes;
    }

    @SuppressWarnings("deprecation") // S3 prescribes MD5
    public static byte[] md5(byte[] content) {
        return Hashing.md5().hashBytes(content).asBytes();
    }

    public static String etagOf(byte[] content) {
        return '"' + HexFormat.of().formatHex(md5(content)) + '"';
    }

    /** The CRC32 as S3 shows it. */
    public static String checksumOf(byte[] content) {
        CRC32 crc = new CRC32();
        crc.update(content);
        return Base64.getEncoder().encodeToString(Ints.toByteArray((int) crc.getValue()));
    }
}
