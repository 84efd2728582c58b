package io.keplerfs.backup.site;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.NotFoundException;
import io.keplerfs.Notes;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.UnavailableException;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The bucket at a target, or the folder in it, that holds the copies of a mirror. Calls block. Thread-safe. The type of a failure says what the caller does
 * next:
 *
 * <ul>
 *   <li>{@link PreconditionFailedException}: the file is not as the caller has seen it. The caller looks again.
 *   <li>{@link InvalidRequestException}: the site refuses this file, and may take others.
 *   <li>{@link CorruptFileException}: this file is damaged at the site.
 *   <li>{@link UnavailableException}, {@link ForbiddenException}, {@link NotFoundException} and any other {@link IOException}: the
 *       site is down or full, refuses the access key, or lacks the bucket. A write may have happened.
 * </ul>
 */
public interface Site extends AutoCloseable {
    /** A site may keep objects of its own below this prefix. The mirror gives it no such key, and passes over them in listings. */
    String OWN_PREFIX = ".kepler/notes/";

    /** Whether a put or a delete leaves the earlier version in place. False also if the site does not tell. */
    boolean keepsVersions() throws IOException;

    /** Whether a {@link MirrorPromotion} has ever made this the live bucket. */
    default boolean wasPromoted() throws IOException {
        return promotedAt().isPresent();
    }

    /** The time of the last promotion. */
    default Optional<Instant> promotedAt() throws IOException {
        return Optional.empty();
    }

    /** Takes away what a formerly live bucket grants by its policy, its ACL, and the ACLs of the versions that are no copies. */
    default void revokeOwnGrants() throws IOException {}

    /** Says for an operator why {@link #keepsVersions} was false. */
    default String whyNoVersions() {
        return "the bucket at the target keeps no versions";
    }

    /** The name of the claim or the catalog of a backup in which the prefix of the target lies. Empty also if the key may not look. */
    default Optional<String> enclosingBackup() throws IOException {
        return Optional.empty();
    }

    /** Fails as a put would for the access key or the options of the target. It leaves no file and no version. */
    default void tryWriting() throws IOException {}

    /**
     * Finds out whether the access key can remove the versions that the site keeps. It changes nothing, and needs no permission.
     *
     * @return what an operator can do about it. Empty if the key cannot, or if the site keeps no versions or does not tell
     */
    default Optional<String> adviceIfKeyRemovesVersions() throws IOException {
        return Optional.empty();
    }

    /**
     * Describes a file. Empty if there is none, or if it is a delete marker.
     *
     * @param version a {@link Listed#version}, or empty for the current one
     */
    Optional<Entry> stat(String key, Optional<String> version) throws IOException;

    /**
     * Describes the current file with the id of its version, so that it stays readable when it is replaced. A site without versions
     * gives no id. Reading by an id may need a further permission.
     */
    default Optional<Entry> statPinned(String key) throws IOException {
        return stat(key, Optional.empty());
    }

    /** Whether the site encrypts plain files at this moment, and stores encrypted ones as they come. */
    default boolean encryptsPlainFiles() throws IOException {
        return false;
    }

    /**
     * Lists the current files, in byte order of their keys in UTF-8. A page may be empty and still have a next one. It omits
     * the catalog, the leases and the other sites, and may omit objects of the index. {@link #listBelow} their folders has those.
     *
     * @param next the {@link Page#next} of the page before, or empty for the first page
     */
    Page list(Optional<String> next) throws IOException;

    /** Lists the first page of the current files whose keys are above this one. With an empty text, that is the first page of all. */
    Page listAfter(String key) throws IOException;

    /** As {@link #list}, but with all versions and delete markers. The newest of each key comes first. */
    Page listVersions(Optional<String> next) throws IOException;

    /** As {@link #list} or {@link #listVersions}, but only the objects whose names at the site begin with this. */
    Page listBelow(String prefix, boolean ofVersions, Optional<String> next) throws IOException;

    /** The listings that together have each copy whose key begins with this. They may have other keys too. */
    default List<Listing> listingsOf(String prefix, boolean ofVersions) {
        return List.of(next -> listBelow(prefix, ofVersions, next));
    }

    /** Reads at most so many bytes of an object that {@link #overwrite} has written. Empty if it is missing. */
    default Optional<byte[]> fetch(String key, Optional<String> version, int maxBytes) throws IOException {
        Optional<Entry> entry = stat(key, version);
        if (entry.isEmpty() || entry.get().sizeBytes() == 0) {
            return entry.map(empty -> new byte[0]);
        }
        try (InputStream bytes = open(entry.get()).peek(0, entry.get().sizeBytes())) {
            return Optional.of(bytes.readNBytes(maxBytes));
        }
    }

    /** As {@link #list}, and with each other name that the put of a new file has to mind. */
    default Page listNames(Optional<String> next) throws IOException {
        return list(next);
    }

    /** Finds the rest of what {@link #put} has stored. Every stream of the result has the bytes of this entry, or fails. */
    Content open(Entry entry) throws IOException;

    /** As {@link #stat} of the current file and then {@link #open}, but it may read the bytes with the same request. */
    default Optional<Opened> openSmall(String key) throws IOException {
        Optional<Entry> entry = stat(key, Optional.empty());
        return entry.isEmpty() ? Optional.empty() : Optional.of(new Opened(entry.get(), open(entry.get())));
    }

    /** One version of a file at the site, ready to be read. */
    record Opened(Entry entry, Content content) {}

    /**
     * Writes a file, whole or not at all. A failure of the content's stream fails the put. A site without conditions ignores
     * {@code seen}.
     *
     * @param seen the {@link Entry#etag} that the current file must have. Empty if there must be none
     */
    void put(String key, Origin origin, Content content, Optional<String> seen) throws IOException;

