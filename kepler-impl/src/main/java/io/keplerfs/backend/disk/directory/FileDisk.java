package io.keplerfs.backend.disk.directory;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;

/** Uses the real file system. */
public final class FileDisk implements Disk {
    /** Writes in slices, because the JDK keeps a direct buffer per thread as large as its largest write from the heap. */
    public static final int SLICE_BYTES = 512 * 1024;

    private static final int PAGE_BYTES = 4096;

    /** False on Windows, which cannot open a directory. NTFS journals names by itself. */
    private static final boolean DIRECTORIES_CAN_BE_FORCED = File.separatorChar == '/';

    /** No limit of the store is near with so many free bytes, so an answer may be a moment old. Every put asks. */
    private static final long PLENTY_BYTES = 4L << 30;

    private record Space(long free, long total) {
        /** A file system that tells no size, such as ramfs and some of FUSE, counts as unlimited. */
        static Space of(File file) {
            long total = file.getTotalSpace();
            return total == 0 && file.exists()
                    ? new Space(Long.MAX_VALUE, Long.MAX_VALUE)
                    : new Space(file.getUsableSpace(), total);
        }
    }

    @SuppressWarnings("deprecation") // the Android flavour of Guava takes no Duration
    private final LoadingCache<File, Space> recentSpace = CacheBuilder.newBuilder()
            .expireAfterWrite(100, TimeUnit.MILLISECONDS)
            .build(CacheLoader.from(Space::of));

    private final boolean fsync;

    /** @param fsync false turns every force into nothing */
    public FileDisk(boolean fsync) {
        this.fsync = fsync;
    }

    @Override
    public Output create(Path file) throws IOException {
        FileChannel channel = PrivateFiles.open(file, StandardOpenOption.TRUNCATE_EXISTING);
        return new ChannelOutput(file, channel, fsync);
    }

    @Override
    public Output append(Path file, long length) throws IOException {
        FileChannel channel = PrivateFiles.open(file);
        try {
            Output out = new ChannelOutput(file, channel.truncate(length).position(length), fsync);
            out.force();
            return out;
        } catch (IOException failed) {
            channel.close();
            throw failed;
        }
    }

    @Override
    public InPlace openInPlace(Path file) throws IOException {
        if (!Files.exists(file)) {
            throw new NoSuchFileException(file.toString());
        }
        return new FileInPlace(new RandomAccessFile(file.toFile(), "rw"), fsync);
    }

    @Override
    public FileChannel open(Path file) throws IOException {
        return FileChannel.open(file, StandardOpenOption.READ);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            PrivateFiles.createDirectories(directory);
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        if (fsync && DIRECTORIES_CAN_BE_FORCED) {
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    @Override
    public long freeBytes(Path path) {
        long recent = recentSpace.getUnchecked(path.toFile()).free();
        return recent >= PLENTY_BYTES ? recent : path.toFile().getUsableSpace();
    }

    @Override
    public long totalBytes(Path path) {
        return recentSpace.getUnchecked(path.toFile()).total();
    }

    private record FileInPlace(RandomAccessFile file, boolean fsync) implements InPlace {
        @Override
        public long length() throws IOException {
            return file.length();
        }

        @Override
        public ByteBuffer read(long offset, int bytes) throws IOException {
            byte[] into = new byte[bytes];
            file.seek(offset);
            file.readFully(into);
            return ByteBuffer.wrap(into);
        }

        @Override
        public void write(long offset, byte[] bytes) throws IOException {
            file.seek(offset);
            file.write(bytes);
        }

        @Override
        public void force() throws IOException {
            if (fsync) {
                file.getFD().sync();
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    private record ChannelOutput(Path file, FileChannel channel, boolean fsync) implements Output {
        @Override
        public void writeUncached(ByteBuffer bytes) throws IOException {
            int written = DirectIo.write(file, bytes);
            channel.position(written);
            write(bytes.slice().position(written));
        }

        @Override
        public void write(ByteBuffer bytes) throws IOException {
            int end = bytes.limit();
            for (int from = bytes.position(); from < end; from += SLICE_BYTES) {
                ByteBuffer slice = bytes.slice(from, Math.min(SLICE_BYTES, end - from));
                while (slice.hasRemaining()) {
                    channel.write(slice);
                }
            }
        }

        /** Page by page, because Linux caches a larger write in one piece, and each later sync would walk through all of it. */
        @Override
        public void pad(int bytes) throws IOException {
            ByteBuffer zeros = ByteBuffer.allocate(PAGE_BYTES);
            long at = channel.position();
            for (long end = at + bytes; at < end; ) {
                at += channel.write(zeros.clear().limit((int) Math.min(PAGE_BYTES - at % PAGE_BYTES, end - at)), at);
            }
        }

        @Override
        public void force() throws IOException {
            if (fsync) {
                // fdatasync, which covers the length of the file.
                channel.force(false);
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
