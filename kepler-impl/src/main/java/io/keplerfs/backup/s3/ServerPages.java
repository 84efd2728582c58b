package io.keplerfs.backup.s3;

import static io.keplerfs.backup.s3.EscapedNames.BYTE_ORDER;
import static io.keplerfs.backup.s3.KeySpelling.inXml;
import static io.keplerfs.backup.s3.ServerPage.KEY_MARKER;
import static io.keplerfs.backup.s3.ServerPage.TOKEN;
import static io.keplerfs.backup.s3.ServerPage.VERSION_MARKER;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.BaseEncoding;
import io.keplerfs.UnavailableException;
import io.keplerfs.backup.s3.ServerPage.Line;
import io.keplerfs.text.Excerpt;
import io.keplerfs.text.MalformedXmlException;
import java.io.IOException;
import java.time.DateTimeException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the pages of every listing, and fails unless each one continues the page before. Servers disagree on how a marker is encoded,
 * so the keys of its page tell what it means. Thread-safe.
 */
final class ServerPages {
    /** MinIO adds its own position to the key in a marker. */
    private static final String OF_MINIO = "[minio_cache:";

    /** What may follow the key in a marker or a token. SeaweedFS names the directory of the versions. */
    private static final String AFTER_THE_KEY = "|\\.versions|\\[minio_cache:.*";

    private static final String MAX_KEYS = "max-keys";

    private final S3Sender sender;
    private final boolean isAws;
    private final ListedNames names;

    ServerPages(S3Sender sender, boolean isAws) {
        this.sender = sender;
        this.isAws = isAws;
        this.names = new ListedNames(sender, isAws);
    }

    String server() {
        return sender.server();
    }

    ServerPage read(SiteRequest request) throws IOException {
        try {
            // A page that ends in a name with a lost character cannot be continued. A shorter one ends elsewhere.
            for (int keys = maxKeys(request); keys > 0; keys /= 2) {
                Optional<ServerPage> page = read(request, keys);
                if (page.isPresent()) {
                    return page.get();
                }
            }
        } catch (MalformedXmlException | IllegalArgumentException | DateTimeException unreadable) {
            throw sender.unavailable(
                    request, new IOException("its listing is malformed: " + unreadable.getMessage(), unreadable));
        }
        throw broken(
                request,
                "cannot go on after " + quoted(ListingProgress.of(request).reached())
                        + ", because it does not tell a character of the next key. Remove the versions of that key");
    }

    /** Empty if the position after the page is not known. */
    private Optional<ServerPage> read(SiteRequest request, int keys) throws IOException {
        ListingProgress progress = ListingProgress.of(request);
        ListingAnswer answer = ListingAnswer.read(sender, request.withParameter(MAX_KEYS, Integer.toString(keys)));
        KeySpelling spelling = names.spellingOf(answer);
        List<Line> lines = names.lines(answer, spelling, progress.reached());
        requireUnderstoodMarker(answer);
        requireNoStepBack(answer, progress, lines);
        requireNoJump(answer, progress, lines);
        List<Line> fresh = lines.stream()
                .filter(line -> !progress.isRepeated(line, request))
                .toList();
        if (!answer.isTruncated()) {
            return Optional.of(new ServerPage(fresh, Optional.empty(), answer.hasGenerations()));
        }
        Optional<SiteRequest> next =
                next(answer, spelling, lines).map(one -> one.withParameter(MAX_KEYS, "" + maxKeys(request)));
        if (next.isEmpty()) {
            return Optional.empty();
        } else if (progress.hasAskedFor(next.get()) || (keys > 1 && fresh.isEmpty() && !lines.isEmpty())) {
            throw broken(request, "goes back to an earlier page after " + quoted(progress.reached()));
        }
        SiteRequest goOn =
                progress.after(lines, answer.isOfVersions(), next.get()).addTo(next.get());
        return Optional.of(new ServerPage(fresh, Optional.of(goOn), answer.hasGenerations()));
    }

    /** A server or proxy that decodes the marker twice goes on at another key. */
    private void requireUnderstoodMarker(ListingAnswer answer) throws IOException {
        String sent = answer.request().parameters().getOrDefault(KEY_MARKER, "");
        List<String> repeated =
                answer.repeatedMarker().stream().flatMap(ServerPages::readings).toList();
        Optional<String> mistaken = readings(sent).filter(repeated::contains).findFirst();
        if (mistaken.isPresent() && !repeated.contains(sent)) {
            throw broken(answer.request(), "jumps from " + quoted(sent) + " to " + quoted(mistaken.get()));
        }
    }

    private void requireNoStepBack(ListingAnswer answer, ListingProgress progress, List<Line> lines)
            throws IOException {
        Optional<String> earlier = progress.stepBack(lines);
        if (earlier.isPresent()) {
            throw broken(
                    answer.request(), "goes back from " + quoted(progress.reached()) + " to " + quoted(earlier.get()));
        }
    }

