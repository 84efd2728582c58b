package io.keplerfs.backup.s3;

import static io.keplerfs.backup.s3.EscapedNames.BYTE_ORDER;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.keplerfs.CorruptFileException;
import io.keplerfs.backup.site.Site;
import io.keplerfs.backup.site.Site.Listed;
import io.keplerfs.backup.site.Site.Page;
import io.keplerfs.backup.site.SiteKeys;
import io.keplerfs.base.wire.PercentEncoding;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists a bucket. The current files come from ListObjectsV2, so that old versions cost no requests. SeaweedFS 4.18 ends that list early
 * in a bucket with versions, so there they come from the list of versions, if the key may read it. The position of a page is the query for the next one. Callers
 * give and get names within the folder of the site. Thread-safe.
 */
final class SiteListing {
    /** Begins a position that is a key. */
    private static final String AFTER = ">";

    /** Some servers list the markers of a page apart from its versions, and have only seconds in their dates. */
    private static final Comparator<ServerPage.Line> ORDER = Comparator.comparing(ServerPage.Line::name, BYTE_ORDER)
            .thenComparing(line -> !line.isCurrent())
            .thenComparing(line -> line.object().arrivedAt(), Comparator.reverseOrder());

    private final S3Sender sender;
    private final ServerPages pages;
    private final int pageKeys;
    private final boolean isAws;
    private volatile @Nullable Boolean hasVersions;
    private volatile Optional<String> whyUnknown = Optional.empty();
    private volatile boolean needsPlainListing;

    private interface PageReader {
        ServerPage read(SiteRequest request) throws IOException;
    }

    SiteListing(S3Sender sender, int pageKeys, boolean isAws) {
        this.sender = sender;
        this.pages = new ServerPages(sender, isAws);
        this.pageKeys = pageKeys;
        this.isAws = isAws;
    }

    /**
     * Asks whether versioning is on. This also shows that the bucket exists, which the 404 of a HEAD does not. A key that may only read
     * and write objects gets no answer, and then the bucket counts as one without versions.
     */
    boolean keepsVersions() throws IOException {
        SiteRequest request = bucket().withParameter("versioning", "");
        String status = "";
        try {
            // A server that does not know the call may list the bucket instead.
            status = sender.document(request, "VersioningConfiguration", "ListBucketResult")
                    .text("Status")
                    .orElse("")
                    .strip();
            whyUnknown = Optional.empty();
        } catch (ErrorAnswer error) {
            if (!error.isRefusedCall()) {
                throw error;
            } else if (!error.isNotImplemented()) {
                requireBucket();
                whyUnknown = Optional.ofNullable(error.getMessage());
            }
        }
        hasVersions = !status.isEmpty();
        return status.equals("Enabled");
    }

    /** Fails if the access key is wrong, or the bucket is missing. */
    private void requireBucket() throws IOException {
        pages.read(first(false).withParameter("max-keys", "1"));
    }

    /** Why the server has not told whether it keeps versions. */
    Optional<String> whyVersioningIsUnknown() {
        return whyUnknown;
    }

    /** Only chooses a listing, so a server that fails at the question is no obstacle. */
    boolean hasVersions() throws IOException {
        if (hasVersions == null) {
            try {
                keepsVersions();
            } catch (ErrorAnswer error) {
                if (error.status() != 500) {
                    throw error;
                }
                requireBucket();
                hasVersions = false;
            }
        }
        return Boolean.TRUE.equals(hasVersions);
    }

    private boolean canListVersions() throws IOException {
        return hasVersions() && !needsPlainListing;
    }

    /** Whether the current files must come from the list of versions. */
    private boolean listsVersions() throws IOException {
        return canListVersions() && sender.isSeaweedFs();
    }

    /** Whether a name begins with this, also that of an old version. */
    boolean hasAny(String prefix) throws IOException {
        // SeaweedFS hides no old versions, and reads the whole folder around the prefix to list them.
        SiteRequest request = first(canListVersions() && !sender.server().startsWith("SeaweedFS"), prefix)
                .withParameter("max-keys", "1");
        return !ofCurrent(request, pages::read).lines().isEmpty();
    }

    /** Whether an object has this very name, and not only an equivalent one. */
    boolean hasExactly(String name) throws IOException {
        return read(first(listsVersions(), name), true).files().stream()
                .anyMatch(file -> file.key().equals(name));
    }

