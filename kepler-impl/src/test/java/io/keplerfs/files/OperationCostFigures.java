package io.keplerfs.files;

import io.keplerfs.cluster.rpc.MessageKind;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Prints the requests of each call against the number of nodes ({@code -Dnodes=3,10}) and of chunks ({@code -Dchunks=0,1}). */
class OperationCostFigures {
    @Test
    void requestsPerCall() {
        for (int nodes : numbers("nodes", "3,10,100,1000")) {
            OperationCosts costs = new OperationCosts(nodes);
            for (int chunks : numbers("chunks", "0,1,16,256")) {
                OperationCosts.Life life = costs.ofFile(chunks);
                String name = "requests.nodes_" + nodes + ".chunks_" + chunks;
                print(name + ".put", life.put());
                print(name + ".overwrite", life.overwrite());
                print(name + ".get", life.get());
                print(name + ".delete", life.delete());
            }
        }
    }

    private static int[] numbers(String property, String usual) {
        return Stream.of(System.getProperty(property, usual).split(","))
                .mapToInt(Integer::parseInt)
                .toArray();
    }

    /** Leaves out the first contact of two nodes, which they have once in their runs. */
    private static void print(String name, OperationCosts.Cost cost) {
        cost.requests().remove(MessageKind.RUNS);
        System.out.println(name + ": " + cost.total() + " " + cost.requests());
    }
}
