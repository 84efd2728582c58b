package io.keplerfs.sdk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.PutOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.admin.User;
import io.keplerfs.sdk.SdkModel.Member;
import io.keplerfs.sdk.SdkTour.Call;
import io.keplerfs.values.Target;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.client.config.SdkAdvancedAsyncClientOption;
import software.amazon.awssdk.core.client.config.SdkAdvancedClientOption;
import software.amazon.awssdk.http.nio.netty.NettyNioAsyncHttpClient;
import software.amazon.awssdk.http.nio.netty.SdkEventLoopGroup;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3AsyncClient;

/**
 * Walks the model of S3 in the AWS SDK, so that a new SDK shows what is new. A member of a request is honoured, and then s3-tour.txt
 * shows it at work, or it is refused, or it is harmless. A member of an answer comes in that tour, or it is absent for a reason.
 */
@Tag("long")
class S3ModelTest {
    private static final String SECRET = "the-secret-key-of-ann";

    /** Each entry of these lists is {@code Shape.Member}, or a member of any shape. */
    private static final Names REFUSED = new Names("""
            WriteOffsetBytes IfMatchInitiatedTime IfMatchLastModifiedTime IfMatchSize ObjectIdentifier.LastModifiedTime ObjectIdentifier.Size
            ObjectLockEventHold ObjectLockEventHoldDurationDays ObjectLockEventHoldDurationYears EventHold EventHoldDuration DefaultEventHold
            CreateBucketConfiguration.Location CreateBucketConfiguration.Bucket BucketNamespace MFADelete
            Transitions NoncurrentVersionTransitions EventBridgeConfiguration""");

    private static final Names HARMLESS = new Names("""
            RequestPayer MFA Token ConfirmRemoveSelfBucketAccess OptionalObjectAttributes AnnotationDirective
            SSEKMSEncryptionContext BucketKeyEnabled AccessControlPolicy.Owner Grantee.DisplayName Grantee.Type
            TransitionDefaultMinimumObjectSize""");

    private static final Names ABSENT = new Names("""
            # Of features that KeplerFS lacks
            RequestCharged Restore RestoreStatus ArchiveStatus ReplicationStatus SSEKMSEncryptionContext
            ObjectLockEventHold ObjectLockEventHoldDurationDays ObjectLockEventHoldDurationYears EventHold EventHoldDuration DefaultEventHold
            Transitions NoncurrentVersionTransitions MFADelete EventBridgeConfiguration
            PutObjectResponse.BucketKeyEnabled HeadObjectResponse.BucketKeyEnabled GetObjectResponse.BucketKeyEnabled
            CopyObjectResponse.BucketKeyEnabled CreateMultipartUploadResponse.BucketKeyEnabled UploadPartResponse.BucketKeyEnabled
            UploadPartCopyResponse.BucketKeyEnabled CompleteMultipartUploadResponse.BucketKeyEnabled
            # Only of directory buckets
            BucketLocationType BucketLocationName PutObjectResponse.Size
            # These come with an error, whose headers the SDK does not read
            GetObjectResponse.DeleteMarker HeadObjectResponse.DeleteMarker GetObjectAttributesResponse.DeleteMarker
            # A grant names its user by id, however it was given
            Grantee.EmailAddress
            # An upload has no version until it is completed
            CreateMultipartUploadResponse.VersionId UploadPartResponse.VersionId UploadPartCopyResponse.VersionId
            ListPartsResponse.VersionId AbortMultipartUploadResponse.VersionId MultipartUpload.VersionId
            """);

    /** Their settings read as not configured, so their answers are empty. */
    private static final Pattern NOT_CONFIGURED = Pattern.compile(
            ".*Bucket(Accelerate|Analytics|IntelligentTiering|Inventory|Logging|Metrics|Replication).*");

    private static final AtomicInteger connections = new AtomicInteger();
    private static List<Call> calls = List.of();

    private record Names(Set<String> entries) implements Predicate<Member> {
        Names(String text) {
            this(Set.copyOf(Splitter.onPattern("\\s+").omitEmptyStrings().splitToList(text.replaceAll("#.*", ""))));
        }

        @Override
        public boolean test(Member member) {
            return entries.contains(member.name()) || entries.contains(member.toString());
        }
    }

