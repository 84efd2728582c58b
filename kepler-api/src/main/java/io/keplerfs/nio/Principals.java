package io.keplerfs.nio;

import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.util.Objects;

/** Finds users and groups. A bucket knows no accounts, so every name is one. */
final class Principals extends UserPrincipalLookupService {
    static final Principals LOOKUP = new Principals();

    private Principals() {}

    @Override
    public UserPrincipal lookupPrincipalByName(String name) {
        return new User(Objects.requireNonNull(name, "name"));
    }

    @Override
    public GroupPrincipal lookupPrincipalByGroupName(String group) {
        return new Group(Objects.requireNonNull(group, "group"));
    }

    record User(String name) implements UserPrincipal {
        @Override
        public String getName() {
            return name;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    record Group(String name) implements GroupPrincipal {
        @Override
        public String getName() {
            return name;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    @Override
    public String toString() {
        return "UserPrincipalLookupService[kepler]";
    }
}
