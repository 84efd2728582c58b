package io.keplerfs.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * The pages for users: the README, and docs/ without docs/internals.
 *
 * @param pages the text of each page, by its path from the root of the repository
 */
public record Manual(Map<String, String> pages) {
    static final Path ROOT = Path.of("..");

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\\R(.*?)^ *```");

    /** The first line of .ci/releases. */
    record Release(String name, String commit) {
        static Release last() throws IOException {
            return Files.readAllLines(ROOT.resolve(".ci/releases")).stream()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" ", -1))
                    .map(fields -> new Release(fields[0], fields[1]))
                    .findFirst()
                    .orElseThrow();
        }
    }

    /** A block of code, with the number of its first line. */
    record Block(String page, int line, String language, String code) {
        String name() {
            return page + ":" + line;
        }
    }

    public static Manual today() throws IOException {
        Map<String, String> pages = new TreeMap<>();
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"))) {
            for (Path file :
                    Stream.concat(Stream.of(ROOT.resolve("README.md")), docs).toList()) {
                String name = ROOT.relativize(file).toString().replace('\\', '/');
                if (isForUsers(name)) {
                    pages.put(name, Files.readString(file));
                }
            }
        }
        return new Manual(pages);
    }

    public static Manual ofLastRelease() throws IOException {
        Map<String, String> pages = new TreeMap<>();
        byte[] archive = git("archive", "--format=zip", "-0", Release.last().commit(), "README.md", "docs");
        try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(archive))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (isForUsers(entry.getName())) {
                    pages.put(entry.getName(), new String(zip.readAllBytes(), UTF_8));
                }
            }
        }
        return new Manual(pages);
    }

    private static boolean isForUsers(String name) {
        return name.endsWith(".md") && !name.startsWith("docs/internals/");
    }

    static byte[] git(String... arguments) throws IOException {
        List<String> command =
                Stream.concat(Stream.of("git"), Stream.of(arguments)).toList();
        Process git = new ProcessBuilder(command).directory(ROOT.toFile()).start();
        byte[] output = git.getInputStream().readAllBytes();
        String errors = new String(git.getErrorStream().readAllBytes(), UTF_8);
        assertThat(git.onExit().join().exitValue())
                .withFailMessage(
                        "%s has failed: %sIf the clone is shallow, run: git fetch --unshallow", command, errors)
                .isZero();
        return output;
    }

    public String page(String name) {
        assertThat(pages.keySet()).contains(name);
        return pages.get(name);
    }

    String text() {
        return String.join("\n", pages.values());
    }

    List<Block> blocks() {
        return pages.entrySet().stream()
                .flatMap(page -> BLOCK.matcher(page.getValue()).results().map(block -> {
                    long before =
                            page.getValue().substring(0, block.start(2)).lines().count();
                    return new Block(page.getKey(), (int) before + 1, block.group(1), block.group(2));
                }))
                .toList();
    }

    List<Block> javaSamples() {
        return blocks().stream()
                .filter(block -> block.language().equals("java"))
                .toList();
    }
}
