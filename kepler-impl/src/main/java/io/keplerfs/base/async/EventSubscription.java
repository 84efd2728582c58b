package io.keplerfs.base.async;

import io.keplerfs.Subscription;

/** What the application gets for a listener. Unlike a lambda, it has a text that names no internal class. */
public record EventSubscription(Runnable end) implements Subscription {
    @Override
    public void close() {
        end.run();
    }

    @Override
    public String toString() {
        return "Subscription[events]";
    }
}
