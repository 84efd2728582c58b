package io.keplerfs.work;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Keeps blocks in a few temporary files. Many channels share one spool, so that a channel needs no file descriptor.
 * Each file is encrypted with a key
 * that never leaves the memory, because the bucket may be encrypted. A file is deleted with its last block. Thread-safe.
 *
 * <p>The <i>place</i> of a block is one number:
 *
 * <pre>
 * bits 37-63  slot: the number of the file, and the position in it
 * bits 32-36  the binary logarithm of the length
 * bits  0-31  nonce: differs for each write to the file, so that no keystream is used twice
 * </pre>
 */
public final class Spool {
    /** The greatest length of a block. */
    public static final int BLOCK_BYTES = 64 << 10;

    /** No block has this place, because nonces begin at 1. */
    public static final long NOWHERE = 0;

    /** 256 MiB, which is the most disk space that one block can keep from being freed. */
    private static final int SLOTS_PER_FILE = 4096;

    private static final int SLOT_SHIFT = 37;
    private static final int LENGTH_SHIFT = 32;
    private static final int MOST_SLOTS = 1 << (Long.SIZE - SLOT_SHIFT);
    private static final long LAST_NONCE = (1L << LENGTH_SHIFT) - 1;
    private static final int COUNTER_BYTES = 16;

    private final @Nullable Path directory;
    private final Map<Integer, SlotFile> files = new HashMap<>();
    private final BitSet usedSlots = new BitSet();

    /** A block before and after the cipher. Empty while there is no file. */
    private byte[] plain = new byte[0];

    private byte[] encrypted = new byte[0];

    public Spool(@Nullable Path directory) {
        this.directory = directory;
    }

    public static int length(long place) {
        return 1 << ((place >>> LENGTH_SHIFT) & 0x1f);
    }

    private static int slot(long place) {
        return (int) (place >>> SLOT_SHIFT);
    }

    /** Returns the place of a block, whose length must be a power of two. */
    public synchronized long write(byte[] block) throws IOException {
        int slot = freeSlot();
        SlotFile file = files.get(slot / SLOTS_PER_FILE);
        if (file == null) {
            file = new SlotFile(directory);
            files.put(slot / SLOTS_PER_FILE, file);
        }
        if (plain.length == 0) {
            plain = new byte[BLOCK_BYTES];
            encrypted = new byte[BLOCK_BYTES];
        }
        usedSlots.set(slot);
        file.blocks++;
        long place = ((long) slot << SLOT_SHIFT)
                | ((long) Integer.numberOfTrailingZeros(block.length) << LENGTH_SHIFT)
                | ++file.writes;
        try {
            file.crypt(place, 0, block, block.length, encrypted);
            file.at(place, 0).write(encrypted, 0, block.length);
        } catch (IOException | RuntimeException failure) {
            free(place);
            throw failure;
        }
        return place;
    }

    /** The lowest one, so that later files become empty. A file that has used all its nonces takes no more blocks. */
    private int freeSlot() throws IOException {
        for (int slot = usedSlots.nextClearBit(0);
                slot < MOST_SLOTS;
                slot = usedSlots.nextClearBit((slot / SLOTS_PER_FILE + 1) * SLOTS_PER_FILE)) {
            SlotFile file = files.get(slot / SLOTS_PER_FILE);
            if (file == null || file.writes < LAST_NONCE) {
                return slot;
            }
        }
        throw new IOException("the temporary files have reached their limit of " + MOST_SLOTS + " blocks");
    }

    public synchronized void read(long place, int offset, ByteBuffer target, int length) throws IOException {
        SlotFile file = fileOf(place);
        int start = offset - offset % COUNTER_BYTES;
        int count = offset + length - start;
        file.at(place, start).readFully(encrypted, 0, count);
        file.crypt(place, start, encrypted, count, plain);
        target.put(plain, offset - start, length);
    }

    public synchronized void free(long place) {
        SlotFile file = fileOf(place);
        usedSlots.clear(slot(place));
        if (--file.blocks == 0) {
            files.remove(slot(place) / SLOTS_PER_FILE);
            file.delete();
        }
        if (files.isEmpty()) {
            plain = new byte[0];
            encrypted = plain;
        }
    }

    private SlotFile fileOf(long place) {
        return Objects.requireNonNull(files.get(slot(place) / SLOTS_PER_FILE));
    }

    /** No channel, because an interrupt would close that. */
    private static final class SlotFile {
        private final SecretKey key;
        private final Cipher cipher;
        private final File name;
        private final RandomAccessFile file;
        private final boolean isUnlinked;
        private int blocks;
        private long writes;

        SlotFile(@Nullable Path directory) throws IOException {
            name = (directory == null
                            ? Files.createTempFile("kepler-", ".blocks")
                            : Files.createTempFile(directory, "kepler-", ".blocks"))
                    .toFile();
            try {
                key = KeyGenerator.getInstance("AES").generateKey();
                cipher = Cipher.getInstance("AES/CTR/NoPadding");
                file = new RandomAccessFile(name, "rw");
            } catch (GeneralSecurityException missing) {
                throw new IllegalStateException("this JVM has no AES in counter mode", missing);
            } finally {
                isUnlinked = name.delete(); // So a crash leaves nothing. Windows refuses it.
            }
        }

        RandomAccessFile at(long place, int start) throws IOException {
            file.seek((long) (slot(place) % SLOTS_PER_FILE) * BLOCK_BYTES + start);
            return file;
        }

        /** Counter mode decrypts as it encrypts. */
        void crypt(long place, int start, byte[] from, int length, byte[] to) {
            ByteBuffer counter =
                    ByteBuffer.allocate(COUNTER_BYTES).putLong(place).putLong(start / COUNTER_BYTES);
            try {
                cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter.array()));
                cipher.doFinal(from, 0, length, to, 0);
            } catch (GeneralSecurityException impossible) {
                throw new IllegalStateException("counter mode takes any bytes", impossible);
            }
        }

        void delete() {
            try {
                file.close();
                if (!isUnlinked) {
                    Files.deleteIfExists(name.toPath());
                }
            } catch (IOException harmless) {
                // Nobody needs these bytes or has their key, and the channel that has freed the last block must not
                // fail.
            }
        }
    }
}
