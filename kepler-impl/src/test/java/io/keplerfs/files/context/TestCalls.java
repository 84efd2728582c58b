package io.keplerfs.files.context;

import io.keplerfs.PutOptions;
import io.keplerfs.base.async.Loop;
import io.keplerfs.base.async.NodeFailure;
import io.keplerfs.base.async.Patience;
import io.keplerfs.files.admission.Demand;
import io.keplerfs.files.admission.NodeBudget;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** Makes the calls of a node that nobody watches. */
public final class TestCalls {
    private TestCalls() {}

    /** The limits of a heap of 256 MiB, with so many buffers of this size. */
    public static NodeBudget budget(int chunkBytes, int buffers) {
        return new NodeBudget(256L << 20, chunkBytes, buffers, buffers, Path.of(System.getProperty("java.io.tmpdir")));
    }

    public static ApplicationCalls of(String label) {
        return of(label, budget(100, 64));
    }

    public static ApplicationCalls of(String label, NodeBudget budget) {
        return new ApplicationCalls(label, CallWatcher.NONE, new NodeFailure(), budget);
    }

    /** The source of an async put. */
    public static UploadSource source(InputStream in, Loop loop, Executor reader) {
        CallContext call = new CallContext(of("a"), loop, Demand.EXEMPT, Patience.ENDLESS);
        return new UploadSource(
                new PutContent.Stream(in, null),
                PutOptions.defaults(),
                call,
                new NodeContext.Workers(reader, reader, reader));
    }
}
