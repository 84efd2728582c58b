package io.keplerfs.cli.processes;

import io.keplerfs.Credentials;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class PageAccessIT {
    private static final String SECRET = "correct horse battery staple 42";

    @TempDir
    private Path home;

    @Test
    void thePageAsksForAKeyAndOutlivesItsNode() throws Exception {
        try (Daemons nodes = Daemons.start(home, 2, Map.of("CLUSTER_SECRET", SECRET));
                Browser browser = new Browser(nodes.all())) {
            browser.open(nodes.a().url())
                    .audit("sign-in")
                    .signIn(Credentials.root(SECRET).bearerToken())
                    .awaitText(".via", "node-a");
            nodes.a().kill();
            browser.awaitText(".banner", "node-a does not answer. This page goes on through node-b");
        }
    }
}
