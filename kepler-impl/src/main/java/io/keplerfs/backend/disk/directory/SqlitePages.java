package io.keplerfs.backend.disk.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Zeroes the bytes of a SQLite file that hold no data, and may hold deleted rows. SQLite never relies on them, so the database is
 * the same before and after each write, and after a torn one. An instance is valid while the file has all commits and does not change.
 *
 * <p>SQLite has no such command. {@code secure_delete} misses the copies that rows leave when they move between pages, and {@code
 * VACUUM} stops all writes while it copies the whole file. These are the unused bytes, see sqlite.org/fileformat2.html:
 *
 * <pre>
 * b-tree page          header | cell pointers | UNUSED | cells, and free blocks of (u16 next | u16 size | UNUSED)
 * last overflow page   u32 0 | end of the payload | UNUSED
 * freelist trunk page  u32 next | u32 count | count times u32 leaf | UNUSED
 * freelist leaf page   UNUSED
 * </pre>
 *
 * <p>A page that contradicts itself stays as it is, for the check of the tables to find.
 */
public final class SqlitePages {
    private static final int INDEX_INTERIOR = 2;
    private static final int TABLE_INTERIOR = 5;
    private static final int INDEX_LEAF = 10;
    private static final int TABLE_LEAF = 13;

    /** Below this number, no page that begins with the number of another one looks like a b-tree page. That is 128 GiB. */
    private static final int MAX_PAGES = INDEX_INTERIOR << 24;

    /** SQLite locks the bytes at this offset, and never uses their page. */
    private static final int LOCK_OFFSET = 1 << 30;

    private static final int FILE_HEADER_BYTES = 100;
    private static final int LOG_HEADER_BYTES = 32;
    private static final int FRAME_HEADER_BYTES = 24;

    private final Disk.InPlace file;
    private final int pageBytes;
    private final int count;
    private final boolean hasPointerMaps;
    private final BitSet trunks = new BitSet();
    private final BitSet leaves = new BitSet();

    /** Reads the header and the list of free pages. */
    public SqlitePages(Disk.InPlace file, int pageBytes) throws IOException {
        this.file = file;
        this.pageBytes = pageBytes;
        ByteBuffer header = file.read(0, FILE_HEADER_BYTES);
        this.count = header.getInt(28);
        this.hasPointerMaps = header.getInt(52) != 0;
        if (header.getChar(16) != pageBytes || header.get(20) != 0 || count < 1 || count >= MAX_PAGES) {
            throw new IOException("meta.db cannot be wiped: it has " + count + " pages of " + (int) header.getChar(16)
                    + " bytes with " + header.get(20) + " reserved ones");
        }
        readFreelist(header.getInt(32), header.getInt(36));
    }

    private void readFreelist(int firstTrunk, int expected) throws IOException {
        for (int trunk = firstTrunk; trunk != 0; ) {
            addFree(trunks, trunk);
            ByteBuffer page = read(trunk);
            int entries = page.getInt(4);
            requireSoundFreelist(entries >= 0 && entries <= pageBytes / 4 - 2);
            for (int i = 0; i < entries; i++) {
                addFree(leaves, page.getInt(8 + 4 * i));
            }
            trunk = page.getInt(0);
        }
        requireSoundFreelist(trunks.cardinality() + leaves.cardinality() == expected);
    }

    private void addFree(BitSet kind, int number) throws IOException {
        requireSoundFreelist(mayHoldRows(number) && !isFree(number));
        kind.set(number);
    }

    private static void requireSoundFreelist(boolean isSound) throws IOException {
        if (!isSound) {
            throw new IOException("meta.db cannot be wiped: its list of free pages is damaged. Check the disk");
        }
    }

    /** Pages are numbered from 1. */
    public int count() {
        return count;
    }

    /** The numbers of the pages that a write-ahead log has. It may name pages of earlier commits too. */
    public static BitSet pagesIn(Disk.InPlace log, int pageBytes) throws IOException {
        BitSet pages = new BitSet();
        int frameBytes = FRAME_HEADER_BYTES + pageBytes;
        for (long at = LOG_HEADER_BYTES, end = log.length(); at + frameBytes <= end; at += frameBytes) {
            int number = log.read(at, Integer.BYTES).getInt();
            if (number > 0 && number < MAX_PAGES) {
                pages.set(number);
            }
        }
        return pages;
    }

    /** Brings these pages into the cache of the system. The file may change meanwhile. */
    public static void prefetch(Disk.InPlace file, int pageBytes, int from, int to) throws IOException {
        long end = Math.min(file.length(), (to - 1L) * pageBytes);
        for (long at = (from - 1L) * pageBytes; at + pageBytes <= end; at += pageBytes) {
            if (at != LOCK_OFFSET) {
                file.read(at, 1);
            }
        }
    }

    /** Wipes a page, and the overflow pages of its cells. Writes only those that change. */
    public void wipe(int number) throws IOException {
        if (!mayHoldRows(number)) {
            return;
        }
        ByteBuffer page = read(number);
        if (leaves.get(number)) {
            zeroFrom(number, page, 0);
        } else if (trunks.get(number)) {
            zeroFrom(number, page, 8 + 4 * page.getInt(4));
        } else {
            wipeTreePage(number, page);
        }
    }

