package io.keplerfs.nio.content;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * Holds blocks of a file by their index: those that were written last in memory, and the others in a temporary file. That file is
 * encrypted with a key that never leaves the memory, because the bucket may be encrypted.
 *
 * <p>Thread-safe, because a put that has timed out may still read.
 */
final class LocalBlocks implements Closeable {
    /** What a node reads and checks at least. */
    static final int BLOCK_BYTES = 64 << 10;

    private static final int COUNTER_BYTES = 16;

    private final int mostInMemory;

    /** In the order of their last write. */
    private final Map<Long, byte[]> inMemory = new LinkedHashMap<>();

    /** A block that is in memory too keeps its place, whose bytes are then outdated. */
    private final Map<Long, Slot> inFile = new HashMap<>();

    private @Nullable Spool spool;

    /** @param nonce differs for each write to the file, so that no keystream is used twice */
    private record Slot(long offset, long nonce) {}

    LocalBlocks(int memoryBytes) {
        this.mostInMemory = memoryBytes / BLOCK_BYTES;
    }

    synchronized boolean has(long index) {
        return inMemory.containsKey(index) || inFile.containsKey(index);
    }

    /** Copies bytes of a block that it has. */
    synchronized void read(long index, int offset, ByteBuffer target, int length) throws IOException {
        byte[] block = inMemory.get(index);
        if (block != null) {
            target.put(block, offset, length);
        } else {
            int start = offset - offset % COUNTER_BYTES;
            target.put(fromFile(index, start, offset + length - start), offset - start, length);
        }
    }

    /** Returns a block that it has. The caller may change it, until it calls any other method. */
    synchronized byte[] edit(long index) throws IOException {
        byte[] block = inMemory.remove(index);
        return put(index, block == null ? fromFile(index, 0, BLOCK_BYTES) : block);
    }

    /** Adds a block, and returns it as {@link #edit} does. */
    synchronized byte[] put(long index, byte[] block) throws IOException {
        if (inMemory.size() == mostInMemory) {
            Map.Entry<Long, byte[]> oldest = inMemory.entrySet().iterator().next();
            toFile(oldest.getKey(), oldest.getValue());
            inMemory.remove(oldest.getKey());
        }
        inMemory.put(index, block);
        return block;
    }

    /** Removes the blocks from the first index to below the second. */
    synchronized void remove(long from, long to) throws IOException {
        inMemory.keySet().removeIf(index -> index >= from && index < to);
        inFile.keySet().removeIf(index -> index >= from && index < to);
        if (inFile.isEmpty() && spool != null) {
            Spool unused = spool;
            spool = null;
            unused.close();
        }
    }

    @Override
    public void close() throws IOException {
        remove(0, Long.MAX_VALUE);
    }

    private void toFile(long index, byte[] block) throws IOException {
        if (spool == null) {
            spool = new Spool();
        }
        Slot old = inFile.get(index);
        inFile.put(index, spool.write(old == null ? spool.file.length() : old.offset, block));
    }

    private byte[] fromFile(long index, int start, int length) throws IOException {
        Slot slot = inFile.get(index);
        if (slot == null || spool == null) {
            throw new ClosedChannelException();
        }
        return spool.read(slot, start, length);
    }

    /** No channel, because an interrupt would close that. */
    private static final class Spool implements Closeable {
        private final SecretKey key;
        private final Cipher cipher;
        private final File name;
        private final RandomAccessFile file;
        private final boolean isUnlinked;
        private long writes;

        Spool() throws IOException {
            try {
                key = KeyGenerator.getInstance("AES").generateKey();
                cipher = Cipher.getInstance("AES/CTR/NoPadding");
            } catch (GeneralSecurityException missing) {
                throw new IllegalStateException("this JVM has no AES in counter mode", missing);
            }
            name = Files.createTempFile("kepler-", ".blocks").toFile();
            try {
                file = new RandomAccessFile(name, "rw");
            } finally {
                isUnlinked = name.delete(); // So a crash leaves nothing. Windows refuses it.
            }
        }

        Slot write(long offset, byte[] block) throws IOException {
            Slot slot = new Slot(offset, ++writes);
            file.seek(offset);
            file.write(crypt(slot, 0, block));
            return slot;
        }

        byte[] read(Slot slot, int start, int length) throws IOException {
            byte[] stored = new byte[length];
            file.seek(slot.offset + start);
            file.readFully(stored);
            return crypt(slot, start, stored);
        }

        /** Counter mode decrypts as it encrypts. */
        private byte[] crypt(Slot slot, int start, byte[] bytes) {
            ByteBuffer counter =
                    ByteBuffer.allocate(COUNTER_BYTES).putLong(slot.nonce).putLong(start / COUNTER_BYTES);
            try {
                cipher.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(counter.array()));
                return cipher.doFinal(bytes);
            } catch (GeneralSecurityException impossible) {
                throw new IllegalStateException("counter mode takes any bytes", impossible);
            }
        }

        @Override
        public void close() throws IOException {
            file.close();
            if (!isUnlinked) {
                Files.deleteIfExists(name.toPath());
            }
        }
    }
}
