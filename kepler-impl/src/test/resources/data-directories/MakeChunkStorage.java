import io.keplerfs.Bucket;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.spi.ChunkStorage;
import io.keplerfs.values.ChunkId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Wrote chunk-storage.zip, with the clock set back to 2020 as in make-cluster.sh. In an empty directory:
 *
 * <pre>
 * java -cp kepler.jar MakeChunkStorage.java
 * zip -9 -X -r chunk-storage.zip node storage -x 'node/tmp/?*'
 * </pre>
 */
public final class MakeChunkStorage implements ChunkStorage {
    private final Map<ChunkId, byte[]> chunks = new ConcurrentHashMap<>();

    public static void main(String[] arguments) throws Exception {
        MakeChunkStorage storage = new MakeChunkStorage();
        try (KeplerNode node = KeplerNode.start(KeplerOptions.local("node-a", Path.of("node"))
                .httpPort(KeplerOptions.NO_HTTP)
                .chunkSizeBytes(64 * 1024)
                .chunkStorage(storage)
                .build())) {
            Bucket photos = node.cluster().createBucket("photos");
            photos.put("chunks", "0123456789".repeat(15_000).getBytes(StandardCharsets.UTF_8));
            photos.put("inline", new byte[] {1, 2, 3});
        }
        Path folder = Files.createDirectory(Path.of("storage"));
        for (Map.Entry<ChunkId, byte[]> chunk : storage.chunks.entrySet()) {
            Files.write(folder.resolve(chunk.getKey().toString()), chunk.getValue());
        }
    }

    @Override
    public void put(ChunkId id, ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        chunks.put(id, copy);
    }

    @Override
    public boolean read(ChunkId id, int offset, ByteBuffer into) {
        byte[] bytes = chunks.get(id);
        if (bytes != null && offset < bytes.length) {
            into.put(bytes, offset, Math.min(into.remaining(), bytes.length - offset));
        }
        return bytes != null;
    }

    @Override
    public void delete(ChunkId id) {
        chunks.remove(id);
    }

    @Override
    public Set<ChunkId> list(String prefix) {
        return chunks.keySet().stream()
                .filter(id -> id.toString().startsWith(prefix))
                .collect(Collectors.toSet());
    }
}
