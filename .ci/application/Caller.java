import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The calls of one thread in one step. Only {@link #run} is timed. It checks what each call returns, and {@link #verify} then reads a
 * sample of the changes back.
 */
final class Caller {
    private static final int RANGE_BYTES = 4096;
    private static final int FILES_TO_MOVE = 16;
    private static final int FILES_PER_BULK_DELETE = 100;
    private static final int MOST_CHECKS = 16;
    private static final int MOST_CHECKED_BYTES = 2 << 20;
    private static final int ALL = Integer.MAX_VALUE;

    enum Call {
        PUT,
        PUT_IF_ABSENT,
        REFUSED_PUT,
        PUT_IN_PARTS,
        PUT_UNDER_LOCK,
        OVERWRITE,
        PUT_ONE_KEY,
        APPEND,
        GET,
        RANGE,
        HEAD,
        LIST,
        COPY,
        MOVE,
        SET_NOTE,
        DELETE,
        DELETE_ALL
    }

    /**
     * @param fresh has the files that the step may write. A thread ends early once it has used its share
     * @param stored has the files that exist before the step
     */
    record Step(Call call, int threads, double seconds, FileSet fresh, FileSet stored) {}

    private interface Action {
        void run(int number) throws Exception;
    }

    /** {@code check} reads the change of a call back. Only the last {@code lasting} changes of the thread are still there. */
    private record Loop(Action call, Action check, int lasting) {
        Loop(Action read) {
            this(read, number -> {}, 0);
        }
    }

    private final Storage storage;
    private final Contents contents;
    private final Step step;
    private final FileSet fresh;
    private final FileSet stored;
    private final int self;
    private final Loop loop;
    private int[] callsOfEachThread = {};

    /** {@code self} numbers the threads of all JVMs. */
    Caller(Storage storage, Contents contents, Step step, int self) {
        this.storage = storage;
        this.contents = contents;
        this.step = step;
        this.fresh = step.fresh();
        this.stored = step.stored();
        this.self = self;
        this.loop = loopOf(step.call());
    }

    /** Stores the files that the calls use up. */
    void prepare() throws Exception {
        int files = switch (step.call()) {
            case APPEND -> 1;
            case MOVE -> FILES_TO_MOVE;
            case DELETE, DELETE_ALL -> fresh.filesEach();
            default -> 0;
        };
        for (int number = 0; number < files; number++) {
            storage.put(key(number), content(number));
        }
    }

    /** Returns the nanoseconds of each call. */
    long[] run() throws Exception {
        int mostCalls = fresh.filesEach() / (step.call() == Call.DELETE_ALL ? FILES_PER_BULK_DELETE : 1);
        LongStream.Builder latencies = LongStream.builder();
        long deadline = System.nanoTime() + (long) (step.seconds() * 1e9);
        int number = 0;
        do {
            long begun = System.nanoTime();
            loop.call().run(number++);
            latencies.add(System.nanoTime() - begun);
        } while (System.nanoTime() - deadline < 0 && number < mostCalls);
        return latencies.build().toArray();
    }

    void verify(int[] calls) throws Exception {
        callsOfEachThread = calls;
        int lasting = Math.min(calls[self], loop.lasting());
        int checks = Math.min(lasting, Math.min(MOST_CHECKS, 1 + MOST_CHECKED_BYTES / fresh.sizeBytes()));
        for (int check = 0; check < checks; check++) {
            loop.check().run(calls[self] - 1 - check * lasting / checks);
        }
    }

    private Loop loopOf(Call call) {
        return switch (call) {
            case PUT -> newFiles(n -> storage.put(key(n), content(n)));
            case PUT_IF_ABSENT -> newFiles(n -> require(storage.putIfAbsent(key(n), content(n)), "a new key is taken"));
            case PUT_IN_PARTS -> newFiles(n -> storage.putInParts(key(n), content(n)));
            case PUT_UNDER_LOCK -> newFiles(n -> storage.putUnderLock(key(0) + ".lock", key(n), content(n)));
            case REFUSED_PUT ->
                new Loop(
                        n -> require(!storage.putIfAbsent(drawnKey(n), content(n)), "a taken key was written"),
                        this::get,
                        ALL);
            case OVERWRITE ->
                new Loop(
                        n -> storage.overwrite(ownKey(n), content(n)),
                        n -> contents.require(storage, ownKey(n), id(n)),
                        stored.filesEach());
            case PUT_ONE_KEY -> new Loop(n -> storage.overwrite(sharedKey(), content(n)), n -> requireLastPut(), 1);
            case APPEND -> new Loop(n -> storage.append(key(0), content(n + 1)), n -> requireRecords(n + 2), 1);
            case GET -> new Loop(this::get);
            case RANGE -> new Loop(this::getRange);
            case HEAD ->
                new Loop(n -> require(
                        storage.sizeBytes(drawnKey(n)).orElseThrow() == contents.sizeBytes(drawn(n)),
                        "a size is wrong"));
            case LIST ->
                new Loop(
                        n -> require(
                                storage.list(stored.folder()).size() == stored.count(), "a listing has a wrong length"),
                        n -> require(
                                Set.copyOf(storage.list(stored.folder())).containsAll(stored.keys()),
                                "a listing lacks keys"),
                        1);
            case COPY ->
                new Loop(n -> storage.copy(drawnKey(n), key(n)), n -> contents.require(storage, key(n), drawn(n)), ALL);
            case MOVE -> new Loop(n -> storage.move(key(n), key(n + FILES_TO_MOVE)), this::requireMoved, FILES_TO_MOVE);
            case SET_NOTE ->
                new Loop(
                        n -> storage.setNote(ownKey(n), key(n)),
                        n -> require(storage.note(ownKey(n)).equals(key(n)), "a note is wrong"),
                        stored.filesEach());
            case DELETE ->
                new Loop(
                        n -> require(storage.delete(key(n)), "a delete has missed its file"), this::requireAbsent, ALL);
            case DELETE_ALL -> new Loop(this::deleteAll, n -> requireAbsent(n * FILES_PER_BULK_DELETE), ALL);
        };
    }

    private Loop newFiles(Action put) {
        return new Loop(put, number -> contents.require(storage, key(number), id(number)), ALL);
    }

    private long id(int number) {
        return fresh.id(self, number);
    }

    private String key(int number) {
        return fresh.key(id(number));
    }

    private byte[] content(int number) {
        return contents.of(id(number));
    }

    /** A random one of the stored files. */
    private long drawn(int number) {
        return stored.id(Math.floorMod(id(number), stored.count()));
    }

    private String drawnKey(int number) {
        return stored.key(drawn(number));
    }

    /** Goes round the stored files that no other thread has in this step. Each step deals them anew, so they change their JVM. */
    private String ownKey(int number) {
        return stored.key(stored.id(
                Math.floorMod(fresh.seed() + self, stored.writers()),
                Math.floorMod(fresh.seed() + number, stored.filesEach())));
    }

    private String sharedKey() {
        return fresh.key(fresh.id(0));
    }

    private void get(int number) throws Exception {
        contents.require(storage, drawnKey(number), drawn(number));
    }

    private void getRange(int number) throws Exception {
        long file = drawn(number);
        int length = Math.min(RANGE_BYTES, contents.sizeBytes(file));
        int from = Math.floorMod(id(number) >> 24, contents.sizeBytes(file) - length + 1);
        String key = stored.key(file);
        try (InputStream in = storage.openRange(key, from, length)) {
            contents.requireNext(in, key, file, from, length);
            Contents.requireEnd(in, key);
        }
    }

    private void deleteAll(int number) throws Exception {
        List<String> keys = IntStream.range(0, FILES_PER_BULK_DELETE)
                .mapToObj(index -> key(number * FILES_PER_BULK_DELETE + index))
                .toList();
        require(storage.deleteAll(keys) == keys.size(), "a bulk delete has missed files");
    }

    /** Each other put was followed by a later one of its own thread. */
    private void requireLastPut() throws Exception {
        long winner;
        try (InputStream in = storage.open(sharedKey())) {
            winner = ByteBuffer.wrap(in.readNBytes(Long.BYTES)).getLong();
        }
        require(
                IntStream.range(0, callsOfEachThread.length)
                        .anyMatch(thread -> fresh.id(thread, callsOfEachThread[thread] - 1) == winner),
                "the key has the last put of no thread");
        contents.require(storage, sharedKey(), winner);
    }

    private void requireRecords(int records) throws Exception {
        try (InputStream in = storage.open(key(0))) {
            for (int number = 0; number < records; number++) {
                contents.requireNext(in, key(0), id(number), 0, contents.sizeBytes(id(number)));
            }
            Contents.requireEnd(in, key(0));
        }
    }

    private void requireMoved(int number) throws Exception {
        requireAbsent(number);
        contents.require(storage, key(number + FILES_TO_MOVE), id(number % FILES_TO_MOVE));
    }

    private void requireAbsent(int number) throws Exception {
        require(storage.sizeBytes(key(number)).isEmpty(), "a file is still there");
    }

    static void require(boolean condition, String failure) throws IOException {
        if (!condition) {
            throw new IOException(failure);
        }
    }
}
