package io.keplerfs.backend.disk.directory;

import io.keplerfs.base.wire.BufferPool;
import io.keplerfs.base.wire.LentBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves bytes between a file and a buffer without the page cache (O_DIRECT).
 *
 * <p>Each method returns how many bytes it has moved. That is 0 if the buffer, the platform or the file system does not allow
 * direct I/O. The caller moves the rest through the page cache. A real error of the disk shows there again.
 */
public final class DirectIo {
    /** Fewer bytes save no CPU. */
    public static final int MIN_BYTES = 256 << 10;

    private static final Logger log = LoggerFactory.getLogger(DirectIo.class);
    private static final Optional<OpenOption> DIRECT = findOption();

    private DirectIo() {}

    /** The option is no part of Java SE. Only on Linux is it tested together with cached access to the same file. */
    private static Optional<OpenOption> findOption() {
        try {
            Object direct = Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
            return "Linux".equals(System.getProperty("os.name")) ? Optional.of((OpenOption) direct) : Optional.empty();
        } catch (ReflectiveOperationException missing) {
            return Optional.empty();
        }
    }

    /** Writes the whole blocks of the buffer to the start of an existing file. They still need an fsync. */
    static int write(Path file, ByteBuffer bytes) {
        if (!suits(bytes)) {
            return 0;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE, DIRECT.orElseThrow())) {
            return channel.write(bytes.alignedSlice(BufferPool.ALIGNMENT));
        } catch (IOException | UnsupportedOperationException refused) {
            log.debug("{} is written through the page cache: {}", file, refused.toString());
            return 0;
        }
    }

    /** Reads from this offset of the file. A last block that does not fit into the buffer goes through a spare one. */
    public static int read(Path file, int offset, ByteBuffer into) {
        if (!suits(into)) {
            return 0;
        }
        ByteBuffer blocks = into.alignedSlice(BufferPool.ALIGNMENT);
        int rest = into.remaining() - blocks.remaining();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, DIRECT.orElseThrow());
                LentBuffer spare = BufferPool.SHARED.take(rest == 0 ? 0 : MIN_BYTES)) {
            if (!suits(spare.bytes())) {
                return Math.max(0, channel.read(blocks, offset));
            }
            long read = channel.position(offset)
                    .read(new ByteBuffer[] {blocks, spare.bytes().limit(BufferPool.ALIGNMENT)});
            into.put(into.limit() - rest, spare.bytes(), 0, rest);
            return (int) Math.max(0, Math.min(read, into.remaining()));
        } catch (IOException | UnsupportedOperationException refused) {
            log.debug("{} is read through the page cache: {}", file, refused.toString());
            return 0;
        }
    }

    private static boolean suits(ByteBuffer bytes) {
        return DIRECT.isPresent()
                && bytes.remaining() >= MIN_BYTES
                && bytes.isDirect()
                && bytes.alignmentOffset(bytes.position(), BufferPool.ALIGNMENT) == 0;
    }
}
