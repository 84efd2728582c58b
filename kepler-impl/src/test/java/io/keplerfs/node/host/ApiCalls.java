package io.keplerfs.node.host;

import com.google.common.reflect.TypeToken;
import io.keplerfs.Bucket;
import io.keplerfs.Conflicts;
import io.keplerfs.Copy;
import io.keplerfs.DeleteOptions;
import io.keplerfs.Deletion;
import io.keplerfs.ExpiryRule;
import io.keplerfs.FileInfo;
import io.keplerfs.FileSnapshot;
import io.keplerfs.GetOptions;
import io.keplerfs.KeplerCluster;
import io.keplerfs.ListOptions;
import io.keplerfs.PartUpload;
import io.keplerfs.PartUploads;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.Versions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.EventFilter;
import io.keplerfs.admin.FollowerStatus;
import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.admin.Mirrors;
import io.keplerfs.admin.Quota;
import io.keplerfs.values.ChunkId;
import io.keplerfs.values.NodeId;
import io.keplerfs.values.RepairJob;
import java.io.ByteArrayInputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Finds the methods of a cluster and of all its handles by reflection, and prepares a call of any async one. */
public final class ApiCalls {
    private static final NodeId NO_MEMBER = new NodeId(new UUID(1, 1));

    private final KeplerCluster cluster;
    private final Bucket bucket;
    private final byte[] content;
    private int files;

    /** An async call that is ready to start. */
    public record Prepared(Method method, Object handle, List<Object> arguments) {
        public CompletableFuture<?> start() throws ReflectiveOperationException {
            return (CompletableFuture<?>) method.invoke(handle, arguments.toArray());
        }
    }

    /** @param bucket the name of a bucket that exists */
    public ApiCalls(KeplerCluster cluster, String bucket, int fileBytes) {
        this.cluster = cluster;
        this.bucket = cluster.bucket(bucket);
        this.content = new byte[fileBytes];
    }

