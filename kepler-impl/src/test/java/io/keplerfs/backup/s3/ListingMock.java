package io.keplerfs.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.keplerfs.base.wire.PercentEncoding;
import io.keplerfs.text.Xml;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Lists the bucket {@code copy} in the ways that users have reported of servers. Each key has one version. It checks no signature. */
final class ListingMock implements AutoCloseable {
    enum Dialect {
        /** Encodes keys and markers, and writes a space as a plus sign (rclone issue 3799). R2 does the same without versions. */
        AWS,
        /** Encodes keys, and leaves markers and tokens as they are (Ceph pull request 23371). */
        CEPH,
        /** As Ceph, and begins a page with the key of its marker (Ceph pull request 37848, SeaweedFS pull request 10496). */
        INCLUSIVE,
        /** Lists generations, with a NextMarker. */
        GOOGLE,
        /** Ignores encoding-type (MinIO issue 7260, versitygw issue 1985). */
        NOT_ENCODED,
        /** Encodes, and does not say so (minio-go issue 1723). */
        UNDECLARED,
        /** Says that it encodes, and does not. */
        ONLY_DECLARED,
        /** Encodes as in a path, which keeps a plus sign. */
        KEEPS_PLUS,
        /** Answers ListObjectsV2 as ListObjects, and gives no marker at all. */
        NO_MARKERS
    }

    volatile List<String> keys = List.of();
    volatile boolean hasVersions;
    volatile int pageKeys = 2;
    volatile Comparator<String> order = EscapedNames.BYTE_ORDER;

    /** Makes the marker or token of a page from its last key. */
    volatile UnaryOperator<String> markerAfter = key -> key;

    /** What a marker has become when it arrives. */
    volatile UnaryOperator<String> onTheWay = marker -> marker;

    private final Dialect dialect;
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    ListingMock(Dialect dialect) throws IOException {
        this.dialect = dialect;
        server.createContext("/", this::serve);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        Map<String, String> query = new HashMap<>();
        for (String pair :
                String.valueOf(exchange.getRequestURI().getRawQuery()).split("&")) {
            query.put(pair.replaceFirst("=.*", ""), URLDecoder.decode(pair.replaceFirst("[^=]*=?", ""), UTF_8));
        }
        exchange.getResponseHeaders().set("Connection", "close"); // or each answer waits for a delayed ack
        if (exchange.getRequestMethod().equals("HEAD")) {
            String key = exchange.getRequestURI().getPath().substring("/copy/".length());
            exchange.sendResponseHeaders(keys.contains(key) ? 200 : 404, -1);
        } else {
            byte[] body = (query.containsKey("versioning")
                            ? Xml.of("VersioningConfiguration").with("Status", hasVersions ? "Enabled" : null)
                            : list(query))
                    .toDocument();
            exchange.sendResponseHeaders(query.containsKey("kepler-progress") ? 400 : 200, body.length);
            exchange.getResponseBody().write(body);
        }
        exchange.close();
    }

    private Xml list(Map<String, String> query) {
        boolean ofVersions = query.containsKey("versions");
        boolean isAsked = query.containsKey("encoding-type");
        boolean hasMarker = ofVersions ? dialect == Dialect.GOOGLE : dialect == Dialect.NO_MARKERS;
        UnaryOperator<String> spelled = isAsked ? this::encoded : key -> key;
        String after = query.containsKey("continuation-token")
                ? keyIn(query.get("continuation-token"))
                : onTheWay.apply(
                        query.getOrDefault(hasMarker ? "marker" : ofVersions ? "key-marker" : "start-after", ""));
        List<String> rest = keys.stream()
                .filter(key -> key.startsWith(query.getOrDefault("prefix", "")))
                .filter(key -> after.isEmpty() || order.compare(key, after) > (dialect == Dialect.INCLUSIVE ? -1 : 0))
                .sorted(order)
                .toList();
        List<String> page =
                rest.subList(0, Math.min(rest.size(), Math.min(pageKeys, Integer.parseInt(query.get("max-keys")))));
        boolean declares = isAsked && dialect != Dialect.NOT_ENCODED && dialect != Dialect.UNDECLARED;
        UnaryOperator<String> asMarker = isCeph() ? key -> key : spelled;
        Xml result = Xml.of(ofVersions && !hasMarker ? "ListVersionsResult" : "ListBucketResult")
                .with("EncodingType", declares ? "url" : null)
                .with("IsTruncated", page.size() < rest.size())
                .with(hasMarker ? "Marker" : ofVersions ? "KeyMarker" : "StartAfter", asMarker.apply(after));
        if (page.size() < rest.size() && dialect != Dialect.NO_MARKERS) {
            String marker = markerAfter.apply(page.get(page.size() - 1));
            result = ofVersions
                    ? result.with(hasMarker ? "NextMarker" : "NextKeyMarker", asMarker.apply(marker))
                            .with(hasMarker ? "NextGenerationMarker" : "NextVersionIdMarker", 1)
                    : result.with("NextContinuationToken", tokenOf(marker));
        }
        for (String key : page) {
            result = result.with(Xml.of(ofVersions ? "Version" : "Contents")
                    .with("Key", spelled.apply(key))
                    .with(hasMarker ? "Generation" : "VersionId", ofVersions ? 1 : null)
                    .with("IsLatest", true)
                    .with("LastModified", Instant.EPOCH)
                    .with("Size", 1));
        }
        return result;
    }

    private boolean isCeph() {
        return dialect == Dialect.CEPH || dialect == Dialect.INCLUSIVE;
    }

    private String encoded(String key) {
        return switch (dialect) {
            case NOT_ENCODED, ONLY_DECLARED -> key;
            case CEPH, INCLUSIVE -> PercentEncoding.PATH.encode(key);
            case KEEPS_PLUS -> PercentEncoding.PATH.encode(key).replace("%2B", "+");
            default -> URLEncoder.encode(key, UTF_8);
        };
    }

    /** A token must come back as it is, also if it looks encoded (OpenDAL issue 490). */
    private String tokenOf(String key) {
        return isCeph() ? key : "+%41" + HexFormat.of().formatHex(key.getBytes(UTF_8));
    }

    private String keyIn(String token) {
        return isCeph() ? token : new String(HexFormat.of().parseHex(token.replace("+%41", "")), UTF_8);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
