package io.keplerfs.cli.bench.target;

/**
 * A file of the benchmark.
 *
 * @param key contains only characters that need no escaping in URLs, JSON and XML
 * @param seed determines the content
 * @param sizeBytes length of the content
 */
public record BenchFile(String key, long seed, long sizeBytes) {}
