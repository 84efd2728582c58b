package io.keplerfs.spring;

import io.keplerfs.KeplerOptions;

/**
 * Changes the options of the node in code, after the properties are applied. Declare it as a bean. Several run in the order of
 * their {@code @Order}.
 */
@FunctionalInterface
public interface KeplerOptionsCustomizer {
    /** Is called once, before the node starts. */
    void customize(KeplerOptions.Builder builder);
}
