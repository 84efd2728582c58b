package io.keplerfs.cli.commands;

import io.keplerfs.KeplerCluster;
import io.keplerfs.cli.console.ExitCode;
import io.keplerfs.cli.console.Output;
import java.io.IOException;
import java.util.concurrent.Callable;

/** Runs a command without actions, with a connection to a running cluster. */
public abstract class ClientCommand extends ClusterCommand implements Callable<Integer> {
    @Override
    public Integer call() throws IOException {
        check();
        return exitCodeOf(cluster -> runToCode(cluster, output()));
    }

    /** Checks options and local files before connecting. Throws an IllegalArgumentException or IOException. */
    public void check() throws IOException {}

    /**
     * Runs the command and returns its exit code. Overridden by {@link LockCommand}, which returns the code of
     * another process.
     */
    int runToCode(KeplerCluster cluster, Output output) throws IOException {
        return run(cluster, output).code();
    }

    public abstract ExitCode run(KeplerCluster cluster, Output output) throws IOException;
}
