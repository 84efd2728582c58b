package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A few files and directories in any file system, for one call of {@link SameOutcomeTest}. */
record SampleTree(Path root, Use<Path, Map<String, String>> reader) {
    private static final String DIRECTORY = "/";
    private static final Map<String, String> FILES =
            Map.of("a.txt", "hello", "empty", "", "dir/b.txt", "one\ntwo\n", "dir/sub/c.md", "c");

    interface Use<T, R> {
        R of(T subject) throws IOException;
    }

    interface Call extends Use<SampleTree, Object> {}

    /**
     * @param result what the call returned, or the class of its exception
     * @param files every path afterwards, with its content
     */
    record Outcome(String result, Map<String, String> files) {}

    static SampleTree in(Path directory) throws IOException {
        SampleTree tree = new SampleTree(directory.resolve("sample"), SampleTree::walk);
        Files.createDirectories(tree.at("dir/sub"));
        Files.createDirectory(tree.at("hollow"));
        for (Map.Entry<String, String> file : FILES.entrySet()) {
            Files.writeString(tree.at(file.getKey()), file.getValue());
        }
        return tree;
    }

    /** Writes and checks the keys without the file system that is tested. Only the empty directory has a marker. */
    static SampleTree in(Bucket bucket) throws IOException {
        bucket.put("sample/hollow/", new byte[0]);
        for (Map.Entry<String, String> file : FILES.entrySet()) {
            bucket.put("sample/" + file.getKey(), file.getValue().getBytes(UTF_8));
        }
        return new SampleTree(KeplerFileSystems.of(bucket).getPath("/sample"), root -> list(bucket));
    }

    private static Map<String, String> walk(Path root) throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path path : all.toList()) {
                files.put(
                        root.getParent().relativize(path).toString(),
                        Files.isDirectory(path) ? DIRECTORY : Files.readString(path));
            }
        }
        return files;
    }

    private static Map<String, String> list(Bucket bucket) throws IOException {
        Map<String, String> files = new TreeMap<>();
        for (FileInfo file : bucket.list("")) {
            String key = file.key();
            for (int slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1)) {
                files.putIfAbsent(key.substring(0, slash), DIRECTORY);
            }
            if (!key.endsWith("/")) {
                files.put(key, new String(bucket.get(key), UTF_8));
            }
        }
        return files;
    }

    Outcome outcomeOf(Call call) throws IOException {
        String result;
        try {
            result = String.valueOf(call.of(this)).replace(root.toString(), "");
        } catch (IOException | RuntimeException failure) {
            result = failure.getClass().toString();
        }
        return new Outcome(result, reader.of(root));
    }

    Path at(String name) {
        return root.resolve(name);
    }

    /** A path of another provider. */
    Path foreign() {
        return Jimfs.newFileSystem(Configuration.unix()).getPath("/foreign");
    }

    Object reading(Use<SeekableByteChannel, Object> use) throws IOException {
        return with(Files.newByteChannel(at("a.txt")), use);
    }

    Object writing(Use<SeekableByteChannel, Object> use) throws IOException {
        return with(Files.newByteChannel(at("new"), CREATE, WRITE), use);
    }

    static <C extends Closeable> Object with(C resource, Use<C, Object> use) throws IOException {
        try (resource) {
            return use.of(resource);
        }
    }
}
