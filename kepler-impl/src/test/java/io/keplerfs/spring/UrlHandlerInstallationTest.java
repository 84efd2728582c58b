package io.keplerfs.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class UrlHandlerInstallationTest {
    /** Loads the libraries with a class loader of its own, as the launcher of an executable jar does. */
    static final class Launcher {
        public static void main(String[] classPath) throws Exception {
            List<URL> libraries = new ArrayList<>();
            for (String entry : classPath[0].split(File.pathSeparator)) {
                libraries.add(Path.of(entry).toUri().toURL());
            }
            try (var loader = new URLClassLoader(libraries.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
                var ensure = loader.loadClass("io.keplerfs.spring.UrlHandlerInstallation")
                        .getDeclaredMethod("ensure");
                ensure.setAccessible(true);
                boolean before = isKnown();
                ensure.invoke(null);
                System.out.println("known before: " + before + ", after: " + isKnown());
            }
        }

        private static boolean isKnown() {
            try {
                return URI.create("kepler:///files/a").toURL().getPath().equals("/files/a");
            } catch (MalformedURLException unknown) {
                return false;
            }
        }
    }

    @Test
    void theProtocolBecomesKnownWhereTheJdkDoesNotFindItsProvider() throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        Path.of("target", "test-classes").toString(),
                        Launcher.class.getName(),
                        System.getProperty("java.class.path"))
                .redirectErrorStream(true)
                .start();

        assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("known before: false, after: true");
    }
}
