package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.UnavailableException;
import io.keplerfs.backup.s3.ListingMock.Dialect;
import io.keplerfs.backup.site.Site;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pages through mocks with the listings of imports, restores and verifications. ImportServersIT has the real servers. */
@Tag("long")
class ServerPagesTest {
    private static final List<String> ODD_KEYS = Stream.of(
                    "100%",
                    "a b",
                    "a c",
                    "a%20b",
                    "a%3A1",
                    "a%3A2",
                    "a+b",
                    "a+c",
                    "a:",
                    "b\\1",
                    "c\t",
                    "c\n",
                    "c\r",
                    "d<&>",
                    "e ",
                    "ü",
                    "\uFB01",
                    "\uFFFD1",
                    "\uFFFD2",
                    "\uD83D\uDE42",
                    "\uD83D\uDE42z")
            .sorted(EscapedNames.BYTE_ORDER)
            .toList();

    private static final List<String> LETTERS = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i");

    private ListingMock server;
    private TargetLink link;

    private void start(Dialect dialect, List<String> keys, boolean hasVersions) throws IOException {
        server = new ListingMock(dialect);
        server.keys = keys;
        server.hasVersions = hasVersions;
        link = new TargetLink(
                Target.s3("old", server.url(), "id", "secret"), new UnpausedClock(), Thread::new, new Random(1));
    }

    @AfterEach
    void stop() {
        link.close();
        server.close();
    }

    private List<String> imported() throws IOException {
        S3Source source = new S3Source(link, "copy");
        List<String> keys = new ArrayList<>();
        Optional<String> next = Optional.empty();
        do {
            S3Source.Page page = source.list("", next);
            page.objects().forEach(object -> keys.add(object.key()));
            assertThat(keys).as("a listing without an end").hasSizeLessThan(100);
            next = page.next();
        } while (next.isPresent());
        return keys;
    }

    /** With versions, this is the listing of a point-in-time restore. */
    private List<String> restored() throws IOException {
        Site site = new S3Site(link, "copy");
        List<String> keys = new ArrayList<>();
        Site.forEach(server.hasVersions ? site::listVersions : site::list, file -> {
            keys.add(file.key());
            assertThat(keys).as("a listing without an end").hasSizeLessThan(100);
        });
        return keys;
    }

    @ParameterizedTest
    @EnumSource
    void eachOddKeyMayEndAPage(Dialect dialect) throws IOException {
        start(dialect, ODD_KEYS, false);
        server.pageKeys = dialect == Dialect.INCLUSIVE ? 2 : 1;

        assertThat(imported()).isEqualTo(ODD_KEYS);
        server.hasVersions = true;
        assertThat(restored()).isEqualTo(ODD_KEYS);
        server.pageKeys = 4;
        assertThat(imported()).isEqualTo(ODD_KEYS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMarkerThatXmlCannotHoldIsTakenFromItsKey(boolean hasVersions) throws IOException {
        List<String> keys = List.of("a\u0001", "a\u0002", "a\u001f", "a!", "a\uFFFF", "b");
        start(Dialect.CEPH, keys, hasVersions);
        server.pageKeys = 1;

        assertThat(imported()).isEqualTo(keys);
    }

    @Test
    void noPageEndsInAKeyWhoseCharacterIsLost() throws IOException {
        start(Dialect.NOT_ENCODED, List.of("a", "b", "c", "d\u0001", "d1", "d2", "e"), true);
        server.pageKeys = 1000;
        Site site = new S3Site(link, "copy", S3Site.PART_BYTES, 4, S3Site.STALL);
        List<String> keys = new ArrayList<>();

        Site.forEach(site::listVersions, file -> keys.add(file.key()));

        assertThat(keys).containsExactlyInAnyOrder("a", "b", "c", "d\uFFFD", "d1", "d2", "e");
        server.pageKeys = 1;
        assertThatThrownBy(this::imported).hasMessageContaining("cannot go on after 'c'");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            false, f, jumps over 'e' after 'd'
            true,  f, jumps over 'e' after 'd'
            false, z, jumps over 'e' after 'd'
            true,  z, jumps over 'e' after 'd'
            false, a, goes back from 'd' to 'b'
            true,  a, goes back from 'd' to 'b'
            false, b, goes back to an earlier page
            """)
    void aListingThatJumpsOrGoesBackFails(boolean hasVersions, String marker, String message) throws IOException {
        start(Dialect.AWS, LETTERS, hasVersions);
        server.markerAfter = key -> key.equals("d") ? marker : key;

        assertThatThrownBy(this::imported)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(message);
        assertThatThrownBy(this::restored)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining(message);
    }

    @Test
    void aServerThatDecodesTheMarkerTwiceIsNoticed() throws IOException {
        start(Dialect.CEPH, List.of("a%3A1", "a%3A2", "a%3A3", "b"), true);
        server.onTheWay = marker -> URLDecoder.decode(marker, UTF_8);

        assertThatThrownBy(this::imported).hasMessageContaining("jumps from 'a%3A2' to 'a:2'");
    }

    @Test
    void anotherOrderIsNoErrorAndACycleInItIs() throws IOException {
        List<String> keys = List.of("a", "B", "c/1", "c-1", "c.1", "d");
        start(Dialect.AWS, keys, false);
        server.pageKeys = 1;
        server.order = Comparator.comparing(keys::indexOf);
        assertThat(imported()).isEqualTo(keys);

        server.keys = LETTERS;
        server.pageKeys = 2;
        server.order = Comparator.reverseOrder();
        assertThat(imported()).containsExactlyInAnyOrderElementsOf(LETTERS);
        server.markerAfter = key -> key.equals("b") ? "h" : key;
        assertThatThrownBy(this::imported).hasMessageContaining("goes back");
    }
}
