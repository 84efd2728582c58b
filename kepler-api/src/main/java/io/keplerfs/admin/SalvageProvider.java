package io.keplerfs.admin;

import io.keplerfs.KeplerCluster;
import io.keplerfs.values.Target;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Implements the static methods of {@link Salvage} and {@link MirrorCopy}. Found through {@link ServiceLoader}, as {@link io.keplerfs.KeplerProvider}
 * is.
 *
 * <p>Internal: it is public only for the other parts of KeplerFS, and is not for applications.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public interface SalvageProvider {
    /**
     * The implementation on the class or module path.
     *
     * @throws IllegalStateException if there is none
     */
    static SalvageProvider find() {
        return ServiceLoader.load(SalvageProvider.class)
                .findFirst()
                .or(() -> ServiceLoader.load(SalvageProvider.class, SalvageProvider.class.getClassLoader())
                        .findFirst())
                .orElseThrow(() -> new IllegalStateException(
                        "no KeplerFS implementation found: add the dependency io.keplerfs:kepler-impl at run time"));
    }

    /** See {@link Salvage#open(List)}. */
    Salvage open(List<Path> sources) throws IOException;

    /** See {@link Salvage#openSetAside}. */
    default Salvage openSetAside(List<Path> sources) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " reads no files that were set aside");
    }

    /** See {@link Salvage#discardSetAside}. */
    default long discardSetAside(Path directory) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " discards no files that were set aside");
    }

    /** See {@link Salvage#renew}. */
    Salvage.Renewed renew(Path directory, IntConsumer progress) throws IOException;

    /** See {@link MirrorCopy#open}. */
    default MirrorCopy openCopy(KeplerCluster cluster, String bucket, Target target) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " knows no mirrors");
    }

    /** See {@link MirrorCopy#promote}. */
    default MirrorCopy.Report promote(
            KeplerCluster cluster, String bucket, boolean force, Consumer<MirrorCopy.Finding> listener)
            throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " knows no mirrors");
    }

    /** See {@link BucketImport#into}. */
    default BucketImport.Report runImport(BucketImport options, KeplerCluster cluster, String bucket)
            throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " knows no imports");
    }

    /** See {@link MirrorCopy#target}. */
    default Target target(Path file, String name) {
        throw new UnsupportedOperationException(getClass().getName() + " knows no targets");
    }

    /** See {@link ConfigBackup#of}. */
    default ConfigBackup configOf(KeplerCluster cluster) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " backs up no configuration");
    }

    /** See {@link ConfigBackup#read}. */
    default ConfigBackup readConfig(Path file, String passphrase) throws IOException {
        throw new UnsupportedOperationException(getClass().getName() + " backs up no configuration");
    }
}
