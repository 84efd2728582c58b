package io.keplerfs.nio;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keplerfs.FileInfo;
import io.keplerfs.work.Interrupts;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLConnection;
import java.net.URLDecoder;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the file that a URL names. A directory is empty, as in a {@code jar:} URL, so that no web framework serves it. */
final class PathUrlConnection extends URLConnection {
    private static final DateTimeFormatter HTTP_DATE = DateTimeFormatter.RFC_1123_DATE_TIME.withZone(ZoneOffset.UTC);

    private @Nullable Entry entry;
    private @Nullable InputStream stream;

    PathUrlConnection(URL url) {
        super(url);
    }

    @Override
    public void connect() throws IOException {
        entry();
    }

    private Entry entry() throws IOException {
        if (entry == null) {
            try {
                BucketPath path = BucketPath.of(RegisteredNode.find(uri(), false));
                entry = Interrupts.deferred(() -> FileTree.require(path));
            } catch (NoSuchFileException
                    | FileSystemNotFoundException
                    | ClosedFileSystemException
                    | IllegalArgumentException
                    | URISyntaxException missing) {
                throw notFound(missing);
            }
            connected = true;
        }
        return entry;
    }

    /** Unlike {@link URL#toURI}, it takes characters that are not escaped, as a URL that was made from a relative name has them. */
    private URI uri() throws URISyntaxException {
        String path = URLDecoder.decode(url.getPath().replace("+", "%2B"), UTF_8);
        return new URI(url.getProtocol(), url.getHost(), path, null, null);
    }

    private FileNotFoundException notFound(Exception cause) {
        FileNotFoundException expected = new FileNotFoundException(url + " cannot be opened: " + cause);
        expected.initCause(cause);
        return expected;
    }

    @Override
    public InputStream getInputStream() throws IOException {
        if (stream == null) {
            Entry found = entry();
            try {
                stream = found.isDirectory() ? InputStream.nullInputStream() : Files.newInputStream(found.path());
            } catch (NoSuchFileException deleted) {
                throw notFound(deleted);
            }
        }
        return stream;
    }

    /** Empty if the URL cannot be opened. {@link #getInputStream} then says why. */
    @Override
    public Map<String, List<String>> getHeaderFields() {
        Entry found;
        try {
            found = entry();
        } catch (IOException unknown) {
            return Map.of();
        }
        return Map.of(
                "content-length", List.of(Long.toString(found.size())),
                "content-type",
                        found.stored().map(FileInfo::contentType).stream().toList(),
                "last-modified",
                        List.of(HTTP_DATE.format(found.lastModifiedTime().toInstant())));
    }

    @Override
    public @Nullable String getHeaderField(String name) {
        return getHeaderFields().getOrDefault(name.toLowerCase(Locale.ROOT), List.of()).stream()
                .findFirst()
                .orElse(null);
    }

    /** The header has only whole seconds. */
    @Override
    public long getLastModified() {
        try {
            return entry().lastModifiedTime().toMillis();
        } catch (IOException unknown) {
            return 0;
        }
    }
}
