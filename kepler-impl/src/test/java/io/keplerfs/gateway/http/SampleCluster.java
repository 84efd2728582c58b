package io.keplerfs.gateway.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.reflect.TypeToken;
import io.keplerfs.Bucket;
import io.keplerfs.BucketInfo;
import io.keplerfs.BucketPage;
import io.keplerfs.BucketSettings;
import io.keplerfs.Change;
import io.keplerfs.ChangePage;
import io.keplerfs.ClusterStatus;
import io.keplerfs.Conflict;
import io.keplerfs.ConflictPage;
import io.keplerfs.Durability;
import io.keplerfs.FileInfo;
import io.keplerfs.FileVersion;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListPage;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import io.keplerfs.Notes;
import io.keplerfs.PartInfo;
import io.keplerfs.PartLayout;
import io.keplerfs.PartUploadInfo;
import io.keplerfs.PartUploadPage;
import io.keplerfs.Receipt;
import io.keplerfs.VersionPage;
import io.keplerfs.admin.AccessKey;
import io.keplerfs.admin.AccessKeyPage;
import io.keplerfs.admin.ChunkReport;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.RepairReport;
import io.keplerfs.admin.RepairStatus;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.UpgradeStatus;
import io.keplerfs.admin.User;
import io.keplerfs.admin.ViewStatus;
import io.keplerfs.inner.InnerBucket;
import io.keplerfs.inner.OwnProxy;
import io.keplerfs.values.Backlog;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.Contact;
import io.keplerfs.values.JobProgress;
import io.keplerfs.values.MemberState;
import io.keplerfs.values.NodeAddress;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.Priority;
import io.keplerfs.values.RepairJob;
import io.keplerfs.values.VersionId;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A cluster that answers each call with a fixed value of the type that the call returns. */
final class SampleCluster implements OwnProxy {
    static final String UPLOAD_ID = "0123456789abcdef".repeat(2);
    static final ChunkId CHUNK = ChunkId.parse("ab".repeat(32));

    private static final NodeId ONE = new NodeId(new UUID(0, 1));
    private static final NodeId TWO = new NodeId(new UUID(0, 2));
    private static final VersionId VERSION = new VersionId(new UUID(7, 1));
    private static final Instant NOW = Instant.parse("2026-03-04T05:06:07.089Z");
    private static final Instant LATER = Instant.parse("2030-01-31T12:00:00Z");

    private final boolean full;
    private final List<Object> samples;

    /** @param full whether the values have all their optional parts, or none */
    SampleCluster(boolean full) {
        this.full = full;
        Notes notes = full
                ? new Notes("tag", Map.of("colour", "red"), new Hold(Hold.Mode.GOVERNANCE, LATER, true))
                : Notes.NONE;
        Map<String, String> metadata = full ? Map.of("owner", "Zoë <z@example.org>") : Map.of();
        Optional<Receipt> receipt = optional(new Receipt(Durability.ALL, 2, List.of(ONE, TWO), List.of(TWO)));
        FileInfo file =
                new FileInfo("box", "a/\"b\"\n", 1L << 40, VERSION, "text/plain", metadata, NOW, receipt, notes, full);
        FileVersion version = new FileVersion(file, !full, full);
        PartUploadInfo upload = new PartUploadInfo(
                "a",
                UPLOAD_ID,
                PartUploadInfo.State.COMPLETING,
                optional(new PartLayout(100_000_000)),
                "video/mp4",
                metadata,
                optional(LATER),
                NOW,
                notes);
        List<String> prefixes = optional("a/").stream().toList();
        BucketSettings settings = new BucketSettings(BucketSettings.Versioning.ON, true, Map.of("team", "x"));
        Stream<Object> ofFiles = Stream.of(
                file,
                version,
                upload,
                new ListPage(List.of(file), prefixes, optional("b")),
                new VersionPage(List.of(version), prefixes, optional("b"), optional(VERSION)),
                new ConflictPage(List.of(new Conflict(file, optional(VERSION), LATER)), optional("b")),
                new ChangePage(
                        List.of(new Change("a", VERSION, full, "c1", Optional.empty(), false)),
                        "c2",
                        !full,
                        Optional.empty()),
                new PartUploadPage(List.of(upload), optional("b")),
                new PartInfo(3, 5_000_000, full ? "cd".repeat(32) : "tag", receipt, NOW),
                new BucketInfo("box", NOW, full ? settings : BucketSettings.DEFAULTS));
        samples = Stream.concat(ofFiles, ofOperators()).toList();
    }