    /** The first page has only the schema. */
    private boolean mayHoldRows(int number) {
        int lockPage = LOCK_OFFSET / pageBytes + 1;
        int pagesPerMap = pageBytes / 5 + 1;
        int map = (number - 2) / pagesPerMap * pagesPerMap + 2;
        boolean isMap = hasPointerMaps && number == (map == lockPage ? map + 1 : map);
        return number > 1 && number <= count && number != lockPage && !isMap;
    }

    private boolean isFree(int number) {
        return trunks.get(number) || leaves.get(number);
    }

    /**
     * A row or a key on a b-tree page.
     *
     * @param overflowBytes the part of its payload on other pages. The last four bytes of the cell then name the first of them
     */
    private record Cell(int start, int end, long overflowBytes) {}

    private void wipeTreePage(int number, ByteBuffer page) throws IOException {
        int type = page.get(0);
        if (type != INDEX_INTERIOR && type != TABLE_INTERIOR && type != INDEX_LEAF && type != TABLE_LEAF) {
            return;
        }
        int pointers = type == INDEX_LEAF || type == TABLE_LEAF ? 8 : 12;
        Cell[] cells = new Cell[page.getChar(3)];
        BitSet unused = new BitSet(pageBytes);
        try {
            Arrays.setAll(cells, i -> cellAt(page, page.getChar(pointers + 2 * i)));
            unused.set(pointers + 2 * cells.length, page.getChar(5));
            int blockHeaders = 0;
            for (int block = page.getChar(1), last = 0; block > last; last = block, block = page.getChar(block)) {
                unused.set(block + 4, block + page.getChar(block + 2));
                blockHeaders += 4;
            }
            if (!addsUp(cells, unused, pointers + 2 * cells.length + blockHeaders + Byte.toUnsignedInt(page.get(7)))) {
                return;
            }
        } catch (IndexOutOfBoundsException damaged) {
            return;
        }
        zero(number, page, unused);
        for (Cell cell : cells) {
            if (cell.overflowBytes > 0) {
                wipeOverflow(page.getInt(cell.end - 4), cell.overflowBytes);
            }
        }
    }

    /** Whether no cell has an unused byte, and the parts fill the page exactly. */
    private boolean addsUp(Cell[] cells, BitSet unused, int otherBytes) {
        int sum = otherBytes + unused.cardinality();
        for (Cell cell : cells) {
            int nextUnused = unused.nextSetBit(cell.start);
            if (cell.end > (nextUnused < 0 ? pageBytes : nextUnused)) {
                return false;
            }
            sum += cell.end - cell.start;
        }
        return sum == pageBytes && unused.length() <= pageBytes;
    }

    private Cell cellAt(ByteBuffer page, int start) {
        int type = page.get(0);
        int at = type == INDEX_LEAF || type == TABLE_LEAF ? start : start + 4;
        if (type == TABLE_INTERIOR) {
            return new Cell(start, behindVarint(page, at), 0);
        }
        long payload = 0;
        for (int end = behindVarint(page, at); at < end; at++) {
            payload = (payload << 7) | (page.get(at) & 0x7f);
        }
        at = type == TABLE_LEAF ? behindVarint(page, at) : at;
        int most = type == TABLE_LEAF ? pageBytes - 35 : (pageBytes - 12) * 64 / 255 - 23;
        if (payload <= most) {
            return new Cell(start, Math.max(start + 4, at + (int) payload), 0);
        }
        int least = (pageBytes - 12) * 32 / 255 - 23;
        int fitting = least + (int) ((payload - least) % (pageBytes - 4));
        int local = fitting <= most ? fitting : least;
        return new Cell(start, at + local + 4, payload - local);
    }

    private static int behindVarint(ByteBuffer page, int start) {
        int last = start;
        while (last < start + 8 && page.get(last) < 0) {
            last++;
        }
        return last + 1;
    }

    private void wipeOverflow(int first, long bytes) throws IOException {
        int number = first;
        long left = bytes;
        for (int step = 0; step < count && mayHoldRows(number) && !isFree(number); step++) {
            ByteBuffer page = read(number);
            if (left <= pageBytes - 4) {
                if (page.getInt(0) == 0) {
                    zeroFrom(number, page, 4 + (int) left);
                }
                return;
            }
            left -= pageBytes - 4;
            number = page.getInt(0);
        }
    }

    private ByteBuffer read(int number) throws IOException {
        return file.read((number - 1L) * pageBytes, pageBytes);
    }

    private void zeroFrom(int number, ByteBuffer page, int firstUnused) throws IOException {
        BitSet unused = new BitSet(pageBytes);
        unused.set(firstUnused, pageBytes);
        zero(number, page, unused);
    }

    private void zero(int number, ByteBuffer page, BitSet unused) throws IOException {
        byte[] wiped = new byte[pageBytes];
        page.get(0, wiped);
        for (int from = unused.nextSetBit(0); from >= 0; ) {
            int to = unused.nextClearBit(from);
            Arrays.fill(wiped, from, to, (byte) 0);
            from = unused.nextSetBit(to);
        }
        if (!page.equals(ByteBuffer.wrap(wiped))) {
            file.write((number - 1L) * pageBytes, wiped);
        }
    }
}
