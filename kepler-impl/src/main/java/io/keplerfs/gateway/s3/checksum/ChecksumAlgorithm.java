package io.keplerfs.gateway.s3.checksum;

import com.google.common.base.Ascii;
import io.keplerfs.base.wire.Crc;
import io.keplerfs.base.wire.RunningHash;
import io.keplerfs.gateway.s3.protocol.S3Error;
import io.keplerfs.gateway.s3.protocol.S3Exception;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/** The algorithms with which a client may protect its content. Each is named as S3 names it. */
public enum ChecksumAlgorithm {
    CRC32,
    CRC32C,
    CRC64NVME,
    SHA1,
    SHA256,
    SHA512,
    MD5,
    XXHASH64,
    XXHASH3,
    XXHASH128;

    /** For content whose writer asks for no checksum. */
    public static final ChecksumAlgorithm DEFAULT = CRC64NVME;

    private final String header = "x-amz-checksum-" + Ascii.toLowerCase(name());

    /** Reads a name in any case, or refuses it with InvalidRequest. */
    public static ChecksumAlgorithm parse(String name) {
        return ofHeader("x-amz-checksum-" + name)
                .orElseThrow(() -> S3Error.INVALID_REQUEST.because(
                        "'" + name + "' is no checksum algorithm. Allowed are " + Arrays.toString(values())));
    }

    public static Optional<ChecksumAlgorithm> ofHeader(String name) {
        return Arrays.stream(values())
                .filter(algorithm -> Ascii.equalsIgnoreCase(algorithm.header, name))
                .findFirst();
    }

    /** The header or trailer that carries a value, such as {@code x-amz-checksum-crc32}. */
    public String header() {
        return header;
    }

    /** The element that carries a value, such as {@code ChecksumCRC32}. */
    public String element() {
        return "Checksum" + name();
    }

    /**
     * Returns the type of checksum of a multipart upload. Refuses one that this algorithm cannot make with InvalidRequest.
     *
     * @param asked value of {@code x-amz-checksum-type}
     */
    public Checksum.Type multipartType(Optional<String> asked) {
        Checksum.Type usual = this == CRC64NVME ? Checksum.Type.FULL_OBJECT : Checksum.Type.COMPOSITE;
        String name = Ascii.toUpperCase(asked.orElse(usual.name()));
        if (name.equals(usual.name())) {
            return usual;
        } else if (name.equals(Checksum.Type.FULL_OBJECT.name()) && crc().isPresent()) {
            return Checksum.Type.FULL_OBJECT;
        }
        throw S3Error.INVALID_REQUEST.because("the checksum type " + name + " cannot be used with " + this);
    }

    /** Whether the checksums of parts give that of their whole content. */
    public boolean combines() {
        return crc().isPresent();
    }

    int lengthBytes() {
        return switch (this) {
            case CRC32, CRC32C -> 4;
            case CRC64NVME, XXHASH64, XXHASH3 -> 8;
            case MD5, XXHASH128 -> 16;
            case SHA1 -> 20;
            case SHA256 -> 32;
            case SHA512 -> 64;
        };
    }

    Optional<Crc> crc() {
        return switch (this) {
            case CRC32 -> Optional.of(Crc.CRC32);
            case CRC32C -> Optional.of(Crc.CRC32C);
            case CRC64NVME -> Optional.of(Crc.CRC64NVME);
            default -> Optional.empty();
        };
    }

    /** Refuses XXHASH with NotImplemented in an application that lacks the library for it. */
    public RunningHash start() {
        try {
            return switch (this) {
                case CRC32 -> RunningHash.of32Bits(new java.util.zip.CRC32());
                case CRC32C -> RunningHash.of32Bits(new java.util.zip.CRC32C());
                case CRC64NVME -> new Crc64Nvme();
                case SHA1 -> RunningHash.named("SHA-1");
                case SHA256 -> RunningHash.named("SHA-256");
                case SHA512 -> RunningHash.named("SHA-512");
                case MD5 -> RunningHash.named("MD5");
                case XXHASH64 -> XxHash.xxh64();
                case XXHASH3 -> XxHash.xxh3();
                case XXHASH128 -> XxHash.xxh128();
            };
        } catch (NoClassDefFoundError | NoSuchMethodError missing) {
            throw new S3Exception(
                    S3Error.NOT_IMPLEMENTED,
                    "this node needs com.dynatrace.hash4j:hash4j 0.31.0 or later for " + this
                            + ". Choose another checksum algorithm",
                    missing);
        }
    }

    public byte[] digest(byte[] content) {
        RunningHash digest = start();
        digest.update(ByteBuffer.wrap(content));
        return digest.finish();
    }
}
