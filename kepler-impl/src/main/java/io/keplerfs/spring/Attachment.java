package io.keplerfs.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks an attribute of a JPA entity that holds the key of a file. The rows then decide which files of the folder stay.
 *
 * <pre>
 * &#64;Attachment("files/pets/") String photo;
 * &#64;Attachment("files/pets/") &#64;ElementCollection List&lt;String&gt; papers;
 * </pre>
 *
 * <p>Once all beans exist, KeplerFS derives a query from Hibernate's mapping, creates the bucket, and starts an {@link
 * io.keplerfs.jdbc.UploadSweeper}. The query is plain SQL, so it also sees the rows that a soft delete, a filter or a tenant column hides.
 * If it cannot see all keys of an attribute, the application does not start. See docs/java/attachments.md.
 *
 * <p>The attribute is a {@code String} or an element collection of them, in an entity, a mapped superclass or an embeddable. Each value is
 * the {@linkplain io.keplerfs.FileInfo#key() key} that {@link KeplerTemplate#store} has returned, or null.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface Attachment {
    /** A bucket and a folder with its closing slash, such as {@code files/pets/}. It includes the subfolders. */
    String value();
}
