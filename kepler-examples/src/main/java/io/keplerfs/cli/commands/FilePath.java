package io.keplerfs.cli.commands;

import io.keplerfs.KeplerCluster;
import io.keplerfs.KeplerException;
import io.keplerfs.ListOptions;
import io.keplerfs.NotFoundException;
import io.keplerfs.cli.console.Visible;
import io.keplerfs.folder.Folder;
import io.keplerfs.inner.BucketSearch;
import io.keplerfs.text.BucketAndKey;
import io.keplerfs.text.PathText;
import io.keplerfs.text.Words;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The name of a file, a prefix or a whole bucket on the command line.
 *
 * @param bucket text before the first slash
 * @param key text after it, which can be empty
 */
public record FilePath(String bucket, String key) {
    private static final Pattern STORED = Pattern.compile("(?is)(kepler|s3a?)://.*");
    private static final Pattern NO_LOCAL_PART = Pattern.compile("(^|/)(\\.{0,2}/|\\.{1,2}\\z)");

    /** Reads {@code bucket/key}, also after {@code kepler://} or {@code s3://}. */
    static FilePath parse(String text) {
        if (text.startsWith("/") && PathText.exists(text)) {
            throw new IllegalArgumentException(
                    "'" + text
                            + "' names no bucket. Write BUCKET/KEY. 'kepler put' stores local files, and 'kepler get' writes them");
        }
        // A key can end with a blank or a line end, so a name that begins with its scheme stays exact.
        boolean isExact = text.regionMatches(true, 0, "kepler:", 0, "kepler:".length());
        BucketAndKey name = BucketAndKey.parse(
                isExact
                        ? text
                        : BucketAndKey.literalLocation(withoutLineEnd(text))
                                .or(() -> BucketAndKey.locationInSetting(text))
                                .orElse(text));
        return new FilePath(name.bucket(), name.key());
    }

    /** Reads a folder of {@code kepler sync}, without the quotes and blanks around it. A slash at its end keeps a blank before it. */
    static FilePath parseFolder(String text) {
        return parse(Words.clean(text));
    }

    /**
     * Refuses a folder of {@code kepler sync} whose last blank may be part of its name, because a folder with that blank has files. The sync
     * would use the folder without the blank, and might empty it.
     */
    static void refuseAmbiguousFolder(String text, KeplerCluster cluster) {
        if (!STORED.matcher(text).matches()
                && BucketAndKey.literalLocation(text).isEmpty()) {
            return;
        }
        FilePath trimmed = parseFolder(text);
        if (trimmed.isFolder()) {
            return;
        }
        FilePath exact = parse(withoutLineEnd(text));
        if (!exact.equals(trimmed) && exact.hasFilesIn(cluster)) {
            throw new IllegalArgumentException(
                    "'" + exact + "' ends with a blank, and a folder of that name exists. Add a"
                            + " slash to name that folder, or remove the blank to name '" + trimmed + "'");
        }
    }

    private static String withoutLineEnd(String text) {
        return text.replaceFirst("[\\r\\n]+\\z", "");
    }

    /** Whether the text begins with {@code kepler://} or {@code s3://}, or is another {@code kepler:} location that no local file has as its name. */
    static boolean hasScheme(String text) {
        return STORED.matcher(text).matches()
                || (!PathText.exists(text.split("/", 2)[0])
                        && (STORED.matcher(Words.clean(text)).matches()
                                || BucketAndKey.locationInSetting(text).isPresent()));
    }

    /** Refuses a name in the cluster where a local one is needed. */
    static void refuseAsLocal(String text) {
        if (hasScheme(text)) {
            throw new IllegalArgumentException("'" + text
                    + "' is a name in the cluster, but a local one is needed. 'kepler cp' copies within the cluster");
        }
    }

    /** As {@link #refuseAsLocal}, unless a local directory has the name of the scheme, such as {@code s3:}. */
    static void refuseAsLocalFile(String text) {
        if (hasScheme(text) && !PathText.exists(text.split("/", 2)[0])) {
            refuseAsLocal(text);
        }
    }

    /** Returns the given paths, or every bucket if there are none. */
    static List<FilePath> orAllBuckets(List<FilePath> given, KeplerCluster cluster) throws KeplerException {
        return given.isEmpty()
                ? BucketSearch.names(cluster, any -> true).stream()
                        .map(bucket -> new FilePath(bucket, ""))
                        .toList()
                : given;
    }

    /** Returns this path if it names a file. */
    public FilePath requireKey() {
        if (key.isEmpty()) {
            throw new IllegalArgumentException("'" + bucket + "' names a bucket, not a file. Write BUCKET/KEY");
        }
        return this;
    }

    /** Whether it names a bucket or ends with a slash. */
    boolean isFolder() {
        return key.isEmpty() || key.endsWith("/");
    }

    /** The files below this name, whether or not it ends with a slash. */
    Folder folderIn(KeplerCluster cluster) {
        return Folder.of(cluster.bucket(bucket), key);
    }

    /** Whether files lie below this name. False if the cluster does not tell. */
    boolean hasFilesIn(KeplerCluster cluster) {
        Folder below = folderIn(cluster);
        try {
            ListOptions first =
                    ListOptions.prefix(below.prefix()).withAfter(below.prefix()).withPageSize(1);
            return below.bucket().list(first).iterator().hasNext();
        } catch (UncheckedIOException | IllegalArgumentException cannotList) {
            return false; // a call for one file needs neither the right to list, nor so many nodes
        }
    }

    /** Returns the failure for a missing file, which gives the advice if this name is that of a folder. */
    NotFoundException explain(NotFoundException missing, KeplerCluster cluster, String advice) {
        return hasFilesIn(cluster) ? new NotFoundException(this + " is a folder. " + advice, missing) : missing;
    }

    /** Says why a download of the bucket would fail for this key, or for those below it. */
    Optional<String> downloadProblem() {
        return NO_LOCAL_PART.matcher(key).find()
                ? Optional.of(this + " has two slashes in a row, or the part '.' or '..', so 'kepler get -r " + bucket
                        + "' cannot fetch it")
                : Optional.empty();
    }

    /** Returns the text after the last slash of the key. */
    String lastName() {
        return key.substring(key.lastIndexOf('/') + 1);
    }

    /** For people, with visible control characters. */
    @Override
    public String toString() {
        return Visible.name(bucket + "/" + key);
    }
}
