package io.keplerfs.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import com.google.common.reflect.ClassPath;
import io.keplerfs.Bucket;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.console.CommandEnvironment;
import io.keplerfs.gateway.s3.protocol.Operation;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * Fails for a new method, route, S3 operation or command until {@code ways.txt} names its way, or says that it is none. A way is a row of
 * docs/reference/ways.md, which {@code WaysInTest} and {@code WaysOutTest} cross with every protection.
 */
@Tag("long")
@Tag("gate")
class ListedWaysTest {
    private static final Path LIST = Path.of("src/test/resources/ways.txt");
    private static final String NO_WAY = "no way";

    /** The types in which content travels. They tell overloads apart. */
    private static final Pattern CONTENT = Pattern.compile(
            "byte\\[]|\\b(ByteBuffer|InputStream|OutputStream|Reader|Writer|\\w*Channel|Path|FileSystem|FileStream|ContentWriter)\\b(?!\\.)");

    @Test
    void everyCallIsListedAsAWayOrAsNone() throws IOException {
        Set<String> calls = new TreeSet<>(routes());
        methods().forEach(calls::add);
        Stream.of(Operation.values()).forEach(operation -> calls.add("S3 " + operation));
        commands(Kepler.commands(CommandEnvironment.system(Map.of()))).forEach(calls::add);

        SetMultimap<String, String> listed = callsByWay();

        assertThat(Sets.difference(calls, Set.copyOf(listed.values())))
                .as("calls that %s lacks", LIST)
                .isEmpty();
        assertThat(Sets.difference(Set.copyOf(listed.values()), calls))
                .as("calls that no longer exist")
                .isEmpty();
    }

    @Test
    void theListedWaysAreTheRowsOfTheManual() throws IOException {
        Set<String> rows = Files.readAllLines(Path.of("../docs/reference/ways.md")).stream()
                .filter(line -> line.startsWith("| ") && !line.startsWith("| way "))
                .flatMap(line -> Stream.of(line.substring(2, line.indexOf(" |")).split("; ")))
                .collect(Collectors.toSet());

        assertThat(Sets.difference(callsByWay().keySet(), Set.of(NO_WAY))).containsExactlyInAnyOrderElementsOf(rows);
    }

    private static SetMultimap<String, String> callsByWay() throws IOException {
        SetMultimap<String, String> calls = HashMultimap.create();
        List<String> ways = List.of();
        for (String line : Files.readAllLines(LIST)) {
            if (line.startsWith("== ")) {
                ways = List.of(line.substring(3).split("; "));
            } else if (!line.startsWith("#")) {
                List<String> words = List.of(line.split(" "));
                for (String way : ways) {
                    words.stream().skip(1).forEach(call -> calls.put(way, words.get(0) + " " + call));
                }
            }
        }
        return calls;
    }

    /** The methods of the exported packages that may reach a file: they wait, or they take or return content. */
    private static Stream<String> methods() throws IOException {
        String module = Files.readString(Path.of("../kepler-api/src/main/java/module-info.java"));
        Set<String> packages = Pattern.compile("exports ([\\w.]+);")
                .matcher(module)
                .results()
                .map(export -> export.group(1))
                .filter(name -> !name.equals("io.keplerfs.spi"))
                .collect(Collectors.toSet());
        CodeSource api = Bucket.class.getProtectionDomain().getCodeSource();
        return ClassPath.from(Bucket.class.getClassLoader()).getAllClasses().stream()
                .filter(type -> packages.contains(type.getPackageName())
                        && !type.getName().endsWith("package-info"))
                .map(ClassPath.ClassInfo::load)
                .filter(type -> Modifier.isPublic(type.getModifiers())
                        && api.equals(type.getProtectionDomain().getCodeSource()))
                .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isSynthetic())
                .filter(method -> waits(method) || !contentOf(method).isEmpty())
                .map(method -> method.getDeclaringClass()
                                .getName()
                                .replaceFirst(".*\\.", "")
                                .replace('$', '.') + " " + method.getName().replaceFirst("Async$", "")
                        + contentOf(method));
    }

    private static boolean waits(Method method) {
        return method.getReturnType() == CompletableFuture.class
                || Stream.of(method.getExceptionTypes()).anyMatch(IOException.class::isAssignableFrom);
    }

    private static String contentOf(Method method) {
        String types = method.getGenericReturnType().getTypeName()
                + Stream.of(method.getGenericParameterTypes())
                        .map(Type::getTypeName)
                        .toList();
        return CONTENT.matcher(types)
                .results()
                .map(type -> ":" + type.group())
                .distinct()
                .collect(Collectors.joining());
    }

    /** The index of the gateway has a line such as {@code GET, PUT /v1/files/{bucket}/{key}} for each path. */
    private static List<String> routes() throws IOException {
        try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                .httpPort(0)
                .build())) {
            URLConnection index =
                    node.httpUri().orElseThrow().resolve("/").toURL().openConnection();
            index.setRequestProperty("Accept", "text/plain");
            return new String(index.getInputStream().readAllBytes(), UTF_8)
                    .lines()
                    .skip(2)
                    .flatMap(line -> Stream.of(
                                    line.substring(0, line.indexOf('/')).strip().split(", "))
                            .filter(method -> !Set.of("HEAD", "OPTIONS").contains(method))
                            .map(method -> method + " " + line.substring(line.indexOf('/'))))
                    .toList();
        }
    }

    private static Stream<String> commands(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .flatMap(command -> Stream.concat(
                        Stream.of(command.getCommandSpec().qualifiedName(".").replaceFirst("\\.", " ")),
                        commands(command)));
    }
}
