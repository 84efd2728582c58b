package io.keplerfs.backup.site;

import io.keplerfs.CorruptFileException;
import io.keplerfs.ForbiddenException;
import io.keplerfs.InvalidRequestException;
import io.keplerfs.PreconditionFailedException;
import io.keplerfs.backup.index.IndexException;
import io.keplerfs.backup.index.IndexFormat;
import io.keplerfs.backup.index.IndexObjects;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Keeps the objects of an index at a site, and tells their loss from an outage. */
public record SiteIndexObjects(Site site) implements IndexObjects {
    @Override
    public void put(String name, byte[] content) throws IOException {
        call(false, () -> {
            site.overwrite(IndexFormat.PREFIX + name, content);
            return true;
        });
    }

    @Override
    public byte[] get(String name, Optional<String> version) throws IOException {
        return call(true, () -> {
            Site.Entry entry = site.stat(IndexFormat.PREFIX + name, version)
                    .orElseThrow(() -> IndexException.lost(name, "is missing"));
            if (entry.sizeBytes() == 0 || entry.sizeBytes() > IndexFormat.MAX_BYTES) {
                throw IndexException.lost(name, "is damaged");
            }
            try (InputStream bytes = site.open(entry).peek(0, entry.sizeBytes())) {
                return bytes.readAllBytes();
            } catch (PreconditionFailedException replaced) {
                // A busy mirror can replace its head between any two requests, so this read takes only one.
                return getPart(name, version);
            }
        });
    }

    @Override
    public byte[] getPart(String name, Optional<String> version) throws IOException {
        return call(
                true,
                () -> site.fetch(IndexFormat.PREFIX + name, version, IndexFormat.MAX_BYTES)
                        .orElseThrow(() -> IndexException.lost(name, "is missing")));
    }

    @Override
    public void delete(String name) throws IOException {
        call(false, () -> {
            Optional<Site.Entry> entry = site.stat(IndexFormat.PREFIX + name, Optional.empty());
            if (entry.isPresent()) {
                site.delete(entry.get().key(), entry.get().etag());
            }
            return true;
        });
    }

    @Override
    public List<String> list() throws IOException {
        List<String> names = new ArrayList<>();
        each(false, version -> names.add(version.name()));
        return names;
    }

    @Override
    public void eachVersion(Consumer<Version> listener) throws IOException {
        each(true, listener);
    }

    private void each(boolean ofVersions, Consumer<Version> listener) throws IOException {
        Site.forEach(next -> call(false, () -> site.listBelow(IndexFormat.PREFIX, ofVersions, next)), object -> {
            if (!object.marker() && object.key().startsWith(IndexFormat.PREFIX)) {
                String name = object.key().substring(IndexFormat.PREFIX.length());
                listener.accept(new Version(name, object.version(), object.arrivedAt()));
            }
        });
    }

    /** @param isRead whether a refusal makes the object as good as lost, because it is archived or denied */
    private static <T> T call(boolean isRead, Retry.Call<T> request) throws IOException {
        try {
            return request.run();
        } catch (IndexException | InterruptedIOException asItIs) {
            throw asItIs;
        } catch (IOException failure) {
            throw new IndexException(String.valueOf(failure.getMessage()), isRead && isRefusal(failure), failure);
        }
    }

    /** Whether the site answers, and will not give the object. */
    public static boolean isRefusal(IOException failure) {
        return failure instanceof CorruptFileException
                || failure instanceof InvalidRequestException
                || failure instanceof ForbiddenException;
    }
}
