package io.keplerfs.cli.bench.target;

import io.keplerfs.Bucket;
import io.keplerfs.Consistency;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.ListPage;
import io.keplerfs.PutOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;

/** Calls the blocking Java API of a node in this process. */
public final class EmbeddedClient implements Client {
    private final KeplerCluster cluster;
    private final Bucket bucket;
    private final Content content = new Content();
    private final byte[] buffer = new byte[Content.PIECE_BYTES];

    public EmbeddedClient(KeplerCluster cluster, String bucket) {
        this.cluster = cluster;
        this.bucket = cluster.bucket(bucket);
    }

    @Override
    public void connect() {}

    @Override
    public void createBucket() throws IOException {
        cluster.createBucket(bucket.name());
    }

    @Override
    public void deleteBucket() throws IOException {
        cluster.deleteBucket(bucket.name());
    }

    @Override
    public void put(BenchFile file) throws IOException {
        if (file.sizeBytes() > Content.PIECE_BYTES) {
            bucket.put(file.key(), content.stream(file));
        } else {
            byte[] bytes = new byte[(int) file.sizeBytes()];
            content.piece(file, 0, bytes.length).get(bytes);
            bucket.put(file.key(), bytes);
        }
    }

    @Override
    public void get(BenchFile file, Consistency consistency) throws IOException {
        try (InputStream stream = bucket.open(file.key(), GetOptions.defaults().withConsistency(consistency))) {
            long position = 0;
            for (int count = stream.read(buffer); count >= 0; count = stream.read(buffer)) {
                content.verify(file, position, ByteBuffer.wrap(buffer, 0, count));
                position += count;
            }
            Content.verifySize(file, position);
        }
    }

    @Override
    public void copy(String from, String to) throws IOException {
        bucket.copy(from, to, PutOptions.defaults());
    }

    @Override
    public Page list(String prefix, String next, Consistency consistency) throws IOException {
        ListOptions options = ListOptions.prefix(prefix).withConsistency(consistency);
        ListPage page = bucket.listPage(next.isEmpty() ? options : options.withAfter(next));
        return new Page(
                page.files().stream().map(FileInfo::key).toList(), page.next().orElse(""));
    }

    @Override
    public void delete(BenchFile file) throws IOException {
        bucket.delete(file.key());
    }

    @Override
    public void deleteAll(List<String> keys) throws IOException {
        bucket.deleteAll(keys);
    }

    @Override
    public void close() {}
}
