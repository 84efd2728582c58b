package io.keplerfs.follow.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.InMemoryNetwork;
import io.keplerfs.KeplerNode;
import io.keplerfs.KeplerOptions;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import java.io.IOException;
import org.junit.jupiter.api.Test;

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
}
