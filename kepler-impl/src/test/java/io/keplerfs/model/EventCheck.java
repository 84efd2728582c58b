package io.keplerfs.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.keplerfs.follow.webhook.TestReceiver.Post;
import java.net.URLDecoder;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;

/** A receiver that applies the events in the order of their sequencers must arrive at the files of the model. */
record EventCheck(Deployment deployment, Model model) {
    void awaitEvents() {
        Map<String, Integer> sizes = new TreeMap<>();
        model.files.forEach((key, content) -> sizes.put(key, content.bytes().length));
        Deployment.patiently().untilAsserted(() -> assertThat(sizesByEvents()).isEqualTo(sizes));
    }

    private Map<String, Integer> sizesByEvents() {
        Map<String, Integer> sizes = new TreeMap<>();
        deployment.receiver.queueOf(Deployment.BUCKET).stream()
                .filter(post -> !post.isTest())
                .sorted(Comparator.comparing(post -> post.field("s3.object.sequencer")))
                .forEachOrdered(post -> apply(post, sizes));
        return sizes;
    }

    private static void apply(Post post, Map<String, Integer> sizes) {
        String key = URLDecoder.decode(post.key(), UTF_8);
        if (post.field("eventName").startsWith("ObjectCreated:")) {
            sizes.put(key, Integer.valueOf(post.field("s3.object.size")));
        } else {
            sizes.remove(key);
        }
    }
}
