package io.keplerfs.backup.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.admin.Quota;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Later releases must read these samples. */
class CatalogFormatsTest {
    private static final UUID CLUSTER = new UUID(0, 2);

    @Test
    void catalog() {
        String sample = """
                {"format":1,"lineage":"00000000-0000-0000-0000-000000000007","generation":2,\
                "clusters":["00000000-0000-0000-0000-000000000001","00000000-0000-0000-0000-000000000002"],\
                "owners":["9b22667f9d6bca43b39c592f94a8742e"],"writtenAt":5,"buckets":[{"root":false,"state":"claimed",\
                "bucket":{"name":"reports","createdAt":"2026-01-01T00:00:00Z","settings":{"versioning":"on","holds":false,"notes":{}},\
                "quota":{"files":50},"followers":[]}}],"keys":[]}""";

        Catalog catalog = Catalog.JSON.parse(sample).orElseThrow();

        assertThat(catalog.lineage()).hasToString("00000000-0000-0000-0000-000000000007/2");
        assertThat(Lineage.parse("00000000-0000-0000-0000-000000000007/2")).contains(catalog.lineage());
        assertThat(catalog.owner()).contains(CLUSTER);
        assertThat(catalog.entries()).singleElement().satisfies(entry -> {
            assertThat(entry.isAtRoot()).isFalse();
            assertThat(entry.state()).isEqualTo(Catalog.State.CLAIMED);
            assertThat(entry.bucket().quota()).isEqualTo(Quota.NONE.withFiles(50));
        });
        assertThat(Catalog.JSON.parse(Catalog.JSON.text(catalog))).contains(catalog);
        assertThat(Catalog.JSON.parse(sample.replace("\"format\":1", "\"format\":2")))
                .isEmpty();
    }

    @Test
    void lease() {
        String sample = """
                {"format":1,"cluster":"00000000-0000-0000-0000-000000000002","released":false,"addresses":["10.0.0.7:7000"]}""";
        BackupLease lease = new BackupLease(CLUSTER, false, List.of("10.0.0.7:7000"));

        assertThat(BackupLease.JSON.parse(sample)).contains(lease);
        assertThat(BackupLease.JSON.text(lease)).isEqualTo(sample);
    }
}
