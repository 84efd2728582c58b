package io.keplerfs.sim.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.keplerfs.spi.ForwardingStore;
import io.keplerfs.spi.RegisterRow;
import io.keplerfs.spi.Store;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A store on disk overwrites deleted data only after certain changes. No background job of an idle cluster may make one. */
@Tag("long")
class IdleDeletionsTest {
    private static final Set<String> DELETIONS =
            Set.of("removeRegister", "setAsideRegister", "removePendingWrite", "removeReferences", "dequeue");

    private final Set<String> changes = new TreeSet<>();

    @Test
    void anIdleClusterReplacesAndRemovesNothing() {
        IdleCluster cluster = new IdleCluster(2, this::watched);
        cluster.pass(Duration.ofMinutes(15));
        assertThat(changes).isNotEmpty();
        changes.clear();

        cluster.pass(Duration.ofHours(2));

        assertThat(changes).isEmpty();
    }

    private Store watched(Store store) {
        return new ForwardingStore(store) {
            @Override
            public <T> CompletableFuture<T> write(Function<Transaction, T> transaction) {
                return super.write(tables -> transaction.apply(watched(tables)));
            }
        };
    }

    private Store.Transaction watched(Store.Transaction tables) {
        return Reflection.newProxy(Store.Transaction.class, (proxy, method, arguments) -> {
            if (DELETIONS.contains(method.getName())) {
                changes.add(method.getName());
            } else if (method.getName().equals("putRegister")) {
                changes.add("a write of " + ((RegisterRow) arguments[0]).key());
            }
            return method.invoke(tables, arguments);
        });
    }
}
