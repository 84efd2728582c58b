package io.keplerfs.node;

/** A node does not found a cluster, because its secret could be guessed. */
public final class WeakSecretException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    WeakSecretException(String weakness) {
        super("no cluster is founded, because " + weakness);
    }
}
