package io.keplerfs.gateway.s3;

import static io.keplerfs.gateway.s3.protocol.S3Error.ACCESS_DENIED;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.admin.AccessKeyOptions;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Right;
import io.keplerfs.admin.Rights;
import io.keplerfs.cluster.rpc.MessageKind;
import io.keplerfs.files.format.BucketRecord;
import io.keplerfs.spi.ForwardingTransport;
import io.keplerfs.spi.Lane;
import io.keplerfs.spi.Message;
import io.keplerfs.spi.Peer;
import io.keplerfs.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The S3 port of a member without data, which hears of no change of a bucket. */
@Tag("long")
class NonOwnerGatewayTest {
    private static final String SECRET = "the-secret-key-of-ann";
    private static final String KEY = "the-small-file";

    /** Holds back the answers about the bucket. */
    private volatile CompletableFuture<Boolean> bucketAnswers = CompletableFuture.completedFuture(true);

    /** Completes with whether the file was asked for while those answers were held. */
    private volatile CompletableFuture<Boolean> fileAsked = new CompletableFuture<>();

    private final class Network extends ForwardingTransport {
        Network(Transport real) {
            super(real);
        }

        @Override
        public CompletableFuture<Message> call(Peer to, Lane lane, Message request, Duration timeout) {
            String head = ISO_8859_1.decode(request.head().duplicate()).toString();
            if (head.charAt(0) == MessageKind.BUCKET_CHANGED.code()) {
                return CompletableFuture.failedFuture(new IllegalStateException("lost"));
            } else if (head.contains(KEY)) {
                fileAsked.complete(!bucketAnswers.isDone());
                bucketAnswers.complete(true);
            }
            CompletableFuture<Message> answer = super.call(to, lane, request, timeout);
            boolean isOfBucket = head.contains(BucketRecord.BUCKETS) && head.contains("photos");
            return isOfBucket
                    ? bucketAnswers
                            .completeOnTimeout(false, 1, TimeUnit.SECONDS)
                            .thenCompose(free -> answer)
                    : answer;
        }
    }

    private KeplerOptions.Builder options(String label, InMemoryNetwork network) {
        return KeplerOptions.inMemory(label, network)
                .clusterSecret("correct horse battery staple")
                .wrapTransport(Network::new)
                .s3(s3 -> s3.withPort(0));
    }

    @Test
    void aGetFollowsThePresentPolicyAndDoesNotWaitForIt() throws Exception {
        InMemoryNetwork network = InMemoryNetwork.create();
        try (KeplerNode owner = KeplerNode.start(options("owner", network).build());
                KeplerNode member = KeplerNode.start(options("member", network)
                        .ownsData(false)
                        .seeds(List.of("127.0.0.1:4000"))
                        .build())) {
            assertThat(member.awaitReady(Duration.ofMinutes(1))).isTrue();
            ClusterAdmin.of(owner.cluster())
                    .accessKeys()
                    .importKey(
                            "ann-key",
                            SECRET,
                            AccessKeyOptions.named("ann")
                                    .withRights(Rights.NONE.with(Right.BUCKETS, Rights.EVERY_BUCKET)));
            S3Client ann = new S3Client(owner.s3Uri().orElseThrow(), "ann-key", SECRET);
            S3Client stranger = ann.withKey("", "").at(member);
            String file = "photos/" + KEY;
            ann.put("photos").send().isOk();
            ann.put(file).body("small").send().isOk();
            stranger.get(file).send().isError(ACCESS_DENIED);

            ann.put("photos?policy").body("""
                    {"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}""").send().hasStatus(204);
            stranger.get(file).send().isOk();

            fileAsked = new CompletableFuture<>();
            bucketAnswers = new CompletableFuture<>();
            stranger.get(file).send().isOk();
            assertThat(fileAsked).as("the file is read beside the bucket").isCompletedWithValue(true);

            ann.delete("photos?policy").send().hasStatus(204);
            stranger.get(file).send().isError(ACCESS_DENIED);
        }
    }
}
