package io.keplerfs.sim;

import org.junit.jupiter.api.Test;

/** Prints what views cost in {@link ViewCosts}: {@code -Psim -Dtest=ViewCostFigures -Dnodes=3,10,30,100,300,1000}. */
class ViewCostFigures {
    @Test
    void costs() {
        for (String nodes : System.getProperty("nodes", "3,10,30,100,300,1000").split(",", -1)) {
            int size = Integer.parseInt(nodes);
            print(size + ".idle", new ViewCosts(size, 0).idleSecond());
            print(size + ".join", new ViewCosts(size, 0).join());
            print(size + ".evict", new ViewCosts(size + 1, 0).evict());
            print(size + ".drain", new ViewCosts(size + 1, 0).drain());
        }
    }

    private static void print(String name, ViewCosts.Cost cost) {
        Figure.print("views." + name + ".offers", cost.offers());
        Figure.print("views." + name + ".offer_bytes", cost.offerBytes());
        Figure.print("views." + name + ".pulls", cost.pulls());
        Figure.print("views." + name + ".millis", cost.millis());
    }
}
