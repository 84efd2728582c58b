import io.keplerfs.disk.*;
import io.keplerfs.spi.*;
import io.keplerfs.values.*;
import java.nio.file.Path;
import java.util.UUID;

/** Wrote the content of schema-11.zip, with kepler.jar of commit 11be4bb1 on the class path. */
class MakeSchema11 {
    public static void main(String[] args) throws Exception {
        Ballot ballot = new Ballot(5, new NodeId(new UUID(1, 2)));
        try (Store store = DiskStore.open(
                new DiskOptions(Path.of(args[0]), "node-a", false, Thread::new, 1, UUID::randomUUID, () -> 1))) {
            store.write(tables -> {
                        for (int i = 0; i < 300; i++) {
                            byte[] value = ("value " + i + ".".repeat(i % 2 * 2_000)).getBytes();
                            tables.putRegister(
                                    new RegisterRow(key(i), ballot, ballot, value, new byte[] {5}, i % 5 > 0));
                        }
                        return true;
                    })
                    .join();
            store.write(tables -> {
                        tables.removeRegister(key(7));
                        tables.putPendingWrite(
                                new PendingWriteRow(key(1), new VersionId(new UUID(0, 1)), ballot, new byte[] {7}));
                        return true;
                    })
                    .join();
        }
    }

    static RegisterKey key(int i) {
        return new RegisterKey("photos", i % 3, "key-" + i);
    }
}
