package io.keplerfs.spring.moves;

import io.keplerfs.inner.UploadPath;
import io.keplerfs.text.Excerpt;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.core.io.Resource;

/** What the application says about a move. {@code FileMove.of} explains the parts. */
public record MovePlan(DataSource database, UploadPath folder, String rows, Source content, String update) {
    static final String KEY = "key";

    private static final Pattern KEY_PARAMETER = Pattern.compile(":" + KEY + "\\b");

    /** Finds the old content of a row. */
    public interface Source {
        Resource open(Map<String, Object> row) throws Exception;
    }

    public MovePlan {
        Objects.requireNonNull(database, "database");
        rows = rows.strip().replaceFirst(";$", "");
        if (!KEY_PARAMETER.matcher(update).find()) {
            throw new IllegalArgumentException(
                    "'" + Excerpt.of(update)
                            + "' lacks the parameter :key. Write it as UPDATE pet SET photo = :key WHERE id = :id AND photo IS NULL");
        }
    }
}
