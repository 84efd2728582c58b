package io.keplerfs.admin;

import java.util.Optional;
import java.util.function.Supplier;

/** Finds the administration of a node or a cluster, which may be a proxy, a fake or a mock. */
final class AdminLookup {
    private AdminLookup() {}

    /** A mock may implement the type and still return null from {@code admin()}, so the object itself comes first. */
    static <A> Optional<A> find(Class<A> type, Object api, Supplier<?> admin) {
        return Optional.ofNullable(type.isInstance(api) ? api : admin.get())
                .filter(type::isInstance)
                .map(type::cast);
    }
}
