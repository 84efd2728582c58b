package io.keplerfs.examples.web;

import io.keplerfs.KeplerException;
import io.keplerfs.KeplerNode;
import io.keplerfs.Member;
import io.keplerfs.NodeHealth;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Tells the page how the instances are doing. The probes of Kubernetes ask the actuator instead. */
@RestController
class ClusterController {
    record Instance(String name, boolean answers) {}

    record Cluster(NodeHealth health, List<Instance> instances) {}

    private final KeplerNode node;

    ClusterController(KeplerNode node) {
        this.node = node;
    }

    @GetMapping("/cluster")
    Cluster cluster() throws KeplerException {
        List<Instance> instances = node.cluster().status().members().stream()
                .filter(Member::owner)
                .map(member -> new Instance(member.label(), member.bytesUsed() >= 0))
                .toList();
        return new Cluster(node.health(), instances);
    }
}
