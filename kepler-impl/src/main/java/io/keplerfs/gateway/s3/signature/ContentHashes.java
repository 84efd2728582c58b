package io.keplerfs.gateway.s3.signature;

import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.checksum.Checksum;
import io.keplerfs.gateway.s3.checksum.ChecksumAlgorithm;
import io.keplerfs.gateway.s3.checksum.TappedStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;

/**
 * What is known about the plain text of an object or a part after its last byte.
 *
 * @param md5 in hexadecimal digits
 */
public record ContentHashes(String md5, Optional<Checksum> checksum) {
    public static ContentHashes of(VerifiedBody body) {
        return new ContentHashes(body.md5(), body.checksum());
    }

    /** Hashes stored bytes while a copy reads them. */
    public static final class Reader extends TappedStream {
        private final RunningHash md5 = ChecksumAlgorithm.MD5.start();
        private final ChecksumAlgorithm algorithm;
        private final RunningHash checksum;

        public Reader(InputStream source, ChecksumAlgorithm algorithm) {
            super(source);
            this.algorithm = algorithm;
            this.checksum = algorithm.start();
        }

        @Override
        public void tap(byte[] bytes, int from, int length) {
            md5.update(ByteBuffer.wrap(bytes, from, length));
            checksum.update(ByteBuffer.wrap(bytes, from, length));
        }

        /** Call it once, at the end of the stream. */
        public ContentHashes finish() {
            return new ContentHashes(
                    HexFormat.of().formatHex(md5.finish()), Optional.of(Checksum.of(algorithm, checksum.finish())));
        }
    }
}
