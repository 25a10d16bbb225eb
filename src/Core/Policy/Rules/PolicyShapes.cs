using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Every field of <c>policies/data.yaml</c>.</summary>
internal static class PolicyShapes
{
    private static readonly Shape Profiles = new ListShape("Where it holds; everywhere when absent.",
        new ChoiceShape("A profile.", "prod-critical", "prod-standard", "staging-standard", "dev-flex"), 1, 4, Unique: true);

    private static readonly Shape Words = new ListShape("Words.", new WordShape("A word.", 256), 1, 500);

    private static readonly Shape Allow = new MapShape("An entry of the allow-list.",
        new FieldShape("programs", Words, true),
        new FieldShape("subcommands", Words),
        new FieldShape("step_shell", new BooleanShape("Only as the shell of a shell: true step.")),
        new FieldShape("services", Words),
        new FieldShape("accounts", Words),
        new FieldShape("targets", Words),
        new FieldShape("reads", new BooleanShape("Only as far as the command reads; hosts that it asks must stand under the step's network.")),
        new FieldShape("writes", Words),
        new FieldShape("profiles", Profiles));

    private static readonly Shape Reaching = new MapShape("A command that changes something, and its blast radius.",
        new FieldShape("programs", Words, true),
        new FieldShape("arguments", Words),
        new FieldShape("options", Words),
        new FieldShape("radius", new ChoiceShape("What it has at least.", "medium", "high"), true));

    private static readonly Shape Rule = new MapShape("A rule.",
        new FieldShape("id", new TextShape("Stable id.", 128, "^[a-z0-9][a-z0-9.-]*$", "lower-case letters, digits, dots and dashes"), true),
        new FieldShape("effect", new ChoiceShape("What it does.", "deny", "two_keys", "approval"), true),
        new FieldShape("reason", new TextShape("Plain words for the operator.", 300), true),
        new FieldShape("profiles", Profiles),
        new FieldShape("programs", Words),
        new FieldShape("arguments", Words),
        new FieldShape("argument_prefixes", Words),
        new FieldShape("options", Words),
        new FieldShape("services", Words),
        new FieldShape("accounts", Words),
        new FieldShape("targets", Words),
        new FieldShape(
            "sql",
            new ListShape("Kinds of statement.", new ChoiceShape("A kind.", [.. SqlStatements.All.Order(StringComparer.Ordinal)]), 1, 20)
        ),
        new FieldShape(
            "opaque",
            new ListShape("Kinds of opaque command.", new ChoiceShape("A kind.", [.. OpaqueKinds.All.Order(StringComparer.Ordinal)]), 1, 20)
        )
    );

    private static readonly Shape Requirement = new MapShape("What a change needs beside its commands' rules.",
        new FieldShape("id", new TextShape("Stable id.", 64, "^[a-z0-9][a-z0-9.-]*$", "lower-case letters, digits, dots and dashes"), true),
        new FieldShape("when", new TextShape("The condition, over the facts of the change.", CelExpression.MaxLength, Multiline: true), true),
        new FieldShape("zone", new TextShape("Time zone of now, such as Europe/Berlin; UTC when absent.", 64)),
        new FieldShape("approval", new TextShape("Who must agree, such as 2 of payments.", QuorumExpression.MaxLength)),
        new FieldShape("deny", new TextShape("That it may not be done, and why, in plain words.", 300)),
        new FieldShape("reason", new TextShape("Why people must agree, in plain words.", 300)),
        new FieldShape("reads", new BooleanShape("Also for steps that are proven to only read.")),
        new FieldShape("except", new ChoiceShape("What lifts a denial.", "break_glass")));

    private static readonly Shape Emergency = new MapShape("A change that one person on call may make alone.",
        new FieldShape("id", new TextShape("Stable id.", 64, "^[a-z0-9][a-z0-9.-]*$", "lower-case letters, digits, dots and dashes"), true),
        new FieldShape("on_call", new TextShape("The schedule that has them on call.", 64), true),
        new FieldShape(
            "when",
            new TextShape("What must hold of each changing step, over the facts of the change.", CelExpression.MaxLength, Multiline: true),
            true),
        new FieldShape("hosts", new IntegerShape("Most hosts that it may change.", 0, 100), true));

    public static readonly MapShape Data = new("Command scopes and rules.",
        new FieldShape("version", new IntegerShape("Version of this format.", 1, 1), true),
        new FieldShape("trusted_folders", Words, true),
        new FieldShape("shell_builtins", Words, true),
        new FieldShape("denied_hosts", Words),
        new FieldShape(
            "reading_asks_nobody",
            new ListShape(
                "Profiles of prod in which a step that is proven to only read needs no approval; none when absent.",
                new ChoiceShape("A profile.", "prod-critical", "prod-standard"),
                1,
                2,
                Unique: true
            )
        ),
        new FieldShape(
            "blast_radius",
            new MapShape(
                "From when on a change has at least this blast radius.",
                new FieldShape("medium", new IntegerShape("Hosts.", 2, 100_000), true),
                new FieldShape("high", new IntegerShape("Hosts.", 2, 100_000), true),
                new FieldShape("profiles", Profiles),
                new FieldShape("commands", new ListShape("Commands that reach further than their hosts.", Reaching, 0, 100))
            )
        ),
        new FieldShape("allow", new ListShape("The allow-list.", Allow, 0, 500), true),
        new FieldShape("rules", new ListShape("The rules.", Rule, 0, 500), true),
        new FieldShape("requirements", new ListShape("Who must agree, and what may not be done, by who asks, where and when.", Requirement, 0, 100)),
        new FieldShape("emergencies", new ListShape("Which changes one person on call may make alone; none when absent.", Emergency, 0, 100)));
}
