package io.keplerfs.spring;

import io.keplerfs.KeplerCluster;
import io.keplerfs.nio.KeplerFileSystemProvider;
import io.keplerfs.nio.KeplerFileSystems;
import io.keplerfs.text.BucketAndKey;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.PropertyEditorRegistrar;
import org.springframework.beans.PropertyEditorRegistry;
import org.springframework.beans.PropertyEditorRegistrySupport;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.propertyeditors.PathEditor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.ResourceEditor;

/** Makes a {@link Path} of {@code kepler:<bucket>/<key>}, and keeps one file system for each bucket. Thread-safe. */
final class BucketPaths implements DisposableBean {
    private final KeplerCluster cluster;
    private final Map<String, FileSystem> byBucket = new ConcurrentHashMap<>();

    BucketPaths(KeplerCluster cluster) {
        this.cluster = cluster;
    }

    private Path at(String location, BucketCheck buckets) {
        UrlHandlerInstallation.ensure();
        try {
            return new KeplerFileSystemProvider().getPath(URI.create(location)).normalize();
        } catch (FileSystemNotFoundException | IllegalArgumentException ofNoRegisteredNode) {
            BucketAndKey name = BucketAndKey.parse(location);
            if (!BucketAndKey.isBucketName(name.bucket())) {
                throw new IllegalArgumentException("'" + name.bucket() + "'" + BucketAndKey.NO_BUCKET_NAME);
            }
            buckets.checkPath(name.bucket());
            return fileSystemOf(name.bucket()).getPath("/", name.key()).normalize();
        }
    }

    private FileSystem fileSystemOf(String bucket) {
        return byBucket.compute(
                bucket,
                (name, files) -> files != null && files.isOpen() ? files : KeplerFileSystems.of(cluster.bucket(name)));
    }

    @Override
    public void destroy() throws IOException {
        IOException first = null;
        for (FileSystem files : byBucket.values()) {
            try {
                files.close();
            } catch (IOException notAppended) { // The other file systems still store the bytes of their appenders.
                if (first == null) {
                    first = notAppended;
                } else {
                    first.addSuppressed(notAppended);
                }
            }
        }
        if (first != null) {
            throw first;
        }
    }

    /** Replaces Spring's default editor of paths, which {@code @Value} and {@code @ConfigurationProperties} use. */
    record Registrar(ConfigurableApplicationContext context, BucketCheck buckets) implements PropertyEditorRegistrar {
        @Override
        public boolean overridesDefaultEditors() {
            return true;
        }

        @Override
        public void registerCustomEditors(PropertyEditorRegistry registry) {
            PathEditor editor = new PathEditor(new ResourceEditor(context, context.getEnvironment())) {
                @Override
                public void setAsText(String text) {
                    Optional<String> location = BucketAndKey.locationInSetting(text);
                    if (location.isPresent()) {
                        setValue(context.getBeanFactory()
                                .getBean(BucketPaths.class)
                                .at(location.get(), buckets));
                    } else {
                        super.setAsText(text);
                    }
                }
            };
            if (registry instanceof PropertyEditorRegistrySupport defaults) {
                defaults.overrideDefaultEditor(Path.class, editor);
            } else {
                registry.registerCustomEditor(Path.class, editor);
            }
        }
    }
}
