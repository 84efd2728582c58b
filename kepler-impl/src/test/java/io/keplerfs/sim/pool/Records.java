package io.keplerfs.sim.pool;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.primitives.Bytes;
import io.keplerfs.PartInfo;
import io.keplerfs.sim.whole.World;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes and reads the contents of the pool. A file is a row of records, and each change brings a record that no other one has. */
final class Records {
    static final int SHORTEST = 16;

    private static final int START = Integer.MIN_VALUE;

    private final World world;
    private final List<byte[]> records = new ArrayList<>();
    /** The records behind which each one was read. */
    private final SetMultimap<Integer, Integer> predecessors = HashMultimap.create();
    /** The longest text that was read under each keystream, by the first bytes of that. */
    private final Map<ByteBuffer, byte[]> textsByKeystream = new HashMap<>();

    Records(World world) {
        this.world = world;
    }

    /** Returns the number of a new record, which has so many bytes of its own and then the given ones. */
    int add(int ownBytes, byte[] tail) {
        byte[] own = new byte[ownBytes];
        world.random.nextBytes(own);
        ByteBuffer.wrap(own).putInt(records.size());
        records.add(Bytes.concat(own, tail));
        return records.size() - 1;
    }

    byte[] bytesOf(List<Integer> content) {
        return Bytes.concat(content.stream().map(records::get).toArray(byte[][]::new));
    }

    /** Returns the records of what a read has found. It must consist of whole records, and have none twice. */
    List<Integer> parse(byte[] bytes, FilePair pair) {
        List<Integer> content = new ArrayList<>();
        for (int at = 0; at < bytes.length; ) {
            int number =
                    bytes.length - at < SHORTEST ? -1 : ByteBuffer.wrap(bytes).getInt(at);
            if (number < 0 || number >= records.size() || !hasAt(bytes, at, records.get(number))) {
                world.violation("wrong bytes: " + pair + " has no record at byte " + at + pair.history());
                break;
            } else if (content.contains(number)) {
                world.violation("a change has happened twice: record " + number + " of " + pair + pair.history());
            }
            predecessors.put(number, lastOf(content));
            content.add(number);
            at += records.get(number).length;
        }
        return List.copyOf(content);
    }

    /** Whether the reads allow that this record was appended to that content. It keeps the search from trying each order of appends. */
    boolean mayFollow(List<Integer> content, int record) {
        return predecessors.containsEntry(record, lastOf(content));
    }

    boolean wasRead(int record) {
        return predecessors.containsKey(record);
    }

    private static int lastOf(List<Integer> content) {
        return content.isEmpty() ? START : content.get(content.size() - 1);
    }

    /** No keystream may encrypt two different texts. */
    void checkKeystreams(byte[] content, byte[] stored, List<PartInfo> parts, FilePair pair) {
        int start = 0;
        for (long size : parts.isEmpty()
                ? List.of((long) content.length)
                : parts.stream().map(PartInfo::sizeBytes).toList()) {
            byte[] keystream = new byte[SHORTEST];
            for (int at = 0; at < Math.min(size, SHORTEST); at++) {
                keystream[at] = (byte) (content[start + at] ^ stored[start + at]);
            }
            byte[] text = Arrays.copyOfRange(content, start, start + (int) size);
            byte[] before = size < SHORTEST ? text : textsByKeystream.getOrDefault(ByteBuffer.wrap(keystream), text);
            if (!hasAt(before, 0, text) && !hasAt(text, 0, before)) {
                world.violation("a keystream is used twice: at byte " + start + " of " + pair + pair.history());
            }
            textsByKeystream.put(ByteBuffer.wrap(keystream), text.length > before.length ? text : before);
            start += (int) size;
        }
    }

    private static boolean hasAt(byte[] all, int at, byte[] part) {
        return all.length - at >= part.length && Arrays.equals(all, at, at + part.length, part, 0, part.length);
    }

    static String describe(@Nullable List<Integer> content) {
        return content == null || content.size() <= 12
                ? String.valueOf(content)
                : content.subList(0, 3) + ".." + content.subList(content.size() - 8, content.size());
    }
}
