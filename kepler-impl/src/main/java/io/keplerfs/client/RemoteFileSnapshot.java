package io.keplerfs.client;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.client.memory.KeptBytes;
import io.keplerfs.inner.FleetingSnapshot;
import io.keplerfs.text.ContentHeaders;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one version of a file over HTTP.
 *
 * <p>It has the content of a small file, and a {@link RemoteFile.Handle} for any other. A snapshot from a HEAD request has neither. Its streams
 * throw UnavailableException if they request more bytes once the bucket no longer has the version.
 */
record RemoteFileSnapshot(
        FileInfo info,
        Map<String, String> contentHeaders,
        boolean isEncrypted,
        RemoteFile source,
        Optional<KeptBytes.Content> content)
        implements FileSnapshot, FleetingSnapshot, ContentHeaders.Holder {
    @Override
    public InputStream stream(long offset, long length) {
        if (offset < 0 || length < 0 || offset > info.sizeBytes() - length) {
            throw new IllegalArgumentException("the range of " + length + " bytes from byte " + offset
                    + " is not within the " + info.sizeBytes() + " bytes of " + info.bucket() + "/" + info.key());
        }
        return content.flatMap(kept -> kept.stream(offset, length))
                .orElseGet(() -> new RemoteStream(info, source, offset, length));
    }

    @Override
    public boolean endsWithVersion() {
        return content.isEmpty() && source.handle().isEmpty();
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        // A file that is stored within its manifest has no parts.
        return source.client().async(() -> content.isPresent() ? List.of() : source.parts());
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        InputStream range = stream(offset, length);
        return source.client().async(() -> {
            try (range) {
                return range.readNBytes(length);
            }
        });
    }

    @Override
    public String toString() {
        return "FileSnapshot[" + info.bucket() + "/" + info.key() + ", version " + info.version() + "]";
    }
}
