package io.keplerfs.gateway.s3.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OperationTableTest {
    /** Clients rely on the route, stored policies on the action, and dashboards on the name. */
    @Test
    void everyOperationKeepsItsNameRouteAndAction() throws IOException {
        assertThat(Stream.of(Operation.values()).map(OperationTableTest::line))
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(Path.of("src/test/resources/s3-operations.txt")).stream()
                                .filter(line -> !line.startsWith("#"))
                                .toList());
    }

    private static String line(Operation operation) {
        String query = operation.subResource().isEmpty() ? "" : "?" + operation.subResource();
        return (operation + " " + operation.method() + " " + operation.level() + query + " " + operation.action())
                .strip();
    }
}
