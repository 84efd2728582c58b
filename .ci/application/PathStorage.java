import static java.nio.file.StandardOpenOption.APPEND;

import io.keplerfs.Bucket;
import io.keplerfs.nio.KeplerFileSystems;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** The calls of {@link Files}, on a bucket or on the local disk. The disk syncs each change, which a bucket does by itself. */
record PathStorage(Path root, boolean isDisk) implements Storage {
    static Storage of(Bucket bucket) {
        return new PathStorage(KeplerFileSystems.of(bucket).getPath("/"), false);
    }

    @Override
    public void prepare(String folder) throws IOException {
        Files.createDirectories(root.resolve(folder));
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        Path file = Files.write(root.resolve(key), content);
        sync(file, file.getParent());
    }

    @Override
    public void append(String key, byte[] content) throws IOException {
        sync(Files.write(root.resolve(key), content, APPEND));
    }

    @Override
    public InputStream open(String key) throws IOException {
        return Files.newInputStream(root.resolve(key));
    }

    @Override
    public OptionalLong sizeBytes(String key) throws IOException {
        try {
            return OptionalLong.of(Files.size(root.resolve(key)));
        } catch (NoSuchFileException absent) {
            return OptionalLong.empty();
        }
    }

    @Override
    public List<String> list(String folder) throws IOException {
        try (Stream<Path> files = Files.list(root.resolve(folder))) {
            return files.map(file -> folder + file.getFileName()).toList();
        }
    }

    @Override
    public void copy(String from, String to) throws IOException {
        Path file = Files.copy(root.resolve(from), root.resolve(to));
        sync(file, file.getParent());
    }

    @Override
    public void move(String from, String to) throws IOException {
        sync(Files.move(root.resolve(from), root.resolve(to), StandardCopyOption.ATOMIC_MOVE)
                .getParent());
    }

    private void sync(Path... changed) throws IOException {
        if (isDisk) {
            for (Path path : changed) {
                try (FileChannel channel = FileChannel.open(path)) {
                    channel.force(false);
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (!isDisk) {
            root.getFileSystem().close();
        }
    }
}
