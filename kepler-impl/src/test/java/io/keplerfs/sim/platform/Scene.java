package io.keplerfs.sim.platform;

/** One thing that a platform does to an application. {@link Pipeline} plays it. */
enum Scene {
    STOP_FIRST(Law.CLEAN_STOP),
    START_FIRST(Law.CLEAN_STOP),
    BLUE_GREEN(Law.CLEAN_STOP),
    CANARY(Law.CLEAN_STOP),
    SCALE_OUT(Law.CLEAN_STOP),
    SCALE_IN(Law.CLEAN_STOP),
    CRASH_LOOP(Law.FAILED_START),
    SHORT_JOB(Law.SHORT_LIFE),
    LOST_MACHINE(Law.REPLACEMENT),
    STOPPED_REPLACEMENT(Law.REPLACEMENT),
    LOST_MAJORITY(Law.HONEST_HEALTH),
    FULL_STOP(Law.RETURN),
    FORGOTTEN_VOLUME(Law.MEMORY),
    PAUSE_ON_FULL_DISKS(Law.ROOM),
    LARGER_DISK(Law.CURABLE_WAIT),
    STOP_BESIDE_THE_DEAD(Law.MAJORITY_STAYS),
    STOP_TOGETHER(Law.MAJORITY_STAYS),
    SCALE_TO_ONE(Law.MAJORITY_STAYS),
    /** Scales to zero and back, as the strategy "Recreate" does. */
    RECREATE(Law.APPLICATION_STAYS),
    /** Stops and starts all instances while the target of the backup is down. */
    TARGET_DOWN(Law.RETURN),
    /** Loses all machines at once. */
    KILL_ALL(Law.RESTORE),
    KILLED_RESTORE(Law.RESTORE),
    STAGING_CLONE(Law.OWN_BACKUP),
    STAGING_WHILE_DOWN(Law.OWN_BACKUP),
    /** The code creates and deletes buckets, quotas and access keys before a {@link #RECREATE}. */
    CHANGED_BUCKETS(Law.WHOLE_CLUSTER),
    /** A rolling deploy switches to a database whose rows name only instances that are gone. */
    RESTORED_DATABASE(Law.PREDECESSOR),

    /** An instance starts while the target refuses the access key, or keeps no versions. */
    REFUSING_TARGET(Law.REFUSED_BACKUP);

    /** The law that is broken if a call fails, a file is lost or the platform waits in vain during this scene. */
    final Law law;

    Scene(Law law) {
        this.law = law;
    }

    boolean isDeploy() {
        return compareTo(CANARY) <= 0;
    }

    boolean isAccident() {
        return compareTo(CRASH_LOOP) >= 0;
    }
}
