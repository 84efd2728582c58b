import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.MirrorCopy;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.junit.KeplerTestCluster;
import io.keplerfs.junit.S3Access;
import io.keplerfs.values.Target;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Mirrors a bucket to the S3 endpoint of another node, restores it, and names the version of OkHttp that has done so. */
public final class Backup {
    private static final int SECONDS = 60;

    private Backup() {}

    public static void main(String[] arguments) throws Exception {
        byte[] content = new byte[3 << 20];
        new Random(1).nextBytes(content);
        try (KeplerTestCluster offsite = KeplerTestCluster.startWithS3(1)) {
            offsite.cluster().createBucket("copy");
            S3Access s3 = offsite.s3();
            Target target = Target.s3("offsite", s3.endpoint().toString(), s3.keyId(), s3.secret())
                    .withBucket("copy");
            try (KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("a", InMemoryNetwork.create())
                    .targets(List.of(target))
                    .build())) {
                node.cluster().createBucket("files").put("a/../b", content);
                Mirrors mirrors = ClusterAdmin.of(node.cluster()).mirrors();
                mirrors.add("files", "offsite", MirrorOptions.defaults().withHistory(false));
                for (int waited = 0; mirrors.list().get(0).lag().isEmpty(); waited++) {
                    if (waited == SECONDS) {
                        throw new IllegalStateException("the mirror does not finish: " + mirrors.list());
                    }
                    Thread.sleep(1000);
                }
                try (MirrorCopy copy = MirrorCopy.open(node.cluster(), "restored", target)) {
                    copy.restore(MirrorCopy.RestoreOptions.defaults(), finding -> {});
                }
                boolean isSame = Arrays.equals(node.cluster().bucket("restored").get("a/../b"), content);
                String version = (String)
                        Class.forName("okhttp3.OkHttp").getField("VERSION").get(null);
                System.out.println(isSame ? "restored with OkHttp " + version.charAt(0) : "other content");
            }
        }
    }
}