    /**
     * As {@link #put} of a file that the site does not have.
     *
     * @param isApart whether it is certain that no name of {@link #listNames}, and no file that was put since, is a folder of this key
     *     or has it as its folder
     */
    default void putNew(String key, Origin origin, Content content, BooleanSupplier isApart) throws IOException {
        put(key, origin, content, Optional.empty());
    }

    /**
     * Gives a current file another origin and description with a server-side copy. The site keeps the earlier version as for a put.
     *
     * @return false if the site cannot do it. The caller then puts the file. If the attempt has changed it, the condition of that put fails
     */
    default boolean redescribe(Entry entry, Origin origin, Description description) throws IOException {
        return false;
    }

    /** The fewest bytes of an old copy on which {@link #extend} builds. */
    default long leastSharedBytes() {
        return Long.MAX_VALUE;
    }

    /**
     * As {@link #put} over a current file, but the site takes the first bytes from that file. It needs no further permission.
     *
     * @param sharedBytes so many bytes at the start of the file and of the content are equal. The content has more
     * @return empty if the site cannot do it, as for {@link #redescribe}
     */
    default Optional<Extension> extend(Entry entry, long sharedBytes, Origin origin, Content content)
            throws IOException {
        return Optional.empty();
    }

    /**
     * What {@link #extend} has cost.
     *
     * @param sharesSpace whether the site stores the old bytes once for both versions
     */
    record Extension(long sentBytes, boolean sharesSpace) {}

    /**
     * Mends what the site keeps beside a current copy that is in order, after damage or after a write that was broken off.
     *
     * @param entry as {@link #stat} has just returned it
     * @param original reads the description of the original
     */
    default void repair(Entry entry, Retry.Call<Description> original) throws IOException {}

    /** Writes one of the mirror's own objects with one request, whatever is in its place. */
    void overwrite(String key, byte[] content) throws IOException;

    /** Reads at most so many bytes of an object that {@link #replace} or {@link #overwrite} has written. Empty if it is missing. */
    Optional<Stored> read(String key, int maxBytes) throws IOException;

    /**
     * As {@link #overwrite}, on a condition. A site without conditions ignores it. A repeated request can fail at its own first attempt.
     *
     * @param seen the {@link Stored#etag} that the object must have. Empty if there must be none
     * @return the new etag. Equal bytes may have equal ones
     */
    @CanIgnoreReturnValue
    String replace(String key, byte[] content, Optional<String> seen) throws IOException;

    /** The time by the site's clock, which may count only whole seconds. It may need the permission to write. */
    Instant now() throws IOException;

    /**
     * A small object that is no copy.
     *
     * @param arrivedAt by the site's clock
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares two of them
    record Stored(byte[] bytes, String etag, Instant arrivedAt) {}

    /** Deletes a file if it still has this {@link Entry#etag}, as far as the site has conditions. It never removes a kept version. */
    void delete(String key, String seen) throws IOException;

    @Override
    void close();

    /** Counts the attempts to write whose outcome is unknown. The site may apply one even after its repetition has succeeded. */
    default long unansweredWrites() {
        return 0;
    }

    /** One of the listings of a site. */
    interface Listing {
        Page page(Optional<String> next) throws IOException;
    }

    /** Takes the lines of a listing. */
    interface Visitor {
        void visit(Listed line) throws IOException;
    }

    /** Reads a listing to its end, and holds one page. */
    static void forEach(Listing listing, Visitor visitor) throws IOException {
        Optional<String> next = Optional.empty();
        do {
            Page page = listing.page(next);
            for (Listed line : page.files()) {
                visitor.visit(line);
            }
            next = page.next();
        } while (next.isPresent());
    }

    /**
     * One version of a file at the site.
     *
     * @param etag what the site compares in a condition
     * @param version what the caller of {@link #stat} has asked for
     * @param origin as {@link #put} got it. Empty for a file that no mirror has written
     */
    record Entry(String key, long sizeBytes, String etag, Optional<String> version, Optional<Origin> origin) {}

    /**
     * One line of a listing.
     *
     * @param version the site's id of the version. Only {@link #listVersions} tells it
     * @param arrivedAt when the site has stored it, by the site's clock
     * @param marker whether it stands for a delete
     */
    record Listed(String key, long sizeBytes, Optional<String> version, Instant arrivedAt, boolean marker) {}

    /** @param next continues the listing, and means something only to the site. Empty on the last page */
    record Page(List<Listed> files, Optional<String> next) {
        public Page {
            files = List.copyOf(files);
        }
    }

    /**
     * All that a file has besides its bytes. A site gives it back unchanged. For a file that no mirror has written, it tells what it
     * knows.
     *
     * @param notes without a hold
     * @param parts the table of parts by rising number, or empty. S3's encryption and ETags need it. A site may divide the bytes in
     *     another way
     */
    record Description(String contentType, Map<String, String> metadata, Notes notes, List<Part> parts) {
        public Description {
            metadata = Map.copyOf(metadata);
            parts = List.copyOf(parts);
        }

        public Description withNotes(Notes others) {
            return new Description(contentType, metadata, others, parts);
        }
    }

    /** One line of the table of parts, as in {@link io.keplerfs.PartInfo}. */
    record Part(int number, long sizeBytes, String tag) {}

    /** One version of a file. It holds no resource until a stream is opened, and each range can be read many times. */
    interface Content {
        long sizeBytes();

        Description description();

        /** Opens a range to be sent. These bytes count against the bandwidth of the target. The stream never ends early. */
        InputStream stream(long offset, long length) throws IOException;

        /** Opens a range whose bytes stay here, for example to be hashed. */
        default InputStream peek(long offset, long length) throws IOException {
            return stream(offset, length);
        }
    }
}
