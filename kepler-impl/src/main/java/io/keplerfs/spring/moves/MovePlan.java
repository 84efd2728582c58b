package io.keplerfs.spring.moves;

import io.keplerfs.inner.UploadPath;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;

/** What the application says about a move. {@code FileMove} explains the parts. */
public record MovePlan(
        DataSource database,
        UploadPath folder,
        String table,
        String keyColumn,
        List<String> ids,
        List<String> columns,
        Source content) {
    /** Finds the old content of a row, or returns null if it has none. */
    public interface Source {
        @Nullable
        Resource open(Map<String, Object> row) throws Exception;
    }

    public MovePlan {
        Objects.requireNonNull(database, "database");
        if (ids.isEmpty()) {
            throw new IllegalArgumentException("a move needs at least one column that identifies a row of " + table);
        }
    }

    public MovePlan withIds(List<String> names) {
        return new MovePlan(database, folder, table, keyColumn, names, columns, content);
    }

    public MovePlan withColumns(List<String> expressions) {
        return new MovePlan(database, folder, table, keyColumn, ids, expressions, content);
    }
}
