package io.keplerfs.micrometer.observed;

/** The bucket and the key that a call or a handle is about. Each is empty if there is none. */
record Subject(String bucket, String key) {
    static final Subject NONE = new Subject("", "");
}
