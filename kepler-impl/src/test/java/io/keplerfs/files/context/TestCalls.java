package io.keplerfs.files.context;

import io.keplerfs.base.async.NodeFailure;

/** Makes the calls of a node that nobody watches. */
public final class TestCalls {
    private TestCalls() {}

    public static ApplicationCalls of(String label) {
        return new ApplicationCalls(label, CallWatcher.NONE, new NodeFailure(), CallBudget.ofHeap(256L << 20));
    }
}
