package io.keplerfs.nio;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.keplerfs.Bucket;
import io.keplerfs.DeleteOptions;
import io.keplerfs.FileInfo;
import io.keplerfs.ForbiddenException;
import io.keplerfs.Notes;
import io.keplerfs.Piece;
import io.keplerfs.PutOptions;
import io.keplerfs.UnavailableException;
import io.keplerfs.admin.ClusterAdmin;
import io.keplerfs.admin.Quota;
import io.keplerfs.admin.Quotas;
import io.keplerfs.cluster.register.value.Ledger;
import io.keplerfs.inner.MoveClaim;
import io.keplerfs.nio.protocol.FileNotes;
import io.keplerfs.text.MoveNote;
import io.keplerfs.text.ReservedKeys;
import io.keplerfs.values.VersionId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the changes that a node runs with those that a file system runs through a wrapper. */
class NodeMoveTest {
    @RegisterExtension
    static final Instances INSTANCES = new Instances();

    private final List<String> calls = new ArrayList<>();

    private Path direct(Intercepted network) {
        return new VirtualEnvironment(1, new AtomicLong())
                .fileSystem(network.wrapInner(INSTANCES.bucket))
                .getPath("/");
    }

    private Object counted(String name, Object[] arguments, Intercepted.Call call) throws Throwable {
        calls.add(name);
        return call.run();
    }

    @ParameterizedTest
    @EnumSource
    void aMoveADeleteAndAnAttributeAreOneRequestEach(Instances.Setup setup) throws IOException {
        Path other = INSTANCES.begin(setup);
        Files.createDirectory(other.resolve("out"));
        Files.writeString(Files.createDirectory(other.resolve("in")).resolve("a b+%é"), "content");
        Files.writeString(other.resolve("out/c"), "old");
        Path root = direct(this::counted);

        Files.setLastModifiedTime(root.resolve("in/a b+%é"), FileTime.fromMillis(7));
        Files.move(root.resolve("in/a b+%é"), root.resolve("out/b?#"));
        Files.move(root.resolve("out/b?#"), root.resolve("out/c"), ATOMIC_MOVE);
        assertThat(other.resolve("out/c")).hasContent("content");
        assertThat(Files.getLastModifiedTime(other.resolve("out/c")).toMillis()).isEqualTo(7);
        Files.delete(root.resolve("out/c"));

        assertThat(calls).hasSize(4).containsOnly("changePath");
        assertThat(INSTANCES.keys()).containsExactly("in/", "out/");
    }

