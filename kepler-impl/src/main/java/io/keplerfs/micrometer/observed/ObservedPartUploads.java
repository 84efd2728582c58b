package io.keplerfs.micrometer.observed;

import io.keplerfs.FileInfo;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploadPage;
import io.keplerfs.PartUploads;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Observes the calls of {@link PartUploads}. */
final class ObservedPartUploads extends ObservedHandle<PartUploads> implements PartUploads {
    ObservedPartUploads(PartUploads delegate, Observer observer) {
        super(delegate, observer, ObservedPartUploads::new);
    }

    @Override
    public PartUpload begin(String key, Optional<PartLayout> layout, PutOptions options) throws KeplerException {
        return observer.at(key)
                .call("partUploads.begin", () -> delegate.begin(key, layout, options), ObservedPartUpload::new);
    }

    @Override
    public CompletableFuture<PartUpload> beginAsync(String key, Optional<PartLayout> layout, PutOptions options) {
        return observer.at(key)
                .async("partUploads.begin", () -> delegate.beginAsync(key, layout, options), ObservedPartUpload::new);
    }

    @Override
    public PartUpload get(String key, String id) {
        return new ObservedPartUpload(delegate.get(key, id), observer.at(key));
    }

    @Override
    public PartUploadPage listPage(ListOptions options) throws KeplerException {
        return observer.call("partUploads.listPage", () -> delegate.listPage(options));
    }

    @Override
    public CompletableFuture<PartUploadPage> listPageAsync(ListOptions options) {
        return observer.async("partUploads.listPage", () -> delegate.listPageAsync(options));
    }

    @Override
    public FileInfo resume(String key, Path source, PutOptions options) throws IOException {
        return observer.at(key).call("partUploads.resume", () -> delegate.resume(key, source, options));
    }
}
