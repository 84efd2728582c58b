import io.keplerfs.Bucket;
import io.keplerfs.FileInfo;
import io.keplerfs.GetOptions;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.PutOptions;
import io.keplerfs.lock.Lease;
import io.keplerfs.lock.LeaseOptions;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A bucket of an embedded node, or of a remote client. Closing it closes {@code connection}. */
record BucketStorage(Bucket bucket, AutoCloseable connection) implements Storage {
    private static final String NOTE = "state";
    private static final LeaseOptions LEASE = LeaseOptions.of("bench", Duration.ofSeconds(15));

    BucketStorage(Bucket bucket) {
        this(bucket, () -> {});
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        bucket.put(key, content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        try {
            bucket.put(key, content, PutOptions.ifAbsent());
            return true;
        } catch (PreconditionFailedException taken) {
            return false;
        }
    }

    @Override
    public void putUnderLock(String lock, String key, byte[] content) throws IOException {
        try (Lease lease = Lease.acquire(bucket, lock, LEASE)) {
            bucket.put(key, content, PutOptions.defaults().withFencingToken(lease.token()));
        }
    }

    @Override
    public void append(String key, byte[] content) throws IOException {
        bucket.append(key, content);
    }

    @Override
    public InputStream open(String key) throws IOException {
        return bucket.open(key);
    }

    @Override
    public InputStream openRange(String key, int from, int length) throws IOException {
        return bucket.snapshot(key, GetOptions.defaults()).stream(from, length);
    }

    @Override
    public OptionalLong sizeBytes(String key) throws IOException {
        return bucket.find(key).map(file -> OptionalLong.of(file.sizeBytes())).orElse(OptionalLong.empty());
    }

    @Override
    public List<String> list(String folder) {
        return bucket.stream(folder).map(FileInfo::key).toList();
    }

    @Override
    public void copy(String from, String to) throws IOException {
        bucket.copy(from, to, PutOptions.defaults());
    }

    @Override
    public void move(String from, String to) throws IOException {
        bucket.move(from, to);
    }

    @Override
    public void setNote(String key, String note) throws IOException {
        bucket.annotate(key, Optional.empty(), notes -> notes.with(NOTE, note));
    }

    @Override
    public String note(String key) throws IOException {
        return bucket.head(key, GetOptions.defaults()).notes().pairs().getOrDefault(NOTE, "");
    }

    @Override
    public boolean delete(String key) throws IOException {
        return bucket.delete(key);
    }

    @Override
    public int deleteAll(List<String> keys) throws IOException {
        return bucket.deleteAll(keys);
    }

    @Override
    public void close() throws Exception {
        connection.close();
    }
}
