package io.keplerfs.gateway.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;

/** Holds the files of the browser page in memory, plain and compressed. Immutable, so all nodes of a process share it. */
final class PageAssets {
    /** The indentation of a line, and a comment that has its lines to itself. */
    private static final Pattern ONLY_FOR_READERS = Pattern.compile("(?m)^ *(?://.*|/\\*(?s:.*?)\\*/)|^ +");

    /** In the order of their cascade. The page loads them as one file, which compresses better. */
    private static final List<String> STYLE_SHEETS = List.of(
            "ui/tokens.css",
            "ui/base.css",
            "shell/shell.css",
            "files/files.css",
            "cluster/cluster.css",
            "keys/keys.css");

    private static final String ALL_STYLES = "ui/all.css";

    static final PageAssets INSTANCE = new PageAssets();

    private static final String IMPORT_MAP_TAG = "<script type=\"importmap\">";

    record Asset(String contentType, byte[] plain, byte[] gzipped) {}

    private final Map<String, Asset> byName = new TreeMap<>();

    /** Hash of all assets. It is part of their paths, so that a browser never mixes two builds. */
    private final String hash;

    private final String document;

    private PageAssets() {
        Hasher hasher = Hashing.sha256().newHasher();
        for (String name : new String(read("assets.txt"), UTF_8).split(" ")) {
            byte[] plain = isOwnCode(name) ? shortened(read(name)) : read(name);
            hasher.putString(name, UTF_8).putBytes(plain);
            byName.put(name, new Asset(contentType(name), plain, gzip(plain)));
        }
        byte[] styles = Bytes.concat(STYLE_SHEETS.stream()
                .map(name -> Objects.requireNonNull(byName.get(name), name).plain())
                .toArray(byte[][]::new));
        hasher.putBytes(styles);
        byName.put(ALL_STYLES, new Asset(contentType(ALL_STYLES), styles, gzip(styles)));
        hash = hasher.hash().toString().substring(0, 12);
        // A browser drops carriage returns before it hashes the import map.
        document = new String(read("index.html"), UTF_8)
                .replace("\r", "")
                .replace("{preloads}", preloads())
                .replace("{assets}", "/ui/" + hash);
    }

    private static boolean isOwnCode(String name) {
        return !name.startsWith("vendor/") && (name.endsWith(".js") || name.endsWith(".css"));
    }

    /** Saves a tenth of the first load. The line breaks stay, so that an error names its line in the source. */
    private static byte[] shortened(byte[] code) {
        return ONLY_FOR_READERS
                .matcher(new String(code, UTF_8))
                .replaceAll(found -> found.group().replaceAll("[^\n]+", ""))
                .getBytes(UTF_8);
    }

    /** Without these links, a browser needs a round trip for each level of imports. */
    private String preloads() {
        return byName.keySet().stream()
                .filter(name -> name.endsWith(".js"))
                .map(name -> "<link rel=\"modulepreload\" href=\"{assets}/" + name + "\">")
                .collect(Collectors.joining("\n"));
    }

    Asset document(String clusterMark) {
        byte[] plain = document.replace("{cluster}", clusterMark).getBytes(UTF_8);
        return new Asset("text/html; charset=utf-8", plain, gzip(plain));
    }

    /** SHA-256 of the only inline script, in Base64. */
    String importMapHash() {
        int start = document.indexOf(IMPORT_MAP_TAG) + IMPORT_MAP_TAG.length();
        String importMap = document.substring(start, document.indexOf("</script>", start));
        return Base64.getEncoder()
                .encodeToString(Hashing.sha256().hashString(importMap, UTF_8).asBytes());
    }

    /** @param path the part after {@code /ui/} */
    Optional<Asset> find(String path) {
        return path.startsWith(hash + "/")
                ? Optional.ofNullable(byName.get(path.substring(hash.length() + 1)))
                : Optional.empty();
    }

    private static String contentType(String name) {
        return switch (name.substring(name.lastIndexOf('.') + 1)) {
            case "js" -> "text/javascript";
            case "css" -> "text/css";
            case "svg" -> "image/svg+xml";
            case "woff2" -> "font/woff2";
            default -> "text/plain; charset=utf-8";
        };
    }

    private static byte[] read(String name) {
        try (InputStream in = PageAssets.class.getResourceAsStream("/kepler-page/" + name)) {
            if (in == null) {
                throw new IllegalStateException(
                        "the resource kepler-page/" + name + " is missing. Build kepler-impl with Maven");
            }
            return in.readAllBytes();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    private static byte[] gzip(byte[] plain) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            out.write(plain);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return compressed.toByteArray();
    }
}
