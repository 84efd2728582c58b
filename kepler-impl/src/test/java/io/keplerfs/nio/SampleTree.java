package io.keplerfs.nio;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A few files and directories in any file system, for one call of {@link SameOutcomeTest}. */
record SampleTree(Path root) {
    interface Use<T> {
        Object of(T subject) throws IOException;
    }

    interface Call extends Use<SampleTree> {}

    /**
     * @param result what the call returned, or the class of its exception
     * @param files every path afterwards, with its content
     */
    record Outcome(String result, Map<String, String> files) {}

    static SampleTree in(Path directory) throws IOException {
        SampleTree tree = new SampleTree(directory.resolve("sample"));
        for (String name : List.of("", "dir", "dir/sub", "hollow")) {
            Files.createDirectory(tree.at(name));
        }
        Files.writeString(tree.at("a.txt"), "hello");
        Files.writeString(tree.at("empty"), "");
        Files.writeString(tree.at("dir/b.txt"), "one\ntwo\n");
        Files.writeString(tree.at("dir/sub/c.md"), "c");
        return tree;
    }

    Outcome outcomeOf(Call call) throws IOException {
        String result;
        try {
            result = String.valueOf(call.of(this)).replace(root.toString(), "");
        } catch (IOException | RuntimeException failure) {
            result = failure.getClass().toString();
        }
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(root)) {
            for (Path path : all.toList()) {
                files.put(root.relativize(path).toString(), Files.isDirectory(path) ? "/" : Files.readString(path));
            }
        }
        return new Outcome(result, files);
    }

    Path at(String name) {
        return root.resolve(name);
    }

    /** A path of another provider. */
    Path foreign() {
        return Jimfs.newFileSystem(Configuration.unix()).getPath("/foreign");
    }

    Object reading(Use<SeekableByteChannel> use) throws IOException {
        return with(Files.newByteChannel(at("a.txt")), use);
    }

    Object writing(Use<SeekableByteChannel> use) throws IOException {
        return with(Files.newByteChannel(at("new"), CREATE, WRITE), use);
    }

    static <C extends Closeable> Object with(C resource, Use<C> use) throws IOException {
        try (resource) {
            return use.of(resource);
        }
    }
}
