package io.keplerfs.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/** Names this build of KeplerFS. The name is a resource, because the manifest of a merged jar describes the application. */
public final class ReleaseName {
    private ReleaseName() {}

    /**
     * Returns the version and the commit, as in {@code 1.2.0+96b9193b}. Sources that were copied without git have no commit. Classes
     * that Maven has not built are called {@code development}.
     */
    public static String read() {
        try (InputStream name = ReleaseName.class.getResourceAsStream("kepler-release.txt")) {
            return name == null ? "development" : new String(name.readAllBytes(), UTF_8).strip();
        } catch (IOException unreadable) {
            throw new UncheckedIOException("the jar of kepler-api cannot be read", unreadable);
        }
    }
}