    /** Changes to ListObjectsV2 for good if the key may not list versions, or if the server has generations. */
    private ServerPage ofCurrent(SiteRequest request, PageReader reader) throws IOException {
        boolean canChange =
                ServerPage.isOfVersions(request) && !request.parameters().containsKey(ServerPage.VERSION_MARKER);
        try {
            ServerPage page = reader.read(request);
            if (!canChange || !page.hasGenerations()) {
                return page;
            }
        } catch (ErrorAnswer error) {
            if (!canChange || !error.isRefusedCall()) {
                throw error;
            }
        }
        SiteRequest plain = request.withoutParameter("versions").withParameter("list-type", "2");
        String after = request.parameters().get(ServerPage.KEY_MARKER);
        ServerPage page = reader.read(
                after == null
                        ? plain
                        : plain.withoutParameter(ServerPage.KEY_MARKER).withParameter("start-after", after));
        needsPlainListing = true;
        return page;
    }

    /** Lists in the order of the names at the server. */
    Page current(Optional<String> next) throws IOException {
        if (next.filter(position -> position.startsWith(AFTER)).isPresent()) {
            return after(next.get().substring(AFTER.length()));
        }
        return withKeys(read(next.isPresent() ? requestAt(next.get()) : first(listsVersions()), true));
    }

    Page versions(Optional<String> next) throws IOException {
        return withKeys(read(next.isPresent() ? requestAt(next.get()) : first(true), false));
    }

    Page below(String prefix, boolean ofVersions, Optional<String> next) throws IOException {
        return read(
                next.isPresent() ? requestAt(next.get()) : first(ofVersions || listsVersions(), prefix), !ofVersions);
    }

    /**
     * Lists the current objects of a bucket that no mirror has written, so every name is a key. No index would show a list that ends early, so this
     * prefers the list of versions at every server.
     */
    ServerPage objects(String prefix, Optional<String> next) throws IOException {
        SiteRequest first = first(canListVersions(), prefix);
        ServerPage page = ofCurrent(next.map(SiteListing::requestAt).orElse(first), this::withoutGaps);
        return new ServerPage(
                page.lines().stream()
                        .filter(line -> line.isCurrent() && !line.object().marker())
                        .sorted(ORDER)
                        .toList(),
                page.next());
    }

    /** Lists the names that {@link #hasAny} would find. At AWS, the name of an old version is in nobody's way. */
    Page names(Optional<String> next) throws IOException {
        SiteRequest request = next.isPresent() ? requestAt(next.get()) : first(canListVersions() && !isAws);
        ServerPage page = ofCurrent(request, this::withoutGaps);
        return withKeys(inFolder(
                request, page.lines().stream().map(ServerPage.Line::object).toList(), page.next()));
    }

    /** Lists in the order of the keys, as far as the server sorts: it merges plain and escaped names up to where one list ends. */
    Page after(String key) throws IOException {
        Page plain = filled("", key);
        Page escaped =
                withKeys(filled(EscapedNames.PREFIX, key.isEmpty() ? "" : EscapedNames.position(key, sender.folder())));
        Optional<String> end = Stream.of(plain, escaped)
                .filter(page -> page.next().isPresent())
                .flatMap(page -> page.files().stream().map(Listed::key).max(BYTE_ORDER).stream())
                .min(BYTE_ORDER);
        List<Listed> files = Stream.concat(plain.files().stream(), escaped.files().stream())
                .filter(file -> end.isEmpty() || BYTE_ORDER.compare(file.key(), end.get()) <= 0)
                .sorted(Comparator.comparing(Listed::key, BYTE_ORDER))
                .toList();
        return new Page(files, end.map(AFTER::concat));
    }

    /** Returns the first page that has a file, or the last one. With a prefix it has escaped names, and without one the others. */
    private Page filled(String prefix, String after) throws IOException {
        SiteRequest request = first(listsVersions(), prefix);
        if (!after.isEmpty()) {
            request = request.withParameter(
                    ServerPage.isOfVersions(request) ? ServerPage.KEY_MARKER : "start-after", sender.folder() + after);
        }
        while (true) {
            Page page = read(request, true);
            List<Listed> files = page.files().stream()
                    .filter(file -> BYTE_ORDER.compare(file.key(), after) > 0
                            && !file.key().startsWith(Site.OWN_PREFIX))
                    .filter(file -> isEscaped(file.key()) != prefix.isEmpty())
                    .toList();
            if (!files.isEmpty() || page.next().isEmpty()) {
                return new Page(files, page.next());
            }
            request = requestAt(page.next().get());
        }
    }

    /** Replaces each escaped name with its key. */
    Page withKeys(Page page) throws IOException {
        List<Listed> files = new ArrayList<>();
        for (Listed object : page.files()) {
            if (!object.key().startsWith(Site.OWN_PREFIX)) {
                files.add(withKey(object));
            }
        }
        return new Page(files, page.next());
    }

