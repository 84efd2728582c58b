import io.keplerfs.Bucket;
import io.keplerfs.KeplerCluster;
import io.keplerfs.jdbc.UploadSweeper;
import io.keplerfs.spring.KeplerTemplate;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.http.RequestEntity;

/**
 * The controller of docs/java/spring.md, without its web server. A put stores the file and its row in one transaction. A read finds the
 * key of the file in the row, and takes the body of the response.
 */
final class SpringStorage implements Storage {
    private static final RequestEntity<Void> REQUEST =
            RequestEntity.get(URI.create("/documents")).build();

    private final KeplerTemplate kepler;
    private final Bucket bucket;
    private final ByteaStorage database;
    private final UploadSweeper sweeper;
    private final String folder;
    private final boolean remembersKeys;
    private final Map<String, String> keys = new ConcurrentHashMap<>();

    private SpringStorage(KeplerCluster cluster, ByteaStorage database, boolean remembersKeys) {
        this.kepler = new KeplerTemplate(cluster);
        this.bucket = kepler.bucket("uploads");
        this.database = database;
        this.remembersKeys = remembersKeys;
        this.folder = remembersKeys ? "remembered/" : "documents/";
        this.sweeper =
                UploadSweeper.of(cluster, "uploads/" + folder, database.pool(), "select file_key from documents");
    }

    /** With {@code remembersKeys}, a read does not ask the database, so it times nothing but the response. */
    static Storage start(KeplerCluster cluster, String database, boolean remembersKeys) {
        SpringStorage storage = new SpringStorage(cluster, ByteaStorage.connect(database, true), remembersKeys);
        storage.sweeper.start();
        return storage;
    }

    @Override
    public void prepare(String ignoredFolder) {
        if (remembersKeys) {
            database.sql()
                    .query(
                            "select * from documents where starts_with(file_key, ?)",
                            row -> {
                                keys.put(row.getString("name"), row.getString("file_key"));
                            },
                            folder);
        }
    }

    @Override
    public void put(String name, byte[] content) {
        database.puts().executeWithoutResult(status -> {
            String key = kepler.storeStream(bucket, folder, name, "application/pdf", new ByteArrayInputStream(content))
                    .key();
            database.sql().update("insert into documents values (?, ?)", name, key);
        });
    }

    @Override
    public InputStream open(String name) throws IOException {
        String key = remembersKeys ? keys.computeIfAbsent(name, this::keyInRow) : keyInRow(name);
        return kepler.respond(bucket, key, REQUEST, name).getBody().getInputStream();
    }

    private String keyInRow(String name) {
        return database.sql().queryForObject("select file_key from documents where name = ?", String.class, name);
    }

    @Override
    public void close() {
        sweeper.close();
        database.close();
    }
}
