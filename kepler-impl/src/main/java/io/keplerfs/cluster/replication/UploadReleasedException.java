package io.keplerfs.cluster.replication;

/** An owner has taken the upload for dead and released its references. It records no more of them. */
public final class UploadReleasedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UploadReleasedException(String message) {
        super(message);
    }
}