    private static boolean isEscaped(String name) {
        return EscapedNames.keyOf(name).isPresent() || EscapedNames.hashIn(name).isPresent();
    }

    private Optional<String> keyOf(String name) throws IOException {
        Optional<String> hash = EscapedNames.hashIn(name);
        try {
            return hash.isPresent()
                    ? Optional.of(new String(new DescriptionHeader(sender).fetch(hash.get()), UTF_8))
                    : EscapedNames.keyOf(name);
        } catch (CorruptFileException lostKey) {
            // This must not end the listing. A restore reports the object as missing, under the name of its hash.
            return hash;
        } catch (ErrorAnswer error) {
            if (!error.isRefusedCall()) {
                throw error;
            }
            return hash; // denied or archived, and so just as lost
        }
    }

    private Listed withKey(Listed object) throws IOException {
        return keyOf(object.key())
                .map(key -> new Listed(
                        key,
                        object.sizeBytes(),
                        object.version().map(S3Site.ESCAPED::concat),
                        object.arrivedAt(),
                        object.marker()))
                .orElse(object);
    }

    private static SiteRequest bucket() {
        return SiteRequest.of("GET", "");
    }

    private SiteRequest first(boolean ofVersions) {
        return first(ofVersions, "");
    }

    private SiteRequest first(boolean ofVersions, String prefix) {
        SiteRequest request = (ofVersions
                        ? bucket().withParameter("versions", "")
                        : bucket().withParameter("list-type", "2"))
                .withParameter("encoding-type", "url")
                .withParameter("max-keys", Integer.toString(pageKeys));
        String whole = sender.folder() + prefix;
        return whole.isEmpty() ? request : request.withParameter("prefix", whole);
    }

    private static SiteRequest requestAt(String query) {
        SiteRequest request = bucket();
        for (Map.Entry<String, String> parameter :
                Splitter.on('&').withKeyValueSeparator('=').split(query).entrySet()) {
            request = request.withParameter(parameter.getKey(), PercentEncoding.decode(parameter.getValue()));
        }
        return request;
    }

    private ServerPage withoutGaps(SiteRequest request) throws IOException {
        return isAws || !ServerPage.isOfVersions(request) ? pages.read(request) : new PageGaps(pages).read(request);
    }

    /** Returns one page with the names that the objects have at the server. */
    private Page read(SiteRequest request, boolean onlyCurrent) throws IOException {
        ServerPage page = onlyCurrent ? ofCurrent(request, this::withoutGaps) : withoutGaps(request);
        if (page.hasGenerations()) {
            ServerPage whole = GoogleVersions.complete(pages, page);
            return inFolder(
                    request, whole.lines().stream().map(ServerPage.Line::object).toList(), whole.next());
        }
        List<Listed> files = page.lines().stream()
                .filter(line ->
                        !onlyCurrent || (line.isCurrent() && !line.object().marker()))
                .sorted(ORDER)
                .map(ServerPage.Line::object)
                .map(object -> onlyCurrent
                        ? new Listed(object.key(), object.sizeBytes(), Optional.empty(), object.arrivedAt(), false)
                        : object)
                .toList();
        return inFolder(request, files, page.next());
    }

    /** Takes the folder off the names, and leaves out what is not the site's. A console may have made an object of the folder itself. */
    private Page inFolder(SiteRequest request, List<Listed> objects, Optional<SiteRequest> next) {
        String prefix = relative(request.parameters().getOrDefault("prefix", ""));
        List<Listed> files = objects.stream()
                .map(object -> new Listed(
                        relative(object.key()),
                        object.sizeBytes(),
                        object.version(),
                        object.arrivedAt(),
                        object.marker()))
                .filter(object -> !object.key().isEmpty() && SiteKeys.isListed(object.key(), prefix))
                .toList();
        return new Page(files, next.map(goOn -> skipping(goOn, prefix).query()));
    }

    /** Empty for a name outside the folder. */
    private String relative(String name) {
        return name.startsWith(sender.folder()) ? name.substring(sender.folder().length()) : "";
    }

    /** Only a server that sorts can go on after a name of the caller's choice. */
    private SiteRequest skipping(SiteRequest next, String prefix) {
        ListingProgress progress = ListingProgress.of(next);
        return SiteKeys.endOfSkipped(relative(progress.reached()), prefix)
                .filter(end -> !progress.isUnordered())
                .map(end -> sender.folder() + end)
                .map(end -> progress.rewoundTo(end).addTo(ServerPage.after(next, end)))
                .orElse(next);
    }
}
