package io.keplerfs.backup.cluster;

import io.keplerfs.BucketInfo;
import io.keplerfs.BucketSettings;
import io.keplerfs.backup.cluster.BackupHome.Seen;
import io.keplerfs.backup.config.SettingsMerge;
import io.keplerfs.backup.mirror.SiteClaim;
import io.keplerfs.backup.site.SitePlace;
import io.keplerfs.restore.RestoreDestination;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/**
 * Tells a restore by hand what the claim of its own bucket lacks: later settings, and a downgrade. Buckets are restored and adopted one
 * after the other, so it also keeps these facts from being overwritten by the first adoption.
 */
record CatalogFacts(BackupHome home) {
    /** Empty unless the catalog is ahead of the claim, as beside a paused mirror. The original bucket has its own settings. */
    Optional<BucketSettings> settingsFor(SitePlace place, RestoreDestination bucket) throws IOException {
        Optional<Seen> seen = home.read();
        Optional<SiteClaim> claim = seen.isEmpty() ? Optional.empty() : home.claimAt(place);
        Optional<BucketSettings> later =
                claim.flatMap(found -> laterSettings(seen.orElseThrow().catalog(), found));
        return later.isPresent()
                        && bucket.find().filter(claim.orElseThrow()::isOf).isPresent()
                ? Optional.empty()
                : later;
    }

    /** The copies are as old as their claim, so they keep its protections, and get no later grant. */
    private static Optional<BucketSettings> laterSettings(Catalog catalog, SiteClaim claim) {
        BucketInfo claimed = claim.bucket();
        return catalog.find(claimed.name())
                .filter(entry -> claim.isOf(entry.bucket().info()))
                .map(entry -> catalog.latestSettings(entry, claim))
                .filter(latest -> !latest.equals(claimed.settings()))
                .map(latest -> SettingsMerge.tightened(claimed.name(), latest, claimed.settings()));
    }

    /** The next owner of the catalog replaces the entry of a lost bucket as soon as it has a namesake. */
    void passSettingsToClaims(Catalog catalog) throws IOException {
        for (Catalog.Entry entry : catalog.entries()) {
            SitePlace place = home.placeOf(entry);
            Optional<SiteClaim> claim = entry.exists() ? home.claimAt(place) : Optional.empty();
            Optional<BucketSettings> later = claim.flatMap(found -> laterSettings(catalog, found));
            if (later.isPresent()) {
                home.ask(place, site -> {
                    claim.orElseThrow().replaceSettings(site, later.get());
                    return true;
                });
            }
        }
    }

    /** When a release that backs up only the roots has last written its claim. */
    Optional<Instant> lastBypass() throws IOException {
        Optional<SiteClaim> claim = home.claimAt(home.root()).filter(SiteClaim::bypassesCatalog);
        return claim.isPresent()
                ? claim.map(SiteClaim::writtenAt)
                : home.read().flatMap(seen -> seen.catalog().bypassedAt());
    }

    /** An adoption replaces the claim of the root. */
    void rememberBypass() throws IOException {
        Optional<Instant> last = lastBypass();
        Optional<Seen> seen = last.isEmpty() ? Optional.empty() : home.read();
        if (seen.isPresent()
                && seen.get().catalog().bypassedMillis() != last.get().toEpochMilli()) {
            var unused = home.replace(seen.get(), seen.get().catalog().bypassedAt(last.get()));
        }
    }
}
