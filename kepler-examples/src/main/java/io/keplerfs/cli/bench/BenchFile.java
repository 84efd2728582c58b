package io.keplerfs.cli.bench;

/**
 * A file of the benchmark.
 *
 * @param key contains only characters that need no escaping in URLs, JSON and XML
 * @param seed determines the content
 * @param sizeBytes length of the content
 */
record BenchFile(String key, long seed, long sizeBytes) {}
