package io.keplerfs.cli.bench;

import io.keplerfs.cli.bench.target.Client;
import io.keplerfs.cli.console.Amounts;
import io.keplerfs.cli.console.Visible;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Sends the requests of one step, with one thread for each client. */
final class Load {
    /** Sends one request, and returns how many files or names it has handled. */
    @FunctionalInterface
    interface Request {
        int send(Client client, long number) throws IOException;
    }

    /** A client gives up after this many failures in a row, because its server is probably gone. */
    static final int MAX_ERRORS_IN_A_ROW = 10;

    private static final long WATCH_MILLIS = 200;
    private static final long IDLE = -1;

    private final Pace pace;
    private final Duration timeout;
    private final BooleanSupplier stopped;
    private final AtomicLong nextRequest = new AtomicLong();
    private final CompletableFuture<Long> start = new CompletableFuture<>();
    private final long createdNanos = System.nanoTime();

    Load(Pace pace, Duration timeout, BooleanSupplier stopped) {
        this.pace = pace;
        this.timeout = timeout;
        this.stopped = stopped;
    }

    /** Returns when all requests have ended. The clock starts when all clients have connected. */
    Timings run(List<Client> clients, Supplier<Request> requests) throws InterruptedException {
        AtomicInteger connecting = new AtomicInteger(clients.size());
        List<Sender> senders = clients.stream()
                .map(client -> new Sender(client, requests.get(), connecting))
                .toList();
        senders.forEach(Thread::start);
        for (Sender sender : senders) {
            while (sender.isAlive()) {
                sender.join(WATCH_MILLIS);
                senders.forEach(Sender::interruptIfLate);
            }
        }
        // At a fixed rate the last request has its share of the time too, however soon it was answered.
        long elapsed = now() - start.join();
        long sent = senders.stream().mapToLong(sender -> sender.sent).sum();
        return summarize(senders, Math.max(elapsed, pace.dueNanos(sent, elapsed)));
    }

    private long now() {
        return System.nanoTime() - createdNanos;
    }

    private static Timings summarize(List<Sender> senders, long nanos) {
        long[] items = new long[(int) TimeUnit.NANOSECONDS.toSeconds(nanos) + 1];
        for (Sender sender : senders) {
            for (int second = 0; second < Math.min(items.length, sender.itemsBySecond.length); second++) {
                items[second] += sender.itemsBySecond[second];
            }
        }
        return new Timings(
                nanos / 1e9,
                items,
                Latencies.of(senders.stream().flatMapToLong(sender -> sender.latencies.build())),
                senders.stream().mapToLong(sender -> sender.errors).sum(),
                senders.stream()
                        .filter(sender -> sender.errors > 0)
                        .map(sender -> sender.firstError)
                        .findFirst()
                        .orElse(""));
    }

    /** A message quotes the server, and a proxy may echo the headers of the request. */
    private static String fitForReports(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        return Visible.name(message.replaceAll("kfs_\\S+", "kfs_..."));
    }

    /** The thread of one client. It owns its counters until it ends. */
    private final class Sender extends Thread {
        private final Client client;
        private final Request request;
        private final AtomicInteger connecting;
        private final LongStream.Builder latencies = LongStream.builder();
        private long[] itemsBySecond = new long[64];
        private long sent;
        private long errors;
        private int errorsInARow;
        private String firstError = "";
        private volatile long busySince = now();

        Sender(Client client, Request request, AtomicInteger connecting) {
            super("kepler-bench-client");
            this.client = client;
            this.request = request;
            this.connecting = connecting;
            setDaemon(true);
            setUncaughtExceptionHandler((thread, failure) -> countError(failure));
        }

        @Override
        public void run() {
            try (client) {
                connect();
                long startNanos = start.join();
                boolean more = true;
                while (more && errorsInARow < MAX_ERRORS_IN_A_ROW && !stopped.getAsBoolean()) {
                    more = sendNext(startNanos);
                }
            } catch (IOException failure) {
                countError(failure);
            }
        }

        private void connect() throws IOException {
            try {
                client.connect();
            } finally {
                busySince = IDLE;
                if (connecting.decrementAndGet() == 0) {
                    start.complete(now());
                }
            }
        }

        private boolean sendNext(long startNanos) throws IOException {
            long number = nextRequest.getAndIncrement();
            long elapsed = now() - startNanos;
            long due = pace.dueNanos(number, elapsed);
            if (number >= pace.requests() || (number > 0 && due >= pace.limitNanos())) {
                return false;
            }
            for (; elapsed < due; elapsed = now() - startNanos) {
                LockSupport.parkNanos(due - elapsed);
            }
            busySince = startNanos + elapsed;
            int items = send(number);
            busySince = IDLE;
            record(due, now() - startNanos, items);
            return true;
        }

        private int send(long number) throws IOException {
            try {
                int items = request.send(client, number);
                errorsInARow = 0;
                return items;
            } catch (IOException failure) {
                countError(failure);
                client.close();
                return 0;
            }
        }

        private void record(long dueNanos, long endNanos, int items) {
            sent++;
            latencies.add(endNanos - dueNanos);
            int second = (int) TimeUnit.NANOSECONDS.toSeconds(endNanos);
            if (second >= itemsBySecond.length) {
                itemsBySecond = Arrays.copyOf(itemsBySecond, 2 * second);
            }
            itemsBySecond[second] += items;
        }

        private void countError(Throwable failure) {
            boolean late = Thread.interrupted();
            errorsInARow = late ? MAX_ERRORS_IN_A_ROW : errorsInARow + 1;
            if (errors++ == 0) {
                firstError = late
                        ? "no answer within " + Amounts.seconds(timeout.toNanos()) + " (--timeout)"
                        : fitForReports(failure);
            }
        }

        /** Blocking channels have no timeout of their own. */
        void interruptIfLate() {
            long since = busySince;
            if (since != IDLE && now() - since > timeout.toNanos()) {
                interrupt();
            }
        }
    }
}
