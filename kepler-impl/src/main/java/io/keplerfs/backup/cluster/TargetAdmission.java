package io.keplerfs.backup.cluster;

import io.keplerfs.admin.MirrorOptions;
import io.keplerfs.backup.mirror.MirrorTrial;
import io.keplerfs.backup.mirror.MirrorTrial.Refusal;
import io.keplerfs.follow.targets.OperatorNeededException;
import io.keplerfs.follow.targets.TargetDownException;
import io.keplerfs.follow.targets.TargetLink;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a new instance unready while its target refuses the backup, so that the rollout of such settings fails. An outage does not,
 * because the application must be able to replace its instances meanwhile.
 */
record TargetAdmission(BackupPlan plan, BackupEnvironment environment, Target target) {
    private static final Logger log = LoggerFactory.getLogger(TargetAdmission.class);

    /** Fails with an {@link OperatorNeededException} if the target refuses. */
    void require() throws IOException {
        Optional<String> known = BackupState.read(environment.cluster(), target).map(BackupState::home);
        Optional<Refusal> refusal = Optional.empty();
        try (TargetLink link = environment.links().apply(target)) {
            List<String> buckets =
                    Stream.concat(known.stream(), plan.buckets().stream()).toList();
            // The catalog goes to the first of these buckets that exists.
            for (BackupHome home : BackupHome.candidates(link, environment.sites(), buckets)) {
                refusal = home.ask(home.root(), site -> MirrorTrial.refusal(site, target, MirrorOptions.defaults()));
                if (refusal.filter(Refusal::lacksBucket).isEmpty()) {
                    break;
                }
            }
        } catch (TargetDownException failure) {
            log.debug("target {} has not told whether it takes the backup", target, failure);
            refusal = Optional.ofNullable(failure.getCause()).flatMap(Refusal::in);
        }
        if (refusal.isPresent()) {
            throw new OperatorNeededException("this instance serves no files, because target '" + target.name()
                    + "' refuses the backup: " + refusal.get().reason());
        }
    }
}
