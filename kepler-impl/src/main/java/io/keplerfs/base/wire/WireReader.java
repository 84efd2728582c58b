package io.keplerfs.base.wire;

import com.google.common.base.Utf8;
import com.google.common.collect.ImmutableMap;
import io.keplerfs.spi.Ballot;
import io.keplerfs.spi.Pin;
import io.keplerfs.spi.RegisterKey;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.VersionId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/**
 * Reads values from bytes of a peer or a disk. {@link WireWriter} draws their formats. Each length is compared with the
 * remaining bytes before memory is allocated for it. Throws only {@link MalformedMessageException}.
 */
public final class WireReader {
    /** No stored value has a longer list, and no message: entries of 16 bytes would fill the largest head. */
    private static final int MAX_ENTRIES = 1 << 18;

    private static final int FIRST_CAPACITY = 1024;

    private final ByteBuffer bytes;

    /** Reads between position and limit. The position of the given buffer does not change. */
    public WireReader(ByteBuffer bytes) {
        this.bytes = bytes.slice();
    }

    public WireReader(byte[] bytes) {
        this.bytes = ByteBuffer.wrap(bytes);
    }

    public int u8() {
        need(1);
        return bytes.get() & 0xff;
    }

    public boolean bool() {
        int value = u8();
        if (value > 1) {
            throw new MalformedMessageException("a boolean is 0 or 1, not " + value);
        }
        return value == 1;
    }

    public int uint() {
        long value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            int group = u8();
            value |= (long) (group & 0x7f) << shift;
            if (group < 0x80) {
                if (value > Integer.MAX_VALUE) {
                    throw new MalformedMessageException("uint is too large: " + value);
                }
                return (int) value;
            }
        }
        throw new MalformedMessageException("uint has more than 5 bytes");
    }

    public long ulong() {
        long value = 0;
        for (int shift = 0; shift < 63; shift += 7) {
            int group = u8();
            value |= (long) (group & 0x7f) << shift;
            if (group < 0x80) {
                return value;
            }
        }
        throw new MalformedMessageException("ulong has more than 9 bytes");
    }

    public long int64() {
        need(Long.BYTES);
        return bytes.getLong();
    }

    public byte[] bytes() {
        return raw(uint());
    }

    /** As {@link #bytes}, without a copy. The result is valid for as long as the bytes of this reader are. */
    public ByteBuffer view() {
        int length = uint();
        need(length);
        ByteBuffer view = bytes.slice(bytes.position(), length);
        bytes.position(bytes.position() + length);
        return view;
    }

    public byte[] raw(int length) {
        need(length);
        if (bytes.hasArray()) {
            int start = skipInArray(length);
            return Arrays.copyOfRange(bytes.array(), start, start + length);
        }
        byte[] value = new byte[length];
        bytes.get(value);
        return value;
    }

    public String text() {
        int length = uint();
        need(length);
        return bytes.hasArray() ? decode(bytes.array(), skipInArray(length), length) : decode(raw(length), 0, length);
    }

    /** Returns the index in the array at which the skipped bytes begin. */
    private int skipInArray(int length) {
        int position = bytes.position();
        bytes.position(position + length);
        return bytes.arrayOffset() + position;
    }

    /** The JDK replaces malformed bytes, so a text without the replacement character needs no further check. */
    private static String decode(byte[] encoded, int start, int length) {
        String text = new String(encoded, start, length, StandardCharsets.UTF_8);
        if (text.indexOf('\uFFFD') >= 0 && !Utf8.isWellFormed(encoded, start, length)) {
            throw new MalformedMessageException("text of " + length + " bytes is not UTF-8");
        }
        return text;
    }

    public UUID uuid() {
        return new UUID(int64(), int64());
    }

    public Map<String, String> pairs() {
        int count = count();
        if (count == 0) {
            return Map.of();
        }
        Map<String, String> pairs = new HashMap<>();
        for (int left = count; left > 0; left--) {
            pairs.put(text(), text());
        }
        return pairs;
    }

    public NodeId node() {
        return new NodeId(uuid());
    }

    public VersionId version() {
        return new VersionId(uuid());
    }

    public ChunkId chunk() {
        return ChunkId.ofHash(raw(ChunkId.BYTES));
    }

    public Ballot ballot() {
        return new Ballot(int64(), node());
    }

    public NodeAddress address() {
        return value(() -> new NodeAddress(text(), uint(), uint(), uint()));
    }

    public RegisterKey register() {
        return value(() -> new RegisterKey(text(), uint(), text()));
    }

    /** Reads a list. It grows with the elements that are really there. */
    public <T> List<T> list(Function<WireReader, T> element) {
        int count = count();
        List<T> values = new ArrayList<>(Math.min(count, FIRST_CAPACITY));
        for (int i = 0; i < count; i++) {
            values.add(value(() -> element.apply(this)));
        }
        return values;
    }

    /** Reads a list of entries, whose keys differ. */
    public <K, V> Map<K, V> map(Function<WireReader, K> key, Function<WireReader, V> value) {
        List<Map.Entry<K, V>> entries = list(entry -> Map.entry(key.apply(entry), value.apply(entry)));
        return value(() -> ImmutableMap.copyOf(entries));
    }

    /** Each entry takes at least one byte. */
    private int count() {
        int count = uint();
        need(count);
        if (count > MAX_ENTRIES) {
            throw new MalformedMessageException("a list of " + count + " entries, allowed are " + MAX_ENTRIES);
        }
        return count;
    }

    public Pin pin() {
        return value(() -> new Pin(version(), text(), text()));
    }

    public <T> Optional<T> optional(Function<WireReader, T> element) {
        return bool() ? Optional.of(value(() -> element.apply(this))) : Optional.empty();
    }

    /** Reads the number of a format, which must be this one. */
    public WireReader format(String what, int known) {
        int format = u8();
        if (format != known) {
            throw new MalformedMessageException(what + " format " + format + ", this version reads " + known);
        }
        return this;
    }

    /** Reads a constant of an enum by its ordinal. */
    public <E extends Enum<E>> E constant(Class<E> type) {
        return oneOf(type.getSimpleName(), Arrays.asList(type.getEnumConstants()));
    }

    /** Reads one of these values by its position. */
    public <T> T oneOf(String what, List<T> values) {
        int position = u8();
        if (position >= values.size()) {
            throw new MalformedMessageException(what + " has no constant " + position);
        }
        return values.get(position);
    }

    /** Creates a value. If its constructor refuses the arguments, the message is malformed. */
    public <T> T value(java.util.function.Supplier<T> construction) {
        try {
            return construction.get();
        } catch (IllegalArgumentException refused) {
            throw new MalformedMessageException(String.valueOf(refused.getMessage()));
        }
    }

    public int remaining() {
        return bytes.remaining();
    }

    /** Must be the last call. Remaining bytes mean that reader and writer disagree. */
    public void end() {
        if (bytes.hasRemaining()) {
            throw new MalformedMessageException(bytes.remaining() + " bytes too many");
        }
    }

    private void need(int length) {
        if (length < 0 || length > bytes.remaining()) {
            throw new MalformedMessageException(length + " bytes announced, " + bytes.remaining() + " left");
        }
    }
}
