package io.keplerfs.spring;

import io.keplerfs.inner.UploadPath;
import io.keplerfs.spring.moves.MovePlan;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.core.io.Resource;

/**
 * Moves the existing files of an application in, from a column, a directory or any other place. Declare it as a bean. Immutable.
 *
 * <pre>{@code
 * FileMove.of(database, "files/pets/",
 *         "SELECT id, old_name AS file_name FROM pet WHERE photo IS NULL AND old_name IS NOT NULL",
 *         row -> new FileSystemResource(directory.resolve((String) row.get("file_name"))),
 *         "UPDATE pet SET photo = :key WHERE id = :id AND photo IS NULL AND old_name = :file_name");
 * }</pre>
 *
 * <p>The move runs in the background once the rollout has ended, on one instance at a time. It stores each file as {@link
 * KeplerTemplate#storeStream} does, checks its size, and then sets the key. The rows are its only state, so any instance goes on after a
 * crash. It never changes the old content. It tries failed rows again and looks for new ones, for as long as the bean exists. The health
 * indicator shows it under {@code moves}. It needs spring-jdbc. See docs/java/attachments.md#moving-existing-files.
 */
public final class FileMove {
    /** Finds the old content of a row. It runs on a thread of KeplerFS, outside any transaction. */
    @FunctionalInterface
    public interface Source {
        /**
         * Returns the content, such as a {@code FileSystemResource} or a {@code ByteArrayResource}.
         *
         * @param row has the columns of the query by their labels, in any case
         * @throws Exception if the content cannot be found. The row then counts as failed, and the move goes on
         */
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
     * @param rows returns the rows that have old content and no key, without that content. The optional columns {@code file_name} and
     *     {@code content_type} describe the file. The stored size must equal {@code file_size}, or without that column the length of the
     *     resource
     * @param update sets {@code :key} in one row, and must change nothing if that row has a key by then, or no longer has that old content.
     *     Each column of {@code rows} is a parameter, such as {@code :id}
     * @throws IllegalArgumentException if the folder is malformed, or if the update lacks {@code :key}
     */
    public static FileMove of(DataSource database, String folder, String rows, Source content, String update) {
        Objects.requireNonNull(content, "content");
        return new FileMove(new MovePlan(database, UploadPath.parse(folder), rows, content::open, update), INSTANCES);
    }

    /**
     * Returns a move that waits for another number of instances with KeplerFS. It cannot see instances without KeplerFS, so add
     * the bean once those have gone. A node that has neither seeds nor discovery, and a remote client, wait for none.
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
