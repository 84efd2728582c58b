package io.keplerfs.node.jfr;

import io.keplerfs.KeplerEvent;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Enabled;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

@Name("io.keplerfs.MemberChanged")
@Label("Member Changed")
@Description("A node has seen a member for the first time, or in another state")
@Category("KeplerFS")
@Enabled(false)
@StackTrace(false)
final class MemberChangedEvent extends Event {
    @Label("Node")
    String node = "";

    @Label("Member")
    String member = "";

    @Label("Id of the Member")
    String memberId = "";

    @Label("State Before")
    String before = "";

    @Label("State Now")
    String now = "";

    static void write(String node, KeplerEvent.MemberEvent change, String before, String now) {
        MemberChangedEvent event = new MemberChangedEvent();
        event.node = node;
        event.member = change.label();
        event.memberId = change.id().toString();
        event.before = before;
        event.now = now;
        event.commit();
    }
}
