package io.keplerfs.work;

/** Marks a multipart upload through a node of this process. Its caller may choose the tags of parts, which few access keys may. */
public interface EmbeddedUpload {}
