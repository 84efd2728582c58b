import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;

/** A bytea column of PostgreSQL, with pooled connections. From its fifth use, the driver prepares a statement and reads in binary. */
record ByteaStorage(BlockingQueue<Connection> pool) implements Storage {
    static Storage connect(String address, int connections) throws SQLException {
        BlockingQueue<Connection> pool = new ArrayBlockingQueue<>(connections);
        while (pool.size() < connections) {
            pool.add(DriverManager.getConnection("jdbc:postgresql://" + address + "/postgres?user=postgres"));
        }
        return new ByteaStorage(pool);
    }

    @Override
    public void put(String key, byte[] content) throws SQLException {
        Connection connection = pool.remove();
        try (PreparedStatement insert = connection.prepareStatement("insert into files values (?, ?)")) {
            insert.setString(1, key);
            insert.setBytes(2, content);
            insert.executeUpdate();
        } finally {
            pool.add(connection);
        }
    }

    @Override
    public InputStream open(String key) throws SQLException {
        Connection connection = pool.remove();
        try (PreparedStatement select = connection.prepareStatement("select content from files where name = ?")) {
            select.setString(1, key);
            ResultSet row = select.executeQuery();
            if (!row.next()) {
                throw new SQLException(key + " is missing");
            }
            return new ByteArrayInputStream(row.getBytes(1));
        } finally {
            pool.add(connection);
        }
    }
}