    /** Asks what follows the page before, without the server's marker. An object that was put in between fails only this attempt. */
    private void requireNoJump(ListingAnswer answer, ListingProgress progress, List<Line> lines) throws IOException {
        String reached = progress.reached();
        if (isAws
                || reached.isEmpty()
                || progress.isUnordered()
                || isAtKeyOfMinio(answer.request(), reached)
                || (lines.isEmpty() && answer.isTruncated())) {
            return;
        }
        // The first line may be the marker itself.
        Optional<ListingAnswer> following = names.unlessRefused(answer.after(reached)
                .withParameter(MAX_KEYS, "" + Math.min(2, maxKeys(answer.request()))));
        if (following.isPresent()) {
            Optional<String> missed =
                    progress.passedOver(lines, following.get().lines(names.spellingOf(following.get())));
            if (missed.isPresent()) {
                throw broken(answer.request(), "jumps over " + quoted(missed.get()) + " after " + quoted(reached));
            }
        }
    }

    /** Without its own marker, MinIO would read a whole directory again. Its token is that marker in base64. */
    private static boolean isAtKeyOfMinio(SiteRequest request, String key) {
        String token = request.parameters().getOrDefault(TOKEN, "");
        String marker = BaseEncoding.base64().canDecode(token)
                ? new String(BaseEncoding.base64().decode(token), UTF_8)
                : "";
        return request.parameters().getOrDefault(KEY_MARKER, marker).startsWith(key + OF_MINIO);
    }

    private Optional<SiteRequest> next(ListingAnswer answer, KeySpelling spelling, List<Line> lines)
            throws IOException {
        Optional<String> token = answer.token().filter(any -> !answer.isOfVersions());
        Optional<String> given = token.or(answer::marker);
        // A token is not encoded, but SeaweedFS puts a key there.
        List<String> meanings = token.isPresent()
                ? List.of(token.get())
                : given.stream().flatMap(ServerPages::readings).toList();
        Optional<Line> named = given.isEmpty()
                ? Optional.of(last(answer, lines))
                : lines.stream()
                        .filter(line -> positionAt(line, meanings).isPresent())
                        .max(Comparator.comparing(Line::name, BYTE_ORDER));
        String position = named.map(line -> positionAt(line, meanings).orElse(line.name()))
                .or(() -> token)
                .orElseGet(() -> spelling.read(given.orElseThrow()));
        if (KeySpelling.mayHaveLoss(position) && !(named.isPresent() && exists(named.get()))) {
            return Optional.empty();
        } else if (token.isPresent()) {
            return Optional.of(answer.request().withParameter(TOKEN, position));
        }
        Optional<String> version = given.isPresent()
                ? answer.versionMarker()
                : named.flatMap(line -> line.object().version()).map(id -> id.replace(GoogleVersions.GENERATION, ""));
        SiteRequest next = answer.after(position);
        String parameter = answer.hasGenerations() ? "generation-marker" : VERSION_MARKER;
        return Optional.of(version.filter(any -> answer.isOfVersions())
                .map(id -> next.withParameter(parameter, id))
                .orElse(next));
    }

    private static Line last(ListingAnswer answer, List<Line> lines) {
        return lines.stream()
                .reduce((one, later) ->
                        answer.isOfVersions() && BYTE_ORDER.compare(one.name(), later.name()) > 0 ? one : later)
                .orElseThrow(() -> new IllegalArgumentException("a page is truncated, and has neither key nor marker"));
    }

    /** The marker with the exact name of this line, if one of its meanings is at that line. */
    private static Optional<String> positionAt(Line line, List<String> meanings) {
        String name = line.name();
        return meanings.stream()
                .filter(meaning -> inXml(meaning).startsWith(inXml(name)))
                .map(meaning -> meaning.substring(name.length()))
                .filter(rest -> rest.matches(AFTER_THE_KEY))
                .map(name::concat)
                .findFirst();
    }

    /** Whether a name really has the character that otherwise stands for a lost one. */
    private boolean exists(Line line) throws IOException {
        ObjectHead head = ObjectHead.of(
                sender,
                line.name().substring(sender.folder().length()),
                line.object().version());
        return head.status() != 404;
    }

    private static Stream<String> readings(String text) {
        return Stream.of(KeySpelling.values()).map(spelling -> spelling.read(text));
    }

    private static int maxKeys(SiteRequest request) {
        return Integer.parseInt(request.parameters().getOrDefault(MAX_KEYS, "" + S3Site.PAGE_KEYS));
    }

    private UnavailableException broken(SiteRequest request, String how) {
        return sender.unavailable(request, new IOException("its listing " + how));
    }

    private static String quoted(String name) {
        return "'" + Excerpt.of(name) + "'";
    }
}
