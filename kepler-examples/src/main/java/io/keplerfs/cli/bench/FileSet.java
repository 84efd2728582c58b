package io.keplerfs.cli.bench;

import io.keplerfs.Consistency;
import io.keplerfs.cli.bench.target.BenchFile;
import io.keplerfs.cli.bench.target.Client;
import io.keplerfs.cli.bench.target.Content;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The numbered files of one run on one target, and the requests for them. They have a random prefix of their own. Their names
 * are in random order, because ascending names would flatter every index.
 */
final class FileSet {
    private final long id = new SecureRandom().nextLong();
    private final String prefix = "bench-" + HexFormat.of().toHexDigits(id) + "/";
    private final long sizeBytes;
    private final AtomicLong puts = new AtomicLong();
    private final AtomicLong deletes = new AtomicLong();

    /** Files whose put or delete failed. They may or may not exist. */
    private final Set<Long> uncertain = ConcurrentHashMap.newKeySet();

    FileSet(long sizeBytes) {
        this.sizeBytes = sizeBytes;
    }

    String prefix() {
        return prefix;
    }

    /** Returns the number of files for which a put was sent and no delete. */
    long remaining() {
        return puts.get() - deletes.get();
    }

    List<BenchFile> uncertainFiles() {
        return uncertain.stream().map(this::file).toList();
    }

    /** Returns the request that one client repeats. */
    Load.Request request(Operation operation, Consistency consistency) {
        return switch (operation) {
            case PUT -> (client, number) -> write(client, operation, puts.getAndIncrement());
            case GET -> (client, number) -> get(client, number, consistency);
            case LIST -> new Listing(consistency);
            case DELETE -> (client, number) -> write(client, operation, deletes.getAndIncrement());
        };
    }

    private BenchFile file(long number) {
        long seed = Content.mix(id + number);
        return new BenchFile(prefix + HexFormat.of().toHexDigits(seed), seed, sizeBytes);
    }

    private int write(Client client, Operation operation, long number) throws IOException {
        try {
            if (operation == Operation.PUT) {
                client.put(file(number));
            } else {
                client.delete(file(number));
            }
            return 1;
        } catch (IOException | RuntimeException failure) {
            uncertain.add(number);
            throw failure;
        }
    }

    private int get(Client client, long request, Consistency consistency) throws IOException {
        long count = puts.get();
        if (uncertain.size() == count) {
            throw new IOException("no put has succeeded, so there is nothing to read");
        }
        long number = Math.floorMod(Content.mix(request), count);
        while (uncertain.contains(number)) {
            number = (number + 1) % count;
        }
        client.get(file(number), consistency);
        return 1;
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
            if (next.isEmpty() && (names > puts.get() || names < puts.get() - uncertain.size())) {
                throw new IOException("the listing of " + prefix + " has " + names + " names instead of " + puts.get());
            }
            return page.keys().size();
        }
    }
}
