package io.keplerfs.nio;

import java.lang.invoke.MethodHandles;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Optional;

/**
 * Makes file channels that override {@code map(mode, offset, size, arena)}, if the running JDK has that method.
 *
 * <p>A compiler for Java 17 cannot name its types, and a multi-release jar would need two JDKs for every build. So this class writes the
 * class file of one small subclass:
 *
 * <pre>
 * class ArenaFileChannel extends BucketFileChannel {
 *     ArenaFileChannel(OpenFile file) { super(file); }
 *     public MemorySegment map(MapMode mode, long offset, long size, Arena arena) {
 *         return (MemorySegment) mapInArena(mode, offset, size, arena);
 *     }
 * }
 * </pre>
 */
final class ArenaChannels {

    private static final Optional<Constructor<?>> SUBCLASS = Segments.MAP.flatMap(ArenaChannels::define);

    private ArenaChannels() {}

    static BucketFileChannel newChannel(OpenFile file) {
        try {
            return SUBCLASS.isEmpty()
                    ? new BucketFileChannel(file)
                    : (BucketFileChannel) SUBCLASS.get().newInstance(file);
        } catch (ReflectiveOperationException impossible) {
            throw new LinkageError("the constructor only sets a field", impossible);
        }
    }

    /** Empty where no class can be defined, as in a native image. The method of the JDK then says that it is unsupported. */
    private static Optional<Constructor<?>> define(Method map) {
        try {
            return Optional.of(MethodHandles.lookup()
                    .defineHiddenClass(classFile(map), true)
                    .lookupClass()
                    .getDeclaredConstructor(OpenFile.class));
        } catch (ReflectiveOperationException | RuntimeException | Error refused) {
            System.getLogger(ArenaChannels.class.getName())
                    .log(System.Logger.Level.WARNING, "the files of a bucket cannot be mapped with an Arena", refused);
            return Optional.empty();
        }
    }

    private static byte[] classFile(Method map) {
        String name = BucketFileChannel.class.getPackageName() + ".ArenaFileChannel";
        ClassFileWriter file = new ClassFileWriter(name, BucketFileChannel.class, List.of(OpenFile.class));
        file.override(map)
                .pushArguments()
                .call("mapInArena", FileChannel.MapMode.class, long.class, long.class, Object.class);
        return file.toBytes();
    }
}
