import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionOperations;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A bytea column of PostgreSQL, with pooled connections. From its fifth use, the driver prepares a statement and reads in binary.
 *
 * @param puts surrounds each put, with a transaction of Spring or with nothing
 */
record ByteaStorage(HikariDataSource pool, JdbcTemplate sql, TransactionOperations puts) implements Storage {
    static ByteaStorage connect(String address, boolean hasTransactions) {
        HikariConfig settings = new HikariConfig();
        settings.setJdbcUrl("jdbc:postgresql://" + address + "/postgres?user=postgres");
        settings.setMaximumPoolSize(CONNECTIONS);
        settings.setMinimumIdle(CONNECTIONS / 4);
        HikariDataSource pool = new HikariDataSource(settings);
        return new ByteaStorage(
                pool,
                new JdbcTemplate(pool),
                hasTransactions
                        ? new TransactionTemplate(new JdbcTransactionManager(pool))
                        : TransactionOperations.withoutTransaction());
    }

    @Override
    public void put(String key, byte[] content) {
        puts.executeWithoutResult(status -> sql.update("insert into files values (?, ?)", key, content));
    }

    @Override
    public void overwrite(String key, byte[] content) {
        sql.update(
                "insert into files values (?, ?) on conflict (name) do update set content = excluded.content",
                key,
                content);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        return sql.update("insert into files values (?, ?) on conflict do nothing", key, content) == 1;
    }

    @Override
    public void putUnderLock(String lock, String key, byte[] content) {
        sql.update("insert into files select ?, ? from pg_advisory_xact_lock(hashtext(?))", key, content, lock);
    }

    @Override
    public InputStream open(String key) {
        return bytes("select content from files where name = ?", key);
    }

    @Override
    public InputStream openRange(String key, int from, int length) {
        return bytes("select substring(content from ? for ?) from files where name = ?", from + 1, length, key);
    }

    private InputStream bytes(String query, Object... arguments) {
        return sql.queryForObject(query, (row, number) -> new ByteArrayInputStream(row.getBytes(1)), arguments);
    }

    @Override
    public OptionalLong sizeBytes(String key) {
        return sql.query(
                "select octet_length(content) from files where name = ?",
                rows -> rows.next() ? OptionalLong.of(rows.getLong(1)) : OptionalLong.empty(),
                key);
    }

    /** It also reads the sizes, as a listing of a bucket does. */
    @Override
    public List<String> list(String folder) {
        return sql.query(
                "select name, octet_length(content) from files where name > ? and name < ? order by name",
                (row, number) -> row.getString(1),
                folder,
                folder + '~');
    }

    @Override
    public void copy(String from, String to) {
        sql.update("insert into files select ?, content from files where name = ?", to, from);
    }

    @Override
    public void move(String from, String to) {
        sql.update("update files set name = ? where name = ?", to, from);
    }

    @Override
    public void setNote(String key, String note) {
        sql.update("update files set note = ? where name = ?", note, key);
    }

    @Override
    public String note(String key) {
        return sql.queryForObject("select note from files where name = ?", String.class, key);
    }

    @Override
    public boolean delete(String key) {
        return sql.update("delete from files where name = ?", key) == 1;
    }

    @Override
    public int deleteAll(List<String> keys) {
        return sql.update("delete from files where name = any(?)", (Object) keys.toArray(String[]::new));
    }

    @Override
    public void close() {
        pool.close();
    }
}