    /** The methods of {@link KeplerCluster} and of each interface of KeplerFS that one of these methods returns. */
    public static List<Method> methods() {
        List<Class<?>> handles = new ArrayList<>(List.of(KeplerCluster.class));
        List<Method> methods = new ArrayList<>();
        for (int next = 0; next < handles.size(); next++) {
            for (Method method : handles.get(next).getDeclaredMethods()) {
                if (Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers())) {
                    methods.add(method);
                    Class<?> result = resultOf(method).getRawType();
                    if (result.isInterface()
                            && result.getName().startsWith("io.keplerfs.")
                            && !handles.contains(result)) {
                        handles.add(result);
                    }
                }
            }
        }
        methods.sort(Comparator.comparing(Method::toString));
        return methods;
    }

    public static List<Method> asyncMethods() {
        return methods().stream().filter(ApiCalls::isAsync).toList();
    }

    /** The type that the method returns, at once or in its future. */
    public static TypeToken<?> resultOf(Method method) {
        TypeToken<?> type = TypeToken.of(method.getGenericReturnType());
        return isAsync(method) ? type.resolveType(CompletableFuture.class.getTypeParameters()[0]) : type;
    }

    private static boolean isAsync(Method method) {
        return method.getReturnType() == CompletableFuture.class;
    }

    /** Whether the prepared call must succeed. The others name members, targets, keys or conflicts that do not exist. */
    public static boolean succeeds(Method method) {
        return List.of(Bucket.class, Versions.class, FileSnapshot.class, PartUploads.class, PartUpload.class)
                .contains(method.getDeclaringClass());
    }

    /** Puts a new file for the call. This uses only async methods, and waits only in {@link #await}. */
    public Prepared prepare(Method method) throws Exception {
        FileInfo file = await(bucket.putAsync("file-" + files++, content));
        Object handle = handle(method.getDeclaringClass(), file);
        List<Object> arguments = new ArrayList<>();
        for (Parameter parameter : method.getParameters()) {
            arguments.add(argument(parameter, file, handle));
        }
        return new Prepared(method, handle, arguments);
    }

    public static <T> T await(CompletableFuture<T> call) throws ExecutionException, InterruptedException {
        return call.get();
    }

    private Object handle(Class<?> type, FileInfo file) throws Exception {
        if (type == FileSnapshot.class) {
            return await(bucket.snapshotAsync(file.key(), GetOptions.defaults()));
        } else if (type == PartUpload.class) {
            PartUpload upload = await(bucket.beginPartsAsync(file.key(), PutOptions.defaults()));
            await(upload.putAsync(1, new ByteArrayInputStream(content), PutOptions.defaults()));
            return upload;
        } else if (type == KeplerCluster.class) {
            return cluster;
        } else if (type == Bucket.class) {
            return bucket;
        } else if (type == ClusterAdmin.class) {
            return cluster.admin();
        }
        boolean ofBucket =
                List.of(Versions.class, Conflicts.class, PartUploads.class).contains(type);
        return Stream.of((ofBucket ? Bucket.class : ClusterAdmin.class).getMethods())
                .filter(getter -> getter.getReturnType() == type && getter.getParameterCount() == 0)
                .findFirst()
                .orElseThrow(() -> new AssertionError("say in ApiCalls how to get a " + type))
                .invoke(ofBucket ? bucket : cluster.admin());
    }

    private Object argument(Parameter parameter, FileInfo file, Object handle) throws Exception {
        String type = parameter.getParameterizedType().getTypeName().replaceAll("[\\w.]*[.$]", "");
        return switch (type) {
            case "String" -> text(parameter.getName(), file);
            case "int", "long" -> 1;
            case "boolean" -> false;
            case "byte[]" -> content;
            case "InputStream" -> new ByteArrayInputStream(content);
            case "Duration" -> Duration.ofMinutes(1);
            case "Instant" -> Instant.EPOCH;
            case "Optional<String>", "Optional<PartLayout>", "Optional<VersionId>" -> Optional.empty();
            case "UnaryOperator<Notes>", "UnaryOperator<BucketSettings>" -> UnaryOperator.identity();
            case "PutOptions" -> PutOptions.defaults();
            case "GetOptions" -> GetOptions.defaults();
            case "DeleteOptions" -> DeleteOptions.defaults();
            case "ListOptions" -> ListOptions.prefix("");
            case "FileInfo" -> file;
            case "VersionId" -> file.version();
            case "Notes" -> file.notes().with("checked", "yes");
            case "Piece" -> Piece.of(file);
            case "List<Piece>" -> List.of(Piece.of(file));
            case "List<Copy>" -> List.of(Copy.of(Piece.of(file), "copy"));
            case "List<Deletion>" -> List.of(Deletion.of(file.key()));
            case "List<PartChoice>" ->
                List.of(await(((PartUpload) handle).partsAsync()).get(0).choice());
            case "ExpiryRule" -> ExpiryRule.files("none/", Duration.ofDays(1));
            case "BucketInfo" -> await(cluster.bucketInfoAsync(bucket.name()));
            case "BucketSettings" ->
                await(cluster.bucketInfoAsync(bucket.name())).settings();
            case "NodeId" -> NO_MEMBER;
            case "List<NodeId>" -> List.of(NO_MEMBER);
            case "UUID" -> new UUID(1, 2);
            case "ChunkId" -> ChunkId.ofHash(new byte[32]);
            case "RepairJob" -> RepairJob.SCRUB;
            case "Quota" -> Quota.NONE;
            case "AccessKeyOptions" -> AccessKeyOptions.named("name-" + files);
            case "MirrorOptions" -> MirrorOptions.defaults();
            case "List<EventFilter>" -> List.of(EventFilter.ALL);
            case "Rule" -> new Mirrors.Rule(FollowerStatus.Kind.MIRROR, true, Map.of());
            case "Start" -> Mirrors.Start.ALL;
            default -> throw new AssertionError("give ApiCalls a value of the type " + type);
        };
    }

    private String text(String parameter, FileInfo file) {
        return switch (parameter) {
            case "bucket", "name" -> bucket.name();
            case "key", "from" -> file.key();
            default -> "another-name-of-sufficient-length";
        };
    }
}
