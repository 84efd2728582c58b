package io.keplerfs.backup;

import io.keplerfs.admin.FollowerStatus.State;

/** What keeps a mirror or a webhook from working, and the state in which that leaves it. */
public record FollowerProblem(State state, String text) {}
