package io.keplerfs.cli.processes;

import static io.keplerfs.cli.processes.S3Race.Answer.DONE;
import static io.keplerfs.cli.processes.S3Race.Answer.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.cli.processes.S3Race.Answer;
import io.keplerfs.cli.processes.S3Race.Answers;
import io.keplerfs.node.HastyNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.AbortMultipartUploadResponse;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.services.s3.model.ObjectVersion;

/** CompleteMultipartUpload races other calls through other processes, of which two are killed one after the other. */
@Tag("long")
class S3CompletionRacesIT {
    private static final String BUCKET = "uploads";
    private static final int ROUNDS_PER_KILL = 60;

    /** What races the completion of an upload with its part 1. */
    private enum Rival {
        ABORT,
        NEW_PART_1,
        SAME_COMPLETION,
        COMPLETION_WITH_PART_2
    }

    @TempDir
    private Path home;

    @Test
    void eachRaceHasOneOutcomeAndLeavesNothingBehind() throws Exception {
        try (S3Race race = new S3Race(home)) {
            race.createVersionedBucket(BUCKET);
            for (Daemon victim : List.of(race.daemons().a(), race.daemons().b())) {
                List<Upload> uploads = race.run(
                        ROUNDS_PER_KILL,
                        round -> Upload.begin(race.client(round), victim.label() + "/" + round + ".txt"));

                List<Answers> answers = race.runAndKill(victim, ROUNDS_PER_KILL, round -> {
                    Upload upload = uploads.get(round);
                    return race.between(round, s3 -> upload.complete(s3, 1), s3 -> upload.disturb(s3, rival(round)));
                });

                List<List<String>> versions =
                        race.run(ROUNDS_PER_KILL, round -> uploads.get(round).takeVersions(race.client(round)));
                for (int round = 0; round < ROUNDS_PER_KILL; round++) {
                    assertOneOutcome(uploads.get(round), rival(round), answers.get(round), versions.get(round));
                }
                System.out.println("s3.complete.answers: " + S3Race.count(answers));
            }
            assertThat(race.client(0)
                            .listMultipartUploads(list -> list.bucket(BUCKET))
                            .uploads())
                    .isEmpty();
            assertThatAllChunksAreCollected(race.daemons());
        }
    }

    private static Rival rival(int round) {
        return Rival.values()[round % Rival.values().length];
    }

    private static void assertOneOutcome(Upload upload, Rival rival, Answers answers, List<String> versions) {
        String round = upload.key() + ": " + rival + ", " + answers;
        boolean completed = versions.equals(List.of(upload.content(1)));
        boolean outrun = rival == Rival.COMPLETION_WITH_PART_2 && versions.equals(List.of(upload.content(2)));
        assertThat(completed || outrun || versions.isEmpty())
                .as("%s has left %s", round, versions)
                .isTrue();
        assertThat(answers.first()).as(round).isNotEqualTo(completed ? REFUSED : DONE);
        // Empty if the outcome allows any answer.
        Optional<Answer> impossible = switch (rival) {
            case ABORT -> completed ? Optional.of(DONE) : Optional.empty();
            case NEW_PART_1 -> Optional.empty();
            case SAME_COMPLETION -> Optional.of(completed ? REFUSED : DONE);
            case COMPLETION_WITH_PART_2 -> Optional.of(outrun ? REFUSED : DONE);
        };
        impossible.ifPresent(answer -> assertThat(answers.second()).as(round).isNotEqualTo(answer));
        assertThat(answers).as(round).isNotEqualTo(new Answers(REFUSED, REFUSED));
    }

    /**
     * Parts are never inline, so a part or a reference that is left would keep its chunk. Nodes take a day to give up the uploads of
     * a killed node. So the same directories are opened by nodes whose day is short.
     */
    private static void assertThatAllChunksAreCollected(Daemons daemons) throws IOException {
        assertThat(ChunkFiles.of(daemons.all()).files()).isPositive();
        daemons.close();
        List<KeplerNode> nodes = new ArrayList<>();
        try {
            for (Daemon daemon : daemons.all()) {
                nodes.add(HastyNode.start(KeplerOptions.local(daemon.label(), daemon.dataDirectory())
                        .gossipPort(daemon.port("GOSSIP_PORT"))
                        .transferPort(daemon.port("TRANSFER_PORT"))
                        .seeds("127.0.0.1:" + daemons.a().port("GOSSIP_PORT"))
                        .build()));
            }
            await("empty disks")
                    .atMost(Daemons.PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    ChunkFiles.of(daemons.all()).copies().keySet())
                            .isEmpty());
        } finally {
            nodes.forEach(KeplerNode::close);
        }
    }

    /** An open upload with two parts. Each can be the whole object, because the last part may be small. */
    private record Upload(String key, String id, Map<Integer, String> eTags) {
        static Upload begin(S3Client s3, String key) {
            String id = s3.createMultipartUpload(create -> create.bucket(BUCKET).key(key))
                    .uploadId();
            Upload empty = new Upload(key, id, Map.of());
            return new Upload(
                    key, id, Map.of(1, empty.put(s3, 1, empty.content(1)), 2, empty.put(s3, 2, empty.content(2))));
        }

        String content(int number) {
            return "part " + number + " of " + key;
        }

        private String put(S3Client s3, int number, String content) {
            return s3.uploadPart(
                            part -> part.bucket(BUCKET).key(key).uploadId(id).partNumber(number),
                            RequestBody.fromString(content))
                    .eTag();
        }

        void complete(S3Client s3, int number) {
            CompletedPart part = CompletedPart.builder()
                    .partNumber(number)
                    .eTag(eTags.get(number))
                    .build();
            s3.completeMultipartUpload(complete ->
                    complete.bucket(BUCKET).key(key).uploadId(id).multipartUpload(upload -> upload.parts(part)));
        }

        void disturb(S3Client s3, Rival rival) {
            switch (rival) {
                case ABORT -> abort(s3);
                case NEW_PART_1 -> put(s3, 1, "another " + content(1));
                case SAME_COMPLETION -> complete(s3, 1);
                case COMPLETION_WITH_PART_2 -> complete(s3, 2);
            }
        }

        private AbortMultipartUploadResponse abort(S3Client s3) {
            return s3.abortMultipartUpload(
                    abort -> abort.bucket(BUCKET).key(key).uploadId(id));
        }

        /** Ends the upload if it is still open. Then returns the content of each version of the key, and deletes them. */
        List<String> takeVersions(S3Client s3) {
            try {
                S3Race.untilAdmitted(() -> abort(s3));
            } catch (NoSuchUploadException ended) {
                // The race has ended it.
            }
            List<String> contents = new ArrayList<>();
            for (ObjectVersion version : s3.listObjectVersions(
                            list -> list.bucket(BUCKET).prefix(key))
                    .versions()) {
                contents.add(
                        s3.getObjectAsBytes(get -> get.bucket(BUCKET).key(key).versionId(version.versionId()))
                                .asUtf8String());
                s3.deleteObject(delete -> delete.bucket(BUCKET).key(key).versionId(version.versionId()));
            }
            return contents;
        }
    }
}
