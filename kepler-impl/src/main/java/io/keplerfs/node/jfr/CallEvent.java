package io.keplerfs.node.jfr;

import io.keplerfs.FileInfo;
import java.util.function.BiConsumer;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Enabled;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import org.jspecify.annotations.Nullable;

/** The fields that puts and gets share. A thread of the node ends the call, so its stack would say nothing about the caller. */
@Category("KeplerFS")
@Enabled(false)
@StackTrace(false)
abstract class CallEvent extends Event {
    @Label("Node")
    String node = "";

    @Label("Bucket")
    String bucket = "";

    @Label("Key")
    String key = "";

    @Label("Outcome")
    String outcome = "";

    @Label("Size of the File")
    @DataAmount
    long size;

    @Name("io.keplerfs.Put")
    @Label("Put")
    @Description("A put, until it is acknowledged")
    static final class Put extends CallEvent {}

    @Name("io.keplerfs.Get")
    @Label("Get")
    @Description("A get or a head, until the version of the file is found")
    static final class Get extends CallEvent {}

    /** Begins this event, and returns what ends it. Null if no recording wants it. */
    @Nullable
    BiConsumer<String, @Nullable FileInfo> open(String node, String bucket, String key) {
        if (!isEnabled()) {
            return null;
        }
        this.node = node;
        this.bucket = bucket;
        this.key = key;
        begin();
        return (outcome, file) -> {
            this.outcome = outcome;
            this.size = file == null ? 0 : file.sizeBytes();
            commit();
        };
    }
}
