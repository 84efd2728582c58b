package io.keplerfs.spring;

import io.keplerfs.FileInfo;
import io.keplerfs.base.wire.FileNames;
import io.keplerfs.text.ContentHeaders;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Says what a browser does with a file of {@link KeplerTemplate#respond}. Immutable: start from a preset, and refine it with the {@code with}
 * methods.
 *
 * <pre>{@code
 * DownloadOptions options = DownloadOptions.inline().withName(document.name()).withMaxAge(Duration.ofHours(1));
 * return kepler.respond(files, document.fileKey(), options, request);
 * }</pre>
 */
public final class DownloadOptions {
    private static final DownloadOptions INLINE = new DownloadOptions(false, null, null);
    private static final DownloadOptions ATTACHMENT = new DownloadOptions(true, null, null);

    private final boolean isAttachment;
    private final @Nullable String name;
    private final @Nullable Duration maxAge;

    private DownloadOptions(boolean isAttachment, @Nullable String name, @Nullable Duration maxAge) {
        this.isAttachment = isAttachment;
        this.name = name;
        this.maxAge = maxAge;
    }

    /** The browser shows the file if it can. Without a name, a {@code Content-Disposition} that an S3 client has stored still counts. */
    public static DownloadOptions inline() {
        return INLINE;
    }

    /** The browser saves the file. */
    public static DownloadOptions attachment() {
        return ATTACHMENT;
    }

    /**
     * Names the file.
     *
     * @param value any text. Slashes, backslashes and control characters become underscores, and a name of more than 255 bytes loses its
     *     middle. If it is null or blank, the name is that of the upload, or else the last segment of the key
     */
    public DownloadOptions withName(@Nullable String value) {
        return new DownloadOptions(isAttachment, value == null || value.isBlank() ? null : value, maxAge);
    }

    /**
     * Lets the browser, but no proxy, use the file for this long without asking again. <b>That also holds if the address means another file
     * meanwhile, or if the user has lost access.</b> By default, the browser asks each time, and gets 304 while the file is the same.
     *
     * @param value counts in whole seconds
     * @throws IllegalArgumentException if it is negative
     */
    public DownloadOptions withMaxAge(Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException("the time for the cache is " + value + ", it must not be negative");
        }
        return new DownloadOptions(isAttachment, name, value);
    }

    /** Returns the headers of a successful response, with these options. */
    Map<String, String> applyTo(Map<String, String> headers, FileInfo file) {
        Map<String, String> changed = new LinkedHashMap<>(headers);
        String shown = name != null ? name : ContentHeaders.fileName(file.key(), file.metadata());
        if (isAttachment) {
            changed.replace(ContentHeaders.DISPOSITION, FileNames.attachment(shown, FileNames.MAX_NAME_BYTES));
        } else if (name != null) {
            changed.replace(ContentHeaders.DISPOSITION, FileNames.inline(shown, FileNames.MAX_NAME_BYTES));
        }
        if (maxAge != null) {
            changed.put(ContentHeaders.CACHE_CONTROL, "private, max-age=" + maxAge.toSeconds());
        }
        return changed;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DownloadOptions options
                && isAttachment == options.isAttachment
                && Objects.equals(name, options.name)
                && Objects.equals(maxAge, options.maxAge);
    }

    @Override
    public int hashCode() {
        return Objects.hash(isAttachment, name, maxAge);
    }

    /** Leaves out the name, which may be that of a person. */
    @Override
    public String toString() {
        return "DownloadOptions[" + (isAttachment ? "attachment" : "inline")
                + (maxAge == null ? "" : ", maxAge=" + maxAge) + "]";
    }
}
