package io.keplerfs.node.salvage;

import io.keplerfs.BucketSettings;
import io.keplerfs.backend.disk.OfflineDirectory;
import io.keplerfs.backend.disk.OfflineDirectory.Place;
import io.keplerfs.cluster.register.value.RegisterValue;
import io.keplerfs.cluster.view.View;
import io.keplerfs.files.lookup.SalvagedVersionReader;
import io.keplerfs.spi.RegisterKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest readable copy of a register in several directories. For one thread at a time.
 *
 * <p>Copies are sorted by ballot. Of equal ones, a copy with a checksum comes first. A damaged copy is noted and removed, and the
 * next one replaces it.
 */
final class RegisterCopies {
    private final RegisterKey key;
    private final List<Copy> copies = new ArrayList<>(2);
    private final List<RegisterCopies> alternatives = new ArrayList<>(0);
    private String damage = "";
    private boolean older;

    /** Reads the bytes of one copy. */
    @FunctionalInterface
    interface Reader {
        byte[] value(Place copy) throws IOException;
    }

    private record Copy(OfflineDirectory source, Place place, Reader reader) {
        boolean isBetterThan(Copy other) {
            int newer = place.ballot().compareTo(other.place.ballot());
            return newer > 0 || (newer == 0 && place.file() != null && other.place.file() == null);
        }
    }

    RegisterCopies(RegisterKey key) {
        this.key = key;
    }

    RegisterKey key() {
        return key;
    }

    void add(OfflineDirectory source, List<Place> places, Reader reader) {
        for (Place place : places) {
            Copy added = new Copy(source, place, reader);
            int at = copies.size();
            while (at > 0 && added.isBetterThan(copies.get(at - 1))) {
                at--;
            }
            copies.add(at, added);
        }
    }

    boolean areAllIn(List<OfflineDirectory> sources) {
        return copies.stream().allMatch(copy -> sources.contains(copy.source));
    }

    /** Adds other copies after these, so that they are used only if none of these can be read. */
    RegisterCopies before(@Nullable RegisterCopies others) {
        if (others != null) {
            copies.addAll(others.copies);
        }
        return this;
    }

    /** Adds another value that a node has set aside for this register. Neither need contain the other. */
    void addAlternative(RegisterCopies other) {
        alternatives.add(other);
    }

    /** These copies, and then the alternatives. */
    List<RegisterCopies> withAlternatives() {
        return Stream.concat(Stream.of(this), alternatives.stream()).toList();
    }

    /** Newest readable version of a file. Empty if there is none, and {@link #damage} then has the reason. */
    Optional<SalvagedVersionReader> version() {
        return best(this::checked);
    }

    /** Whether the newest readable copy is not deleted. Empty if no copy can be read. */
    Optional<Boolean> isLive() {
        return best(SalvagedVersionReader::isLive);
    }

    /** The settings in the newest readable copy of a bucket's record. Empty if there is none, or if the bucket is deleted. */
    Optional<BucketSettings> settings() {
        return best(SalvagedVersionReader::settings).flatMap(settings -> settings);
    }

    /** The newest readable copy of any register. */
    Optional<RegisterValue> value() {
        return best(RegisterValue::decode);
    }

    /** The newest readable copy of a register that decides a view. */
    Optional<View> view() {
        return best(bytes -> Optional.of(RegisterValue.decode(bytes))
                        .filter(value -> !value.absent())
                        .map(value -> View.fromBytes(value.payload())))
                .flatMap(view -> view);
    }

    private <T> Optional<T> best(Function<byte[], T> decode) {
        Iterator<Copy> remaining = copies.iterator();
        @Nullable Copy damaged = null;
        while (remaining.hasNext()) {
            Copy copy = remaining.next();
            try {
                T decoded = decode.apply(copy.reader.value(copy.place));
                older |= damaged != null && damaged.place.ballot().compareTo(copy.place.ballot()) > 0;
                return Optional.of(decoded);
            } catch (IOException | RuntimeException failure) {
                // Damaged bytes without a checksum can fail in any part of the parser.
                damage = String.valueOf(failure.getMessage());
                copy.source.note("a copy of " + key.bucket() + "/" + key.key() + " is damaged: " + damage);
                damaged = damaged == null ? copy : damaged;
                remaining.remove();
            }
        }
        return Optional.empty();
    }

    /** Parses all of a version now, so that later calls cannot fail. */
    private SalvagedVersionReader checked(byte[] value) {
        SalvagedVersionReader version = SalvagedVersionReader.of(key, value);
        if (!version.isDeleted()) {
            version.info();
        }
        return version;
    }

    /** Whether a read has found the newest version damaged in every source, and has taken an older one. */
    boolean isOlder() {
        return older;
    }

    String damage() {
        return damage;
    }
}
