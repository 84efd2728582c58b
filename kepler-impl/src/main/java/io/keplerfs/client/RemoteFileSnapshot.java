package io.keplerfs.client;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import io.keplerfs.text.ContentHeaders;
import io.keplerfs.work.FleetingSnapshot;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one version of a file over HTTP.
 *
 * <p>Once the bucket no longer has the version, its streams throw UnavailableException when they request more bytes.
 */
record RemoteFileSnapshot(FileInfo info, Map<String, String> contentHeaders, boolean isEncrypted, RemoteFile source)
        implements FileSnapshot, FleetingSnapshot, ContentHeaders.Holder {
    @Override
    public InputStream stream(long offset, long length) {
        if (offset < 0 || length < 0 || offset > info.sizeBytes() - length) {
            throw new IllegalArgumentException("the range of " + length + " bytes from byte " + offset
                    + " is not within the " + info.sizeBytes() + " bytes of " + info.bucket() + "/" + info.key());
        }
        return new RemoteStream(info, source, offset, length);
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        return source.client().async(source::parts);
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        InputStream content = stream(offset, length);
        return source.client().async(() -> {
            try (content) {
                return content.readNBytes(length);
            }
        });
    }

    @Override
    public String toString() {
        return "FileSnapshot[" + info.bucket() + "/" + info.key() + ", version " + info.version() + "]";
    }
}
