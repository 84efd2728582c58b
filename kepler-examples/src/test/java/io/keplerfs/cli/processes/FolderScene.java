package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.KeplerCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A directory and a bucket for one run of a folder command. Each has the folders {@code src} and {@code dst}, and a neighbour of both
 * whose name begins like theirs. The directory also has the empty folder {@code empty}.
 */
record FolderScene(Path directory, Bucket bucket) {
    private static final List<String> SOURCE = List.of(
            "a.txt",
            "b.jpg",
            "c.tmp",
            ".hidden",
            "odd +%20&name.txt",
            "cache/x.bin",
            "docs/a.txt",
            "docs/keep.tmp",
            "docs/cache/y.jpg",
            "docs/deep/z.html");

    private static final List<String> TARGET =
            List.of("a.txt", "old.txt", "old.tmp", "cache/old.bin", "docs/a.txt", "gone/old.jpg");

    static FolderScene create(KeplerCluster cluster, Path parent, String name) throws IOException {
        FolderScene scene = new FolderScene(parent.resolve(name), cluster.createBucket(name));
        Files.createDirectories(scene.directory.resolve("empty"));
        for (String file : SOURCE) {
            scene.add("src/" + file, "the new " + file);
        }
        // The sizes differ, because aws and rclone would otherwise let times decide.
        for (String file : TARGET) {
            scene.add("dst/" + file, "old");
        }
        scene.add("src2/a.txt", "neighbour");
        scene.add("dst2/a.txt", "neighbour");
        return scene;
    }

    private void add(String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text + " of the directory");
        bucket.put(name, (text + " of the bucket").getBytes(UTF_8));
    }

    /** Splits a command at its spaces. {@code ~} stands for the directory, and {@code @} for the bucket. */
    List<String> arguments(String command) {
        return Stream.of(command.split(" +"))
                .map(word -> word.replace("@", bucket.name()).replace("~", directory.toString()))
                .toList();
    }

    /** The text of each file in the directory and in the bucket. */
    SortedMap<String, String> files() throws IOException {
        SortedMap<String, String> files = new TreeMap<>();
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path file : tree.filter(Files::isRegularFile).toList()) {
                String name = directory.relativize(file).toString().replace(File.separatorChar, '/');
                files.put("~/" + name, Files.readString(file));
            }
        }
        for (FileInfo file : bucket.list("")) {
            files.put("@/" + file.key(), new String(bucket.get(file.key()), UTF_8));
        }
        return files;
    }
}
