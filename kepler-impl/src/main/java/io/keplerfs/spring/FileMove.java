package io.keplerfs.spring;

import io.keplerfs.inner.UploadPath;
import io.keplerfs.spring.moves.MovePlan;
import io.keplerfs.text.Excerpt;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;

/**
 * Moves the existing files of an application in, from a column, a directory or any other place. Declare it as a bean. Immutable.
 *
 * <pre>{@code
 * FileMove.of(database, "files/pets/", "pet.photo", row -> row.get("file_name") instanceof String name
 *                 ? new FileSystemResource(directory.resolve(name))
 *                 : null)
 *         .withColumns("old_name AS file_name");
 * }</pre>
 *
 * <p>The move runs in the background, on one instance at a time, and any instance goes on after a crash. It stores each file as {@link
 * KeplerTemplate#storeStream} does, checks its size, and then sets the key. It never changes the old content. For as long as the bean
 * exists, it compares all rows with their old content again and again, and follows what instances without KeplerFS have written. It never
 * clears a key or replaces an upload, and reports a conflict where it cannot know which side of a row is right. The health indicator shows
 * the move under {@code moves}. It needs spring-jdbc. See docs/java/attachments.md#moving-existing-files.
 */
public final class FileMove {
    /** Finds the old content of a row. It runs on a thread of KeplerFS, outside any transaction, and many times for each row. One of these times the row is locked, so it must not write or lock that. */
    @FunctionalInterface
    public interface Source {
        /**
         * Returns the content as it is now, such as a {@code FileSystemResource} or a {@code ByteArrayResource}, or null if the row has none.
         *
         * @param row has the id and the {@linkplain #withColumns further columns} by their labels, in any case
         * @throws Exception if the content cannot be found. The row then counts as failed, and the move goes on
         */
        @Nullable
        Resource open(Map<String, Object> row) throws Exception;
    }

    private static final int INSTANCES = 3;

    private final MovePlan plan;
    private final int instances;

    private FileMove(MovePlan plan, int instances) {
        this.plan = plan;
        this.instances = instances;
    }

    /**
     * Describes a move. Does no I/O.
     *
     * @param folder a bucket and a folder, such as {@code files/pets/}. An {@link Attachment} or {@code kepler.uploads} must cover it
     * @param column the table and the column that gets the keys, as SQL names them, such as {@code pet.photo} or {@code shop.pet.photo}
     * @throws IllegalArgumentException if the folder or the column is malformed
     */
    public static FileMove of(DataSource database, String folder, String column, Source content) {
        Objects.requireNonNull(content, "content");
        int dot = column.lastIndexOf('.');
        if (dot < 1 || dot == column.length() - 1) {
            throw new IllegalArgumentException("'" + Excerpt.of(column)
                    + "' does not say where the keys go. Name a table and its column, such as pet.photo");
        }
        MovePlan plan = new MovePlan(
                database,
                UploadPath.parse(folder),
                column.substring(0, dot),
                column.substring(dot + 1),
                List.of("id"),
                List.of(),
                content::open);
        return new FileMove(plan, INSTANCES);
    }

    /**
     * Returns a move for a table with another primary key.
     *
     * @param columns at least one. The default is {@code id}
     */
    public FileMove withId(String... columns) {
        return new FileMove(plan.withIds(List.of(columns)), instances);
    }

    /**
     * Returns a move that reads further columns for the function. The labels {@code file_name} and {@code content_type} describe the file.
     * The stored size must equal {@code file_size}, or without that label the length of the resource. {@code file_folder} names a
     * subfolder, such as that of the file's owner, which an {@linkplain KeplerTemplate#erase erasure} then covers.
     *
     * @param columns expressions of SQL, such as {@code old_name AS file_name}. Leave out the content itself
     */
    public FileMove withColumns(String... columns) {
        return new FileMove(plan.withColumns(List.of(columns)), instances);
    }

    /**
     * Returns a move that waits for another number of instances with KeplerFS. A node that has neither seeds nor discovery, and a remote
     * client, wait for none.
     *
     * @param count at least 1. The default is 3. From 3 on, the cluster must also be {@linkplain io.keplerfs.NodeHealth#redundant()
     *     redundant}
     */
    public FileMove withInstances(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("a move needs at least 1 instance, and got " + count);
        }
        return new FileMove(plan, count);
    }

    MovePlan plan() {
        return plan;
    }

    int instances() {
        return instances;
    }

    @Override
    public String toString() {
        return "FileMove[" + plan.folder() + "]";
    }
}
