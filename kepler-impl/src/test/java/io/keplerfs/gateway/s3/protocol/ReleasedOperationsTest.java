package io.keplerfs.gateway.s3.protocol;

import io.keplerfs.Released;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReleasedOperationsTest {
    /** Clients rely on the route, policies on the action, and dashboards on the name. */
    @Test
    void everyOperationKeepsItsNameRouteAndAction() {
        Released.check(
                "s3-operations",
                Stream.of(Operation.values()).map(ReleasedOperationsTest::line).toList());
    }

    private static String line(Operation operation) {
        String query = operation.subResource().isEmpty() ? "" : "?" + operation.subResource();
        return (operation + " " + operation.method() + " " + operation.level() + query + " " + operation.action())
                .strip();
    }
}
