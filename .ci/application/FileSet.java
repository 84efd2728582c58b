import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Files that follow from a seed, so that each JVM knows them without being told. The id of a file decides its name, its size and its
 * {@linkplain Contents bytes}.
 *
 * @param folder ends with a slash
 * @param sizeBytes the mean size
 * @param writers the number of threads that write the files, in all JVMs together
 */
record FileSet(String folder, long seed, int sizeBytes, int writers, int filesEach) {
    int count() {
        return writers * filesEach;
    }

    long id(int writer, int number) {
        return new SplittableRandom(seed + ((long) writer << 32) + number).nextLong();
    }

    long id(int index) {
        return id(index % writers, index / writers);
    }

    String key(long id) {
        return folder + Long.toUnsignedString(id, 36) + "-file".repeat((int) (id >>> 8) & 7) + ".bin";
    }

    List<String> keys() {
        return IntStream.range(0, count()).mapToObj(index -> key(id(index))).toList();
    }
}
