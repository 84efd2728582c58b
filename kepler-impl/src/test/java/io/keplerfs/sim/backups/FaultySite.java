package io.keplerfs.sim.backups;

import io.keplerfs.backup.site.Origin;
import io.keplerfs.backup.site.Site;
import io.keplerfs.work.Retry;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** Stands between a mirror and its site. Its calls take time, fail before or after they have happened, and may lack conditions. */
record FaultySite(Site site, boolean hasConditions, Faults faults) implements Site {
    /** Decides what goes wrong. */
    interface Faults {
        /** Runs before and after each call. It may wait, and may fail the call. */
        void onTheWay() throws IOException;

        /** Runs when the mirror has decided to write, and the request has not left yet. */
        void beforeWrite(String key) throws IOException;
    }

    private interface Request<T> {
        T send() throws IOException;
    }

    private <T> T call(Request<T> request) throws IOException {
        faults.onTheWay();
        T answer = request.send();
        faults.onTheWay();
        return answer;
    }

    @Override
    public boolean keepsVersions() throws IOException {
        return call(site::keepsVersions);
    }

    @Override
    public Optional<Entry> stat(String key, Optional<String> version) throws IOException {
        return call(() -> site.stat(key, version));
    }

    @Override
    public Page list(Optional<String> next) throws IOException {
        return listAfter(next.orElse(""));
    }

    /** Short pages give a comparison several steps. */
    @Override
    public Page listAfter(String key) throws IOException {
        Page page = call(() -> site.listAfter(key));
        return page.files().size() <= 3
                ? page
                : new Page(
                        page.files().subList(0, 3),
                        Optional.of(page.files().get(2).key()));
    }

    @Override
    public Page listVersions(Optional<String> next) throws IOException {
        return call(() -> site.listVersions(next));
    }

    @Override
    public Page listBelow(String prefix, boolean ofVersions, Optional<String> next) throws IOException {
        return call(() -> site.listBelow(prefix, ofVersions, next));
    }

    @Override
    public void overwrite(String key, byte[] content) throws IOException {
        call(() -> {
            site.overwrite(key, content);
            return true;
        });
    }

    @Override
    public Optional<Stored> read(String key, int maxBytes) throws IOException {
        return call(() -> site.read(key, maxBytes));
    }

    @Override
    public String replace(String key, byte[] content, Optional<String> seen) throws IOException {
        return call(() -> site.replace(key, content, hasConditions ? seen : current(key)));
    }

    @Override
    public Instant now() throws IOException {
        return call(site::now);
    }

    @Override
    public Content open(Entry entry) throws IOException {
        return call(() -> site.open(entry));
    }

    @Override
    public void put(String key, Origin origin, Content content, Optional<String> seen) throws IOException {
        faults.beforeWrite(key);
        call(() -> {
            site.put(key, origin, content, hasConditions ? seen : current(key));
            return true;
        });
    }

    @Override
    public boolean redescribe(Entry entry, Origin origin, Description description) throws IOException {
        faults.beforeWrite(entry.key());
        return call(() -> site.redescribe(entry, origin, description));
    }

    @Override
    public long leastSharedBytes() {
        return site.leastSharedBytes();
    }

    @Override
    public Optional<Extension> extend(Entry entry, long sharedBytes, Origin origin, Content content)
            throws IOException {
        faults.beforeWrite(entry.key());
        return call(() -> site.extend(entry, sharedBytes, origin, content));
    }

    @Override
    public void repair(Entry entry, Retry.Call<Description> original) throws IOException {
        call(() -> {
            site.repair(entry, original);
            return true;
        });
    }

    @Override
    public void delete(String key, String seen) throws IOException {
        faults.beforeWrite(key);
        call(() -> {
            site.delete(key, hasConditions ? seen : current(key).orElse(seen));
            return true;
        });
    }

    private Optional<String> current(String key) throws IOException {
        return site.stat(key, Optional.empty()).map(Entry::etag);
    }

    @Override
    public void close() {}
}
