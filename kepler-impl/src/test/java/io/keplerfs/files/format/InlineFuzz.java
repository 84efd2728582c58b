package io.keplerfs.files.format;

import static io.keplerfs.fuzz.Parsers.require;

import io.keplerfs.CorruptFileException;
import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.MalformedMessageException;
import io.keplerfs.base.wire.WireReader;
import io.keplerfs.base.wire.WireWriter;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Reads the input as the content of a manifest, and also stores it as a small file. */
public final class InlineFuzz {
    private InlineFuzz() {}

    public static void check(byte[] input) {
        Manifest.Inline stored = new Manifest.Inline(input).compressed();
        require(Arrays.equals(read(stored).orElseThrow(), input), "what was compressed reads back");
        try {
            if (Manifest.readContent(new WireReader(input)) instanceof Manifest.Inline inline) {
                checkReaders(inline);
            }
        } catch (MalformedMessageException refused) {
            require(refused.getMessage() != null, "a refusal has a reason");
        }
    }

    private static void checkReaders(Manifest.Inline inline) {
        read(inline).ifPresent(bytes -> {
            require(bytes.length == inline.sizeBytes(), "a reader gets the recorded size");
            require(
                    inline.crc().isEmpty() || inline.crc().equals(new Manifest.Inline(bytes).crc()),
                    "a reader gets only bytes that fit the CRC");
        });
        require(read(inline.withoutCrc()).isPresent() == inline.fitsHash(), "the audit agrees with a reader");
    }

    /** Empty if the content is damaged. */
    static Optional<byte[]> read(Manifest.Inline inline) {
        try {
            return Optional.of(
                    inline.stream(infoOf(inline), 0, inline.sizeBytes()).readAllBytes());
        } catch (CorruptFileException damaged) {
            return Optional.empty();
        } catch (IOException other) {
            throw new UncheckedIOException(other);
        }
    }

    private static Manifest manifestOf(Manifest.Inline inline) {
        return Manifest.bare(
                VersionId.NONE, inline.sizeBytes(), OptionalLong.empty(), new WriteTime(1, 1, false), inline);
    }

    static FileInfo infoOf(Manifest.Inline inline) {
        return manifestOf(inline).info(new RegisterKey("files", 0, "a"), VersionId.NONE, false);
    }

    static byte[] toBytes(Manifest.Inline inline) {
        return manifestOf(inline).writeContent(new WireWriter()).toBytes();
    }

    public static List<byte[]> seeds() {
        return Stream.of(SmallFiles.text(1, 100), SmallFiles.text(2, 3000), new byte[InlineCodec.MOST_BYTES])
                .map(Manifest.Inline::new)
                .map(plain -> toBytes(plain.compressed()))
                .toList();
    }
}
