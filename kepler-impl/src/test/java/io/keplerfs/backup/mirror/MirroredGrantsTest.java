package io.keplerfs.backup.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.FileInfo;
import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.backup.site.Site;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MirroredGrantsTest {
    private static final String BLOCK = "s3.publicAccessBlock";
    private static final String IGNORES = "<IgnorePublicAcls>true</IgnorePublicAcls>";

    @Test
    void aKeplerTargetIgnoresPublicGrantsAsSoonAsTheSourceDoes() throws IOException {
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build())) {
            TwoSites two = new TwoSites(node.cluster());
            two.source.put("a", new byte[1], PutOptions.defaults().withNotes(Notes.NONE.with("s3.acl", "READ:*all")));
            TwoSites.deliver(two.begin(1), "a");
            assertThat(two.cluster.bucketInfo(two.copies.name()).settings().notes())
                    .doesNotContainKey(BLOCK);

            two.cluster.changeBucket(
                    two.source.name(),
                    now -> now.withNote(
                            BLOCK, "<PublicAccessBlockConfiguration>" + IGNORES + "</PublicAccessBlockConfiguration>"));
            TwoSites.deliver(two.begin(2));

            assertThat(two.cluster
                            .bucketInfo(two.copies.name())
                            .settings()
                            .notes()
                            .get(BLOCK))
                    .contains(IGNORES);
            assertThat(two.copies.find("a").orElseThrow().notes().pairs()).containsEntry("s3.acl", "READ:*all");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"revoked", "replaced", "extended", "deleted", "broken off"})
    void aNoncurrentCopyGrantsNothingAndKeepsItsAclForARestore(String how) throws IOException {
        try (KeplerNode node = KeplerNode.start(
                KeplerOptions.inMemory("a", InMemoryNetwork.create()).build())) {
            TwoSites two = new TwoSites(node.cluster());
            PutOptions shared = PutOptions.defaults().withNotes(Notes.NONE.with("s3.acl", "READ:*all"));
            two.source.put("a", new byte[20_000], shared);
            two.source.put("ab", new byte[1], shared);
            TwoSites.deliver(two.begin(1), "a", "ab");
            FileInfo first = two.copies.find("a").orElseThrow();

            switch (how) {
                case "revoked" -> two.source.annotate("a", Optional.empty(), notes -> notes.without("s3.acl"));
                case "replaced" -> two.source.put("a", new byte[1]);
                case "extended" -> two.source.put("a", new byte[20_001]);
                case "deleted" -> two.source.delete("a");
                default -> {
                    for (int size = 1; size < 7; size++) {
                        two.source.put("a", new byte[size]);
                        TwoSites.deliver(two.begin(1), "a");
                    }
                    two.copies.annotate("a", Optional.of(first.version()), inactive -> first.notes());
                }
            }
            TwoSites.deliver(two.begin(1), "a", "ab");

            assertThat(two.copies.versions().list("a"))
                    .filteredOn(version -> version.file().notes().pairs().containsKey("s3.acl"))
                    .extracting(version -> version.file().key())
                    .containsExactly("ab");
            Site.Entry old = two.site.stat("a", Optional.of(first.etag())).orElseThrow();
            assertThat(two.site.open(old).description().notes()).isEqualTo(shared.notes());
        }
    }
}
