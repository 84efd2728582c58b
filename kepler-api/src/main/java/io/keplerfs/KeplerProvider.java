package io.keplerfs;

import io.keplerfs.spi.Membership;
import io.keplerfs.spi.Store;
import io.keplerfs.spi.Transport;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Connects this API with its implementation. {@link ServiceLoader} finds it, so that an application compiles against
 * the API only.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public interface KeplerProvider {
    /**
     * Returns the implementation on the class path or module path.
     *
     * @throws IllegalStateException if there is none
     */
    static KeplerProvider find() {
        return ServiceLoader.load(KeplerProvider.class)
                .findFirst()
                .or(() -> ServiceLoader.load(KeplerProvider.class, KeplerProvider.class.getClassLoader())
                        .findFirst())
                .orElseThrow(() -> new IllegalStateException(
                        "no KeplerFS implementation found: add the dependency io.keplerfs:kepler-impl at run time"));
    }

    /** See {@link KeplerNode#start}. */
    KeplerNode start(KeplerOptions options) throws IOException;

    /** See {@link KeplerCluster#connect}. */
    KeplerCluster connect(List<URI> gateways, Credentials credentials);

    /** See {@link InMemoryNetwork#create}. */
    InMemoryNetwork inMemoryNetwork();

    /** See {@link BuiltIns#store}. */
    default Store diskStore(Store.Local local) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " has no built-in store");
    }

    /** See {@link BuiltIns#transport}. */
    default Transport tcpTransport() {
        throw new UnsupportedOperationException(getClass().getName() + " has no built-in transport");
    }

    /** See {@link BuiltIns#membership}. */
    default Membership gossipMembership() {
        throw new UnsupportedOperationException(getClass().getName() + " has no built-in membership");
    }

    /** See {@link CopyAccess#between}. An implementation that cannot read the rules of buckets lets a copy keep no grant. */
    default UnaryOperator<Notes> notesOfCopies(
            String sourceName, BucketSettings source, String targetName, BucketSettings target, boolean hasSameKey) {
        return CopyAccess.UNKNOWN_SOURCE::notesOf;
    }

    /** See {@link CopyAccess#guarded}. */
    default BucketSettings guardedSettings(BucketSettings source, BucketSettings target) {
        throw new UnsupportedOperationException(getClass().getName() + " cannot read the rules of buckets");
    }

    /** The names of the notes that protect the files of a bucket. An implementation that cannot read the rules of buckets returns all. */
    default Set<String> protectiveNotes(BucketSettings bucket) {
        return bucket.notes().keySet();
    }

    /** Gives the notes of a restored version the default retention of its bucket, unless they have a retention. */
    default Notes withDefaultRetention(BucketSettings bucket, Notes notes, Instant written) {
        return notes;
    }
}
