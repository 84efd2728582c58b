package io.keplerfs.cli.processes;

import static io.keplerfs.cli.processes.S3Race.Answer.DONE;
import static io.keplerfs.cli.processes.S3Race.Answer.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.cli.processes.S3Race.Answers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;

/**
 * Clients write the same key at the same time through different processes.
 *
 * <p>{@code -Draces=3000} makes it run longer.
 */
@Tag("long")
class S3RacesIT {
    /** A third each runs before the kill, during it, and after the return of the node. */
    private static final int RACES = Integer.getInteger("races", 1000);

    private static final int ROUNDS = 1000;
    private static final int WRITERS = 48;

    @TempDir
    private static Path home;

    private static S3Race race;

    @BeforeAll
    static void start() throws IOException {
        race = new S3Race(home);
    }

    @AfterAll
    static void stop() {
        if (race != null) {
            race.close();
        }
    }

    @Test
    void ofTwoPutsWithIfNoneMatchExactlyOneWinsAlthoughANodeIsKilled() {
        race.client(0).createBucket(create -> create.bucket("locks"));

        List<Answers> rounds = race.runAndKill(
                race.daemons().a(),
                RACES,
                round -> race.between(
                        round, s3 -> putIfAbsent(s3, round, "first"), s3 -> putIfAbsent(s3, round, "second")));

        List<String> winners = race.run(
                RACES,
                round -> race.client(round + 2)
                        .getObjectAsBytes(get -> get.bucket("locks").key("round-" + round))
                        .asUtf8String());
        for (int round = 0; round < RACES; round++) {
            Answers answers = rounds.get(round);
            String winner = winners.get(round);
            boolean firstWon = winner.equals("first");
            assertThat(winner).isIn("first", "second");
            assertThat(firstWon ? answers.first() : answers.second())
                    .as("winner of round %d", round)
                    .isNotEqualTo(REFUSED);
            assertThat(firstWon ? answers.second() : answers.first())
                    .as("loser of round %d", round)
                    .isNotEqualTo(DONE);
        }
        assertThat(winners).as("the races were close").contains("first", "second");
        System.out.println("s3.if_none_match.answers: " + S3Race.count(rounds));
    }

    private static void putIfAbsent(S3Client s3, int round, String content) {
        s3.putObject(
                put -> put.bucket("locks").key("round-" + round).ifNoneMatch("*"), RequestBody.fromString(content));
    }

    @Test
    void aThousandConcurrentPutsAndDeletesOfOneKeyLoseNoVersion() {
        race.createVersionedBucket("history");

        List<String> ids = race.run(ROUNDS, WRITERS, number -> S3Race.untilAdmitted(() -> write(number)));

        List<String> versions = new ArrayList<>();
        List<String> markers = new ArrayList<>();
        for (ListObjectVersionsResponse page : race.client(0)
                .listObjectVersionsPaginator(list -> list.bucket("history").maxKeys(300))) {
            page.versions().forEach(version -> versions.add(version.versionId()));
            page.deleteMarkers().forEach(marker -> markers.add(marker.versionId()));
        }
        List<Integer> puts = IntStream.range(0, ROUNDS)
                .filter(number -> !isDelete(number))
                .boxed()
                .toList();
        List<String> deletes = IntStream.range(0, ROUNDS)
                .filter(S3RacesIT::isDelete)
                .mapToObj(ids::get)
                .toList();
        assertThat(ids).doesNotHaveDuplicates();
        assertThat(versions)
                .containsExactlyInAnyOrderElementsOf(puts.stream().map(ids::get).toList());
        assertThat(markers).containsExactlyInAnyOrderElementsOf(deletes);
        assertThat(race.run(puts.size(), index -> read(index, ids.get(puts.get(index)))))
                .isEqualTo(puts.stream().map(S3RacesIT::content).toList());
    }

    /** Four and three have no common divisor, so each node gets puts and deletes. */
    private static boolean isDelete(int number) {
        return number % 4 == 3;
    }

    /** Long enough that the older versions move to pages several times. */
    private static String content(int number) {
        return ("version " + number + "\n").repeat(20);
    }

    /** Returns the id of the new version or marker. */
    private static String write(int number) {
        S3Client s3 = race.client(number);
        return isDelete(number)
                ? s3.deleteObject(delete -> delete.bucket("history").key("key")).versionId()
                : s3.putObject(put -> put.bucket("history").key("key"), RequestBody.fromString(content(number)))
                        .versionId();
    }

    private static String read(int client, String id) {
        return race.client(client)
                .getObjectAsBytes(get -> get.bucket("history").key("key").versionId(id))
                .asUtf8String();
    }
}
