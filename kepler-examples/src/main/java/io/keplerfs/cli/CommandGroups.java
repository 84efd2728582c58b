package io.keplerfs.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;

/** Lists the commands in {@code kepler --help} by task. A command that no group names comes last. */
final class CommandGroups implements IHelpSectionRenderer {
    private record Group(String heading, List<String> commands) {
        Group(String heading, String commands) {
            this(heading, List.of(commands.split(" ")));
        }
    }

    private static final List<Group> GROUPS = List.of(
            new Group("Start", "demo node profile"),
            new Group("Write and read files", "put get cat sync cp mv rm link lock"),
            new Group("Browse", "ls stat find tree du versions watch uploads conflicts"),
            new Group("Buckets", "mb rb buckets import webhook"),
            new Group(
                    "Operate a cluster", "status repair scrub compression owners gc drain shrink evict merge upgrade"),
            new Group("Security", "access keys rewrap"),
            new Group("Back up and recover", "mirror config restore backup rebuild force-view"));

    @Override
    public String render(Help help) {
        Map<String, Help> left = new LinkedHashMap<>(help.subcommands());
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            Map<String, Help> members = new LinkedHashMap<>();
            for (String name : group.commands()) {
                Help command = left.remove(name);
                if (command != null) {
                    members.put(name, command);
                }
            }
            text.append(section(help, group.heading(), members));
        }
        return text + section(help, "Other commands", left);
    }

    private static String section(Help help, String heading, Map<String, Help> commands) {
        return commands.isEmpty() ? "" : help.createHeading("%n" + heading + ":%n") + help.commandList(commands);
    }
}
