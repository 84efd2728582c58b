package io.keplerfs.cli.bench;

import io.keplerfs.Consistency;
import io.keplerfs.cli.bench.target.BenchFile;
import io.keplerfs.cli.bench.target.Client;
import io.keplerfs.cli.bench.target.Content;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The numbered files of one run on one target, and the requests for them. They have a random prefix of their own. Their names
 * are in random order, because ascending names would flatter every index.
 */
final class FileSet {
    /** The most that DeleteObjects takes. */
    private static final int BULK = 1000;

    private final long id = new SecureRandom().nextLong();
    private final String prefix = "bench-" + HexFormat.of().toHexDigits(id) + "/";
    private final long sizeBytes;
    /** How many names the puts share. 0 if each has its own. */
    private final int keys;
    /** See {@link BenchFile#seeds}, for each shared name. */
    private final Map<Long, Map<Long, Long>> seeds = new ConcurrentHashMap<>();

    private final AtomicLong puts = new AtomicLong();
    private final AtomicLong deletes = new AtomicLong();

    /** Files whose put or delete failed. They may or may not exist. */
    private final Set<Long> uncertain = ConcurrentHashMap.newKeySet();

    private @Nullable FileSet copies;

    FileSet(long sizeBytes, int keys) {
        this.keys = keys;
        this.sizeBytes = sizeBytes;
    }

    String prefix() {
        return prefix;
    }

    /** Returns the number of files for which a put was sent and no delete. */
    long remaining() {
        return names() - deletes.get();
    }

    long mostRequests(Operation operation) {
        return switch (operation) {
            case DELETE -> remaining();
            case BULK_DELETE -> (remaining() + BULK - 1) / BULK;
            case PUT, GET, COPY, LIST -> Pace.MAX_REQUESTS;
        };
    }

    private long names() {
        return keys == 0 ? puts.get() : Math.min(keys, puts.get());
    }

    List<BenchFile> uncertainFiles() {
        return uncertain.stream().map(this::nameOf).distinct().map(this::file).toList();
    }

    /** This set, and that of its copies. Those have another prefix, so listings and deletes meet none of them. */
    List<FileSet> withCopies() {
        return copies == null ? List.of(this) : List.of(this, copies);
    }

    /** Returns the request that one client repeats. */
    Load.Request request(Operation operation, Consistency consistency) {
        return switch (operation) {
            case PUT -> (client, number) -> write(puts, file -> put(client, file));
            case GET ->
                (client, number) -> {
                    client.get(storedFile(number), consistency);
                    return 1;
                };
            case COPY -> copyRequest();
            case LIST -> new Listing(consistency);
            case DELETE -> (client, number) -> write(deletes, client::delete);
            case BULK_DELETE -> (client, number) -> deleteBulk(client);
        };
    }

    /** Each file counts as one operation. */
    private int deleteBulk(Client client) throws IOException {
        long first = deletes.getAndUpdate(sent -> Math.min(names(), sent + BULK));
        List<Long> numbers =
                LongStream.range(first, Math.min(names(), first + BULK)).boxed().toList();
        try {
            client.deleteAll(numbers.stream().map(number -> file(number).key()).toList());
            return numbers.size();
        } catch (IOException | RuntimeException failure) {
            uncertain.addAll(numbers);
            throw failure;
        }
    }

    /** The file of the put with this number. */
    private BenchFile file(long number) {
        String key = prefix + HexFormat.of().toHexDigits(Content.mix(id + nameOf(number)));
        Map<Long, Long> written =
                keys == 0 ? Map.of() : seeds.computeIfAbsent(nameOf(number), name -> new ConcurrentHashMap<>());
        return new BenchFile(key, Content.mix(id + number), sizeBytes, written);
    }

    private long nameOf(long number) {
        return keys == 0 ? number : number % keys;
    }

    private Load.Request copyRequest() {
        FileSet targets = copies == null ? new FileSet(sizeBytes, 0) : copies;
        copies = targets;
        return (client, number) -> {
            BenchFile source = storedFile(number);
            return targets.write(targets.puts, target -> client.copy(source.key(), target.key()));
        };
    }

    private void put(Client client, BenchFile file) throws IOException {
        if (keys > 0) {
            file.seeds().put(Content.firstWord(file.seed()), file.seed());
        }
        client.put(file);
    }

    @FunctionalInterface
    private interface Write {
        void of(BenchFile file) throws IOException;
    }

    /** Writes the file with the next of these numbers. */
    private int write(AtomicLong numbers, Write write) throws IOException {
        long number = numbers.getAndIncrement();
        try {
            write.of(file(number));
            return 1;
        } catch (IOException | RuntimeException failure) {
            uncertain.add(number);
            throw failure;
        }
    }

    /** A random file whose put has succeeded. */
    private BenchFile storedFile(long request) throws IOException {
        long count = puts.get();
        if (uncertain.size() == count) {
            throw new IOException("no put has succeeded, so there is nothing to read");
        }
        long number = Math.floorMod(Content.mix(request), count);
        while (uncertain.contains(number)) {
            number = (number + 1) % count;
        }
        return file(number);
    }

    /** Lists all files again and again, one page for each request. It checks the order and the number of the names. */
    private final class Listing implements Load.Request {
        private final Consistency consistency;
        private String next = "";
        private String lastKey = "";
        private long names;

        Listing(Consistency consistency) {
            this.consistency = consistency;
        }

        @Override
        public int send(Client client, long number) throws IOException {
            if (next.isEmpty()) {
                lastKey = "";
                names = 0;
            }
            Client.Page page = client.list(prefix, next, consistency);
            next = page.next();
            names += page.keys().size();
            for (String key : page.keys()) {
                if (key.compareTo(lastKey) <= 0) {
                    throw new IOException("the listing has " + key + " after " + lastKey);
                }
                lastKey = key;
            }
            if (next.isEmpty() && (names > names() || names < names() - uncertain.size())) {
                throw new IOException("the listing of " + prefix + " has " + names + " names instead of " + names());
            }
            return page.keys().size();
        }
    }
}