    @Test
    void aBlockedRouteIsTriedOnlyOnce() throws IOException {
        Files.writeString(INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("a"), "content");
        Path root = direct((name, arguments, call) -> counted(name, arguments, () -> {
            if (name.equals("changePath")) {
                throw new UnavailableException("no such route", new UnsupportedOperationException());
            }
            return call.run();
        }));

        Files.delete(Files.move(root.resolve("a"), root.resolve("b")));

        assertThat(calls).containsOnlyOnce("changePath", "join");
        assertThat(INSTANCES.keys()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRenameNeedsNoRoomInTheQuota(boolean isWrapped) throws IOException {
        Path wrapped = INSTANCES.begin(Instances.Setup.REMOTE);
        Path root = isWrapped ? wrapped : direct(this::counted);
        Files.write(root.resolve("0"), new byte[300_000]);
        Quotas quotas = ClusterAdmin.of(INSTANCES.cluster()).quotas();
        quotas.set(INSTANCES.bucket.name(), Quota.NONE.withFiles(1).withBytes(isWrapped ? 300_000 : 10));
        quotas.count(INSTANCES.bucket.name());

        for (int name = 0; name < 3; name++) {
            Files.move(root.resolve("" + name), root.resolve("" + (name + 1)));
        }

        assertThatThrownBy(() -> Files.copy(root.resolve("3"), root.resolve("copy")))
                .isInstanceOf(ForbiddenException.class);
        assertThat(INSTANCES.keys()).containsExactly("3");
    }

    @ParameterizedTest
    @CsvSource({"false, ''", "true, ''", "false, mine", "true, mine"})
    void aMovedFileHasOnlyTheTagOfItsWriterAndItsCopyHasNoClaim(boolean isWrapped, String tag) throws IOException {
        Path wrapped = INSTANCES.begin(Instances.Setup.EMBEDDED);
        Path root = isWrapped ? wrapped : direct(this::counted);
        INSTANCES.bucket.put("a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.withTag(tag)));

        Files.copy(Files.move(root.resolve("a"), root.resolve("b")), root.resolve("c"));

        assertThat(INSTANCES.bucket.find("b").orElseThrow().notes().tag()).isEqualTo(tag);
        assertThat(INSTANCES.bucket.find("c").orElseThrow().notes().pairs()).doesNotContainKey(MoveNote.NAME);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "implicit/"})
    void claimsWhoseSourcesStayGainLittleRoomAndNoneForAnUncountedKey(String key) throws IOException {
        Files.createFile(INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("file"));
        Bucket bucket = INSTANCES.bucket;
        bucket.put(
                "implicit/",
                new byte[0],
                PutOptions.defaults()
                        .withContentType(ReservedKeys.MARKER_TYPE)
                        .withNotes(FileNotes.with(Notes.NONE, ReservedKeys.IMPLICIT_MARKER_NOTES)));
        Quotas quotas = ClusterAdmin.of(INSTANCES.cluster()).quotas();
        quotas.set(bucket.name(), Quota.NONE.withFiles(1));
        quotas.count(bucket.name());

        assertThatThrownBy(() -> {
                    for (int copy = 0; copy < 3; copy++) {
                        FileInfo source = bucket.find(key).orElseThrow();
                        VersionId id = VersionId.notBefore(System.currentTimeMillis(), copy);
                        MoveClaim claim = new MoveClaim(true, key, source.version(), "copy" + copy, VersionId.NONE, id);
                        bucket.versions().replaceNotes(source, claim.addTo(source.notes()), false);
                        bucket.join(
                                claim.targetKey(),
                                List.of(Piece.of(source)),
                                PutOptions.ifAbsent().withVersion(id));
                    }
                })
                .isInstanceOf(ForbiddenException.class);
        assertThat(bucket.list("copy")).hasSize(key.equals("file") ? 1 : 0);
    }

    @ParameterizedTest
    @EnumSource
    void anOldClaimEndsIfTheOwnersOfItsTargetHaveForgottenItsCopy(Instances.Setup setup) throws IOException {
        Path source = Files.writeString(INSTANCES.begin(setup).resolve("a"), "a");
        Path mover = INSTANCES.killedBefore("join");
        assertThatThrownBy(() -> Files.move(mover.resolve("a"), mover.resolve("b"), ATOMIC_MOVE))
                .isInstanceOf(Intercepted.Killed.class);
        for (int put = 0; put <= Ledger.MOST_ENTRIES; put++) {
            VersionId id = VersionId.notBefore(System.currentTimeMillis() + 1000, put);
            INSTANCES.bucket.put("b", new byte[0], PutOptions.defaults().withVersion(id));
        }
        INSTANCES.bucket.delete("b");
        Instances.timeOf(source).wallClockAhead = Duration.ofMinutes(6);

        Files.delete(source);

        assertThat(INSTANCES.keys()).isEmpty();
    }

    @Test
    void aWrapperFindsTheGuardsAgainstMovesInTheReleasedFields() throws IOException {
        INSTANCES.begin(Instances.Setup.REMOTE);
        List<Optional<String>> tags = new ArrayList<>();
        Path root = INSTANCES.next((name, arguments, call) -> {
            for (Object argument : arguments) {
                if (argument instanceof PutOptions options) {
                    tags.add(options.ifNotTag());
                } else if (argument instanceof DeleteOptions options) {
                    tags.add(options.ifTag());
                }
            }
            return call.run();
        });

        Files.move(Files.writeString(root.resolve("a"), "a"), Files.writeString(root.resolve("b"), "b"), ATOMIC_MOVE);
        Files.delete(Files.writeString(root.resolve("b"), "!", APPEND));

        assertThat(tags.stream().flatMap(Optional::stream).map(tag -> tag.replaceFirst("^[0-9a-f]{32}", "")))
                .containsOnly("-moved", "-unclaimed", "nio-in-move");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMoveSucceedsIfAProxySendsItsClaimTwice(boolean isHelped) throws IOException {
        Path source =
                Files.writeString(INSTANCES.begin(Instances.Setup.EMBEDDED).resolve("a"), "content");
        Path root = INSTANCES.next((name, arguments, call) -> {
            if (name.equals("Versions.replaceNotes")) {
                call.run();
                if (isHelped) {
                    assertThat(Files.exists(source)).isFalse();
                }
            }
            return call.run();
        });

        assertThat(Files.move(root.resolve("a"), root.resolve("b"))).hasContent("content");
        assertThat(INSTANCES.keys()).containsExactly("b");
    }
}