    @BeforeAll
    static void tour(@TempDir Path folder) throws IOException {
        Path keys = Files.write(
                folder.resolve("keys"),
                List.of("default " + "A".repeat(42) + "E=", "payroll " + "B".repeat(42) + "E="));
        SdkEventLoopGroup loop = SdkEventLoopGroup.builder()
                .numberOfThreads(1)
                .channelFactory(() -> {
                    connections.incrementAndGet();
                    return new NioSocketChannel();
                })
                .build();
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
                KeplerNode node = KeplerNode.start(KeplerOptions.inMemory("node-a", InMemoryNetwork.create())
                        .targets(List.of(Target.webhook("hook", "http://127.0.0.1:" + silent.getLocalPort(), SECRET)))
                        .clusterSecret("correct horse battery staple")
                        .s3(s3 -> s3.withPort(0).withKeyFile(keys))
                        .build());
                S3AsyncClient s3 = clientOf(node, loop)) {
            ClusterAdmin.of(node.cluster())
                    .accessKeys()
                    .importKey(
                            "ann-key",
                            SECRET,
                            AccessKeyOptions.named("ann")
                                    .withRights(Rights.NONE
                                            .with(Right.BUCKETS, Rights.EVERY_BUCKET)
                                            .with(Right.READ, "native"))
                                    .withUser(new User("ann", "Ann", Optional.of("ann@example.com"))));
            node.cluster()
                    .createBucket("native")
                    .put("odd", new byte[1], PutOptions.defaults().withMetadata(Map.of("no header", "a")));
            calls = new SdkTour(s3, "ann").run(Resources.toString(Resources.getResource("s3-tour.txt"), UTF_8));
        } finally {
            loop.eventLoopGroup().shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    /**
     * Makes a client with one connection. The SDK hands the end of a call to another thread before it marks the exchange as complete. If
     * that thread is faster and the answer is an error, the SDK takes the call for cancelled, and closes a connection that is back in its
     * pool. Retries would hide that. Here the event loop ends the calls itself, so that it always completes the exchange first.
     */
    private static S3AsyncClient clientOf(KeplerNode node, SdkEventLoopGroup loop) {
        return S3AsyncClient.builder()
                .httpClientBuilder(NettyNioAsyncHttpClient.builder()
                        .eventLoopGroup(loop)
                        .maxConcurrency(1)
                        .connectionMaxIdleTime(Duration.ofMinutes(1)))
                .asyncConfiguration(async -> async.advancedOption(
                        SdkAdvancedAsyncClientOption.FUTURE_COMPLETION_EXECUTOR, loop.eventLoopGroup()))
                .endpointOverride(node.s3Uri().orElseThrow())
                .forcePathStyle(true)
                .disableS3ExpressSessionAuth(true)
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("ann-key", SECRET)))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .overrideConfiguration(all -> all.retryStrategy(AwsRetryStrategy.doNotRetry())
                        .putAdvancedOption(SdkAdvancedClientOption.DISABLE_HOST_PREFIX_INJECTION, true))
                .build();
    }

    @Test
    void oneConnectionServesAllCallsAndOutlivesEveryRefusal() {
        assertThat(connections).hasValue(1);
    }

    @Test
    void everyOperationIsServedOrRefused() {
        Set<String> called = calls.stream().map(Call::operation).collect(Collectors.toSet());

        assertThat(SdkModel.operations())
                .contains("PutObject")
                .filteredOn(operation -> !called.contains(operation))
                .isEmpty();
    }

    @Test
    void everyMemberOfARequestIsSentOrRefused() {
        Set<Member> sent = ofServedCalls(Call::sent);

        assertThat(members("Request", REFUSED))
                .filteredOn(REFUSED.negate())
                .filteredOn(member -> !sent.contains(member))
                .isEmpty();
    }

    @Test
    void everyRefusedMemberHasBeenRefusedByItself() {
        List<Member> refused = calls.stream()
                .filter(Call::refused)
                .map(call -> call.sent().stream().filter(REFUSED).toList())
                .filter(suspects -> suspects.size() == 1)
                .map(suspects -> suspects.get(0))
                .toList();

        assertThat(refused)
                .containsAll(
                        members("Request", REFUSED).stream().filter(REFUSED).toList());
    }

    @Test
    void theManualListsTheHarmlessMembers() throws IOException {
        String manual = Files.readString(Path.of("../docs/reference/s3.md"));
        String table = manual.substring(manual.indexOf("| without effect |")).split("\n\n", 2)[0];
        List<String> listed = table.lines()
                .flatMap(row -> Pattern.compile("`([^`]+)`")
                        .matcher(row.split("\\|", 3)[1])
                        .results())
                .map(name -> name.group(1))
                .toList();

        assertThat(members("Request", REFUSED).stream()
                        .filter(HARMLESS)
                        .map(Member::wireName)
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(listed);
    }

    @Test
    void everyMemberOfAnAnswerComesOrIsKnownToBeAbsent() {
        Set<Member> answered = ofServedCalls(Call::answered);

        assertThat(members("Response", ABSENT))
                .filteredOn(ABSENT.negate())
                .filteredOn(member -> !answered.contains(member))
                .isEmpty();
        assertThat(answered).filteredOn(ABSENT).isEmpty();
    }

    private static Set<Member> ofServedCalls(Function<Call, List<Member>> part) {
        return calls.stream()
                .filter(call -> !call.refused())
                .flatMap(call -> part.apply(call).stream())
                .collect(Collectors.toSet());
    }

    /** The members of the requests or responses of all operations that are served, without what lies inside the closed ones. */
    private static List<Member> members(String direction, Predicate<Member> closed) {
        return calls.stream()
                .filter(call -> !call.refused())
                .map(Call::operation)
                .distinct()
                .filter(operation -> direction.equals("Request")
                        || !NOT_CONFIGURED.matcher(operation).matches())
                .flatMap(operation ->
                        SdkModel.members(SdkModel.builder(operation + direction), closed.negate()).stream())
                .distinct()
                .toList();
    }
}
