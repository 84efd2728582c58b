package io.keplerfs;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Gives Awaitility one default in the tests of all modules. {@code junit-platform.properties} turns it on. */
public final class DefaultWait implements BeforeAllCallback {
    /**
     * For what should happen at once, on a machine that may be busy. It is below the default timeout of a call, so a test still notices
     * when only that timeout has ended its wait.
     */
    public static final Duration PATIENCE = PutOptions.DEFAULT_TIMEOUT.minusSeconds(5);

    /** JUnit finds this class as a service. */
    public DefaultWait() {}

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(PATIENCE);
    }
}
