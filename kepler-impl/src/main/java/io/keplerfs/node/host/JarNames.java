package io.keplerfs.node.host;

import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the jars that have certain classes, for messages. It loads none of these classes. */
final class JarNames {
    private static final Pattern HAS_VERSION = Pattern.compile("\\d\\.\\d");

    private JarNames() {}

    /** Returns names such as {@code okio-jvm-3.6.0.jar}. Of several jars with the same class, the one that hides the others is first. */
    static List<String> withClasses(List<String> classes) {
        return classes.stream()
                .map(name -> name.replace('.', '/') + ".class")
                .flatMap(JarNames::withResource)
                .distinct()
                .toList();
    }

    private static Stream<String> withResource(String resource) {
        try {
            return Collections.list(JarNames.class.getClassLoader().getResources(resource)).stream()
                    .map(url -> describe(url, resource));
        } catch (IOException unreadable) {
            return Stream.of("an unknown jar with " + resource);
        }
    }

    /** The address is one such as {@code jar:file:/lib/a.jar!/RESOURCE} or {@code jrt:/module/RESOURCE}. */
    private static String describe(URL url, String resource) {
        String name = url.toString().replace("/" + resource, "").replaceAll("^.*/|!$", "");
        return HAS_VERSION.matcher(name).find()
                ? name
                : name + versionInManifest(url).map(version -> " " + version).orElse("");
    }

    private static Optional<String> versionInManifest(URL url) {
        try {
            if (url.openConnection() instanceof JarURLConnection connection) {
                connection.setUseCaches(false);
                try (JarFile jar = connection.getJarFile()) {
                    return Optional.ofNullable(jar.getManifest()).stream()
                            .flatMap(manifest -> Stream.of("Implementation-Version", "Bundle-Version")
                                    .flatMap(key -> Stream.ofNullable(
                                            manifest.getMainAttributes().getValue(key))))
                            .findFirst();
                }
            }
            return Optional.empty();
        } catch (IOException unreadable) {
            return Optional.of("of an unknown version");
        }
    }
}
