package io.keplerfs.gateway.web.message;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Limits of one gateway. At a limit the client is slowed down or refused, so that memory stays bounded.
 *
 * @param ioThreads number of event loops
 * @param workers number of threads for uploads and short blocking calls, and of threads for downloads
 * @param queuedWork number of short blocking calls that may wait for a worker before the response is 503
 * @param connections largest number of open connections
 * @param memoryBytes memory of all connections together, on the heap and off it
 * @param smallBytes size in bytes up to which bodies and files are handled in one piece
 * @param pipeBytes bytes of one larger upload that may wait in memory for the cluster
 * @param timeouts time limits for clients
 */
public record GatewayLimits(
        int ioThreads,
        int workers,
        int queuedWork,
        int connections,
        long memoryBytes,
        int smallBytes,
        int pipeBytes,
        Timeouts timeouts) {
    /** A listing may carry two keys and a delimiter. A key of 1024 bytes becomes 3 KiB when it is escaped. */
    public static final int REQUEST_LINE_BYTES = 16 << 10;

    /** Enough for metadata. Larger values belong into a file. */
    public static final int HEADER_BYTES = 32 << 10;

    /** Largest part of a body that one network read returns. */
    public static final int READ_BYTES = 256 << 10;

    /** Size of one read from a large file and one write to its client. Each download holds two of them in memory. */
    public static final int PIECE_BYTES = 256 << 10;

    /** Size of a piece of a download, and of the waiting bytes of an upload, while memory is scarce. */
    public static final int SMALL_PIECE_BYTES = 32 << 10;

    /** Size of a network read for a head, and for a body while memory is scarce. */
    public static final int SMALL_READ_BYTES = 8 << 10;

    /** Size of a network read while evicted connections wait to be closed. */
    public static final int CONGESTED_READ_BYTES = 64;

    /** Memory of an idle connection. */
    public static final int CONNECTION_BYTES = 4 << 10;

    /** Memory of TLS: its state, an unfinished record and an unfinished message of the handshake. */
    public static final int TLS_BYTES = 48 << 10;

    /** Memory of a running call in the node: its futures, and a manifest with inline content or the first bytes of an upload. */
    public static final int REQUEST_BYTES = 24 << 10;

    /** Least average speed of a request body. */
    public static final int LEAST_BYTES_PER_SECOND = 1 << 10;

    public GatewayLimits {
        requirePositive("ioThreads", ioThreads);
        requirePositive("workers", workers);
        requirePositive("connections", connections);
        requirePositive("memoryBytes", memoryBytes);
        requirePositive("smallBytes", smallBytes);
        requirePositive("pipeBytes", pipeBytes);
        if (queuedWork < 0) {
            throw new IllegalArgumentException("queuedWork is " + queuedWork + ", it must be 0 or above");
        }
    }

    /**
     * One event loop per core, but 2 to 8, because they only move bytes. 64 workers, which mostly wait for the network or a disk,
     * and 256 waiting calls. A quarter of the heap. 10,000 connections, but at most a quarter of the file descriptors: a slow
     * upload needs a second one, and half of them stay for the rest of the process.
     */
    public static GatewayLimits defaults() {
        int loops = Math.min(8, Math.max(2, Runtime.getRuntime().availableProcessors()));
        int connections = (int) Math.min(10_000, fileDescriptors() / 4);
        long memoryBytes = Runtime.getRuntime().maxMemory() / 4;
        return new GatewayLimits(loops, 64, 256, connections, memoryBytes, 64 << 10, 256 << 10, Timeouts.defaults());
    }

    private static long fileDescriptors() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                        && unix.getMaxFileDescriptorCount() > 0
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    private static void requirePositive(String name, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " is " + value + ", it must be 1 or above");
        }
    }

    /**
     * Time limits for clients.
     *
     * @param head time from the first byte of a request until its headers are complete
     * @param bodyGrace time after which a body must have its least average speed
     * @param bodySilence time without a byte of an expected body
     * @param keepAlive time that a connection may be idle
     * @param writeStall time in which the client reads nothing of the response
     * @param linger time to read an error before the connection closes with a part of the body unread
     * @param drain time for running requests when the gateway closes
     */
    public record Timeouts(
            Duration head,
            Duration bodyGrace,
            Duration bodySilence,
            Duration keepAlive,
            Duration writeStall,
            Duration linger,
            Duration drain) {
        /** Idle connections live longer than the 60 s of most load balancers. The drain fits into the time for closing a node. */
        public static Timeouts defaults() {
            return new Timeouts(
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(60),
                    Duration.ofSeconds(75),
                    Duration.ofSeconds(60),
                    Duration.ofSeconds(2),
                    Duration.ofSeconds(5));
        }
    }
}
