package io.keplerfs.micrometer.observed;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.KeplerException;
import io.keplerfs.PartInfo;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.text.ContentHeaders;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link FileSnapshot}. */
class ObservedFileSnapshot extends ObservedHandle<FileSnapshot> implements FileSnapshot {
    ObservedFileSnapshot(FileSnapshot delegate, Observer observer) {
        super(delegate, observer, ObservedFileSnapshot::of);
    }

    /** Channels and {@code HttpAnswer} ask the snapshot of a remote client for more than the API shows. */
    static FileSnapshot of(FileSnapshot snapshot, Observer observer) {
        return snapshot instanceof FleetingSnapshot && snapshot instanceof ContentHeaders.Holder
                ? new Remote(snapshot, observer)
                : new ObservedFileSnapshot(snapshot, observer);
    }

    @Override
    public FileInfo info() {
        return delegate.info();
    }

    @Override
    public InputStream stream(long offset, long length) {
        return new ObservedStream(delegate.stream(offset, length), observer);
    }

    @Override
    public InputStream stream() {
        return new ObservedStream(delegate.stream(), observer);
    }

    @Override
    public List<PartInfo> parts() throws KeplerException {
        return observer.call("fileSnapshot.parts", delegate::parts);
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return observer.async("fileSnapshot.parts", delegate::partsAsync);
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        return observer.async("fileSnapshot.read", () -> delegate.readAsync(offset, length));
    }

    private static final class Remote extends ObservedFileSnapshot implements FleetingSnapshot, ContentHeaders.Holder {
        Remote(FileSnapshot delegate, Observer observer) {
            super(delegate, observer);
        }

        @Override
        public boolean isEncrypted() {
            return ((FleetingSnapshot) delegate).isEncrypted();
        }

        @Override
        public boolean endsWithVersion() {
            return ((FleetingSnapshot) delegate).endsWithVersion();
        }

        @Override
        public Map<String, String> contentHeaders() {
            return ((ContentHeaders.Holder) delegate).contentHeaders();
        }
    }
}
