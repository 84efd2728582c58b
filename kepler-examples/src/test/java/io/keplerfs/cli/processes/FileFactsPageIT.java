package io.keplerfs.cli.processes;

import io.keplerfs.Bucket;
import io.keplerfs.BucketSettings;
import io.keplerfs.Hold;
import io.keplerfs.KeplerCluster;
import io.keplerfs.Notes;
import io.keplerfs.PutOptions;
import io.keplerfs.text.S3Notes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Looks at the holds, the encryption and the tags of files in the web console. */
@Tag("long")
class FileFactsPageIT {
    private static final String KEY_NAME = "ACME-Prod-EU-Payroll-KMS-Key-001";
    private static final byte[] CONTENT = {1, 2, 3};

    @Test
    void theDetailsOfAFileShowItsHoldsEncryptionAndTags(@TempDir Path home) throws Exception {
        String key = Base64.getEncoder().encodeToString(new byte[32]);
        Path keys = Files.writeString(home.resolve("keys"), "default " + key + "\n" + KEY_NAME + " " + key);
        try (Daemons nodes = Daemons.start(home, 1, Map.of("S3_KEY_FILE", keys.toString()));
                KeplerCluster cluster = nodes.a().connect();
                Browser browser = new Browser(nodes.all())) {
            cluster.createBucket(
                    "box",
                    BucketSettings.DEFAULTS
                            .withVersioning(BucketSettings.Versioning.ON)
                            .withHolds());
            Bucket box = cluster.bucket("box");
            box.put("plain", CONTENT);
            cluster.changeBucket("box", settings -> settings.withEncryption(KEY_NAME));
            Hold hold = new Hold(Hold.Mode.GOVERNANCE, Instant.parse("2099-06-01T00:00:00Z"), true);
            Notes notes = Notes.NONE.withHold(hold).with(S3Notes.TAGS, "{\"team\":\"<b>sales</b>\"}");
            box.put("contract", CONTENT, PutOptions.defaults().withNotes(notes));

            browser.open(nodes.a().url() + "/#/files/box/")
                    .click("contract")
                    .awaitText(".fact-holds", "Legal hold")
                    .awaitText(".fact-holds", "Retention (governance) until")
                    .awaitText(".fact-holds", "2099")
                    .awaitText(".fact-encryption", "With the key " + KEY_NAME)
                    .awaitText(".fact-tags", "team = <b>sales</b>")
                    .assertAccessible("a file with holds")
                    .screenshot("real-file-facts");
            browser.click("plain")
                    .awaitText(".fact-holds", "None")
                    .awaitText(".fact-encryption", "None")
                    .awaitText(".fact-tags", "None");
        }
    }
}
