package io.keplerfs.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.keplerfs.cluster.register.Registers;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/** Hides the warnings of the register package, because a simulation breaks thousands of clocks and disks. */
final class QuietRegisters implements BeforeAllCallback, AfterAllCallback {
    private static Logger registers() {
        return (Logger) LoggerFactory.getLogger(Registers.class.getPackageName());
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        registers().setLevel(Level.ERROR);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        registers().setLevel(null);
    }
}
