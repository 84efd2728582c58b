package io.keplerfs.node.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No async method blocks its caller. BlockHound instruments a whole JVM, so {@link BlockHoundRun} gets one of its own. */
@Tag("long")
class NonBlockingCallsTest {
    @Test
    @Timeout(240)
    void noAsyncMethodBlocksItsCaller(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process run = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-XX:+AllowRedefinitionToAddDeleteMethods",
                        "-XX:+EnableDynamicAgentLoading",
                        "-Djdk.attach.allowAttachSelf=true",
                        "-Dtest.log=" + directory.resolve("log"),
                        "-cp",
                        System.getProperty("java.class.path"),
                        BlockHoundRun.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int exitCode = run.waitFor();
            assertThat(exitCode).as(Files.readString(output)).isZero();
        } finally {
            run.destroyForcibly();
        }
    }
}
