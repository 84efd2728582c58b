package io.keplerfs.client;

import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.PartInfo;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one version of a file over HTTP.
 *
 * <p>Gateways serve only the current version. After an overwrite or delete, its streams throw UnavailableException when they
 * request more bytes.
 */
record RemoteFileSnapshot(FileInfo info, RemoteStream.Ranges ranges, GatewayClient client) implements FileSnapshot {
    @Override
    public InputStream stream(long offset, long length) {
        if (offset < 0 || length < 0 || offset > info.sizeBytes() - length) {
            throw new IllegalArgumentException("the range of " + length + " bytes from byte " + offset
                    + " is not within the " + info.sizeBytes() + " bytes of " + info.bucket() + "/" + info.key());
        }
        return new RemoteStream(info, ranges, client, offset, length);
    }

    @Override
    public CompletableFuture<List<PartInfo>> partsAsync() {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<byte[]> readAsync(long offset, int length) {
        InputStream content = stream(offset, length);
        return client.async(() -> {
            try (content) {
                return content.readNBytes(length);
            }
        });
    }
}