    private Stream<Object> ofOperators() {
        NodeAddress address = new NodeAddress("10.0.0.1", 3000, 4000, 5000);
        Optional<Contact> contact = optional(new Contact(Duration.ofMillis(420), optional(Duration.ofNanos(15_000))));
        Member member = new Member(ONE, "a", "east", 2, address, MemberState.SUSPECT, 3, full, 0.25, 12, -1, contact);
        NodeHealth health = new NodeHealth(true, full, 1, false, "a reason", "");
        ChunkReport.Need need = new ChunkReport.Need(VERSION, "box", "a", ChunkReport.Need.State.INTENT, NOW);
        ChunkReport.Copy copy = new ChunkReport.Copy(ONE, full, ChunkReport.Copy.State.TRASH, "why", List.of(need));
        JobProgress job = new JobProgress(
                RepairJob.ANTI_ENTROPY, JobProgress.State.RUNNING, 1, 2, 30, 400, full ? 5 : 0, 6, optional(NOW));
        Backlog backlog = new Backlog(Priority.ONE_COPY_LEFT, 12, 7, 20_000);
        RepairStatus repair =
                new RepairStatus(ONE, "a", List.of(job), List.of(backlog), 8, 9, 10, 11, List.of(), Optional.empty());
        ViewStatus.Member draining = new ViewStatus.Member(ONE, "a", "east", 2, ViewStatus.State.DRAINING, 12);
        User user = new User("alice", "Alice", optional("alice@example.org"));
        return Stream.of(
                CHUNK,
                member,
                new ClusterStatus(
                        ONE, health, optional(new UUID(8, 9)), 7, full, 3, 4, 5, 6, List.of(member), Optional.empty()),
                new ChunkReport(CHUNK, 7, full, List.of(copy)),
                new RepairReport(List.of(repair), List.of(TWO)),
                new ViewStatus(7, full, 3, 5, List.of(draining), List.of(TWO), "an obstacle"),
                new UpgradeStatus(
                        1,
                        2,
                        !full,
                        optional(Duration.ofMinutes(90)),
                        "an obstacle",
                        List.of(new UpgradeStatus.Member(ONE, "a", "0.2.0", 1, 2, full))),
                new FollowerStatus(
                        "box",
                        "offsite",
                        full ? FollowerStatus.Kind.MIRROR : FollowerStatus.Kind.WEBHOOK,
                        full ? FollowerStatus.State.RETRYING : FollowerStatus.State.FOLLOWING,
                        Optional.of(Duration.ofMillis(1500)),
                        0,
                        7,
                        4096,
                        "a",
                        full ? "a problem" : "",
                        optional(MirrorOptions.defaults()),
                        full
                                ? List.of(new EventFilter("photos", List.of(EventFilter.CREATED), "in/", ".jpg"))
                                : List.of(),
                        List.of()),
                new FollowerStatus.FailedKey("a", "a reason"),
                new AccessKey("ID1", "ci", Rights.NONE.with(Right.READ, "logs-*"), NOW, optional(LATER), full, user));
    }

    private <T> Optional<T> optional(T value) {
        return full ? Optional.of(value) : Optional.empty();
    }

    KeplerCluster cluster() {
        return (KeplerCluster) stub(KeplerCluster.class, ClusterAdmin.class);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("admin")) {
            return proxy;
        }
        return method.isDefault()
                ? InvocationHandler.invokeDefault(proxy, method, arguments)
                : sample(method.getGenericReturnType());
    }

    private Object sample(Type type) {
        Class<?> raw = TypeToken.of(type).getRawType();
        if (raw == BucketPage.class) {
            return new BucketPage(List.of((BucketInfo) sample(BucketInfo.class)), Optional.empty());
        } else if (raw == AccessKeyPage.class) {
            return new AccessKeyPage(List.of((AccessKey) sample(AccessKey.class)), Optional.empty());
        } else if (raw == Map.class) {
            return Map.of();
        } else if (type instanceof ParameterizedType container) {
            Object content = sample(container.getActualTypeArguments()[0]);
            return raw == CompletableFuture.class
                    ? completedFuture(content)
                    : raw == List.class ? List.of(content) : Optional.of(content);
        }
        return raw.isInterface()
                ? stub(raw == Bucket.class ? InnerBucket.class : raw)
                : samples.stream().filter(raw::isInstance).findFirst().orElseThrow();
    }

    private Object stub(Class<?>... interfaces) {
        return OwnProxy.of(this, interfaces);
    }
}
