import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;

/** Starts a member with default options on a free port, and stores one value. It neither looks for others nor phones home. */
final class HazelcastHost {
    private HazelcastHost() {}

    static AutoCloseable start() {
        Config config = new Config().setProperty("hazelcast.phone.home.enabled", "false");
        JoinConfig join = config.getNetworkConfig().setPort(0).getJoin();
        join.getMulticastConfig().setEnabled(false);
        join.getAutoDetectionConfig().setEnabled(false);
        HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
        member.getMap("files").put("a", new byte[1024]);
        return member::shutdown;
    }
}
