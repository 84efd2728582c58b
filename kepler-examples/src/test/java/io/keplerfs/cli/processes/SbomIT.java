package io.keplerfs.cli.processes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

class SbomIT {
    @Test
    void theJarListsTheLibrariesThatItContains() throws IOException {
        try (JarFile jar = new JarFile(Daemon.JAR.toFile())) {
            String sbom = new String(
                    jar.getInputStream(jar.getEntry("META-INF/sbom/kepler.cdx.json"))
                            .readAllBytes(),
                    UTF_8);
            List<String> contained = jar.stream()
                    .map(entry -> entry.getName().split("/"))
                    .filter(path -> path.length == 5 && path[4].equals("pom.properties"))
                    .map(path -> path[2] + "/" + path[3])
                    // Netty has a copy of it inside its own jar.
                    .filter(library -> !library.startsWith("org.jctools/"))
                    .toList();

            assertThat(contained)
                    .contains("io.netty/netty-codec-http")
                    .allMatch(library -> sbom.contains("pkg:maven/" + library + "@"));
            assertThat(sbom).contains("CycloneDX", "okhttp-jvm@").doesNotContain("org.junit");
        }
    }
}
