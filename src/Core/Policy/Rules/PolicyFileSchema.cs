using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The schema of <c>policies/data.yaml</c>.</summary>
internal static class PolicyFileSchema
{
    private static readonly ValueShape Profiles = new ListShape("The environment profiles that this entry applies to. Default: all profiles.",
        new ChoiceShape("An environment profile.", "prod-critical", "prod-standard", "staging-standard", "dev-flex"), 1, 4, Unique: true);

    private static readonly ValueShape WordList = new ListShape("A list of strings.", new CommandArgumentShape("A string.", 256), 1, 500);

    private static readonly ValueShape AllowEntryShape = new ObjectShape("An allow-list entry.",
        new FieldShape("programs", WordList, true),
        new FieldShape("subcommands", WordList),
        new FieldShape("arguments", new ListShape("The only argument lists that are allowed.", new ListShape(
            "All arguments of one command. A final * matches the rest of an argument, and a final $* also matches an unquoted variable.",
            new CommandArgumentShape("An argument.", 4096), 0, 200), 1, 500)),
        new FieldShape("step_shell", new BooleanShape("Allow this program only as the interpreter for steps that set 'shell: true'.")),
        new FieldShape("services", WordList),
        new FieldShape("accounts", WordList),
        new FieldShape("targets", WordList),
        new FieldShape("reads", new BooleanShape(
            "Allow only read-only uses of the program. On the worker, hosts that it connects to must be in the step's network field.")),
        new FieldShape("writes", WordList),
        new FieldShape("profiles", Profiles));

    private static readonly ValueShape ToolShape = new ObjectShape("A program and its read-only subcommands.",
        new FieldShape("program", new TextShape("The program's name.", 128, "^[A-Za-z0-9_][A-Za-z0-9_.+-]*$", "a name without a directory"), true),
        new FieldShape("reads", new ListShape("The read-only subcommands. Use * to match one operand, or end with ... to match any number of operands.",
            new CommandArgumentShape("A subcommand.", 256), 1, 500), true),
        new FieldShape("options", new ListShape("The options that are allowed with these subcommands.",
            new TextShape("An option.", 64, "^--?[A-Za-z0-9][A-Za-z0-9_-]*=?$", "an option such as -v, or --format= if it takes a value"), 1, 200)),
        new FieldShape("profiles", Profiles));

    private static readonly ValueShape BlastRadiusCommand = new ObjectShape("Sets the blast radius of a command that makes changes.",
        new FieldShape("programs", WordList, true),
        new FieldShape("arguments", WordList),
        new FieldShape("options", WordList),
        new FieldShape("radius", new ChoiceShape("The minimum blast radius of the command.", "medium", "high"), true));

    private static readonly ValueShape Rule = new ObjectShape("A rule.",
        new FieldShape("id", new TextShape("A stable, unique ID.", 128, "^[a-z0-9][a-z0-9.-]*$", "lowercase letters, digits, dots and dashes"), true),
        new FieldShape("effect", new ChoiceShape("The effect of the rule when it matches.", "deny", "two_keys", "approval"), true),
        new FieldShape("reason", new TextShape("The explanation shown to the operator.", 300), true),
        new FieldShape("profiles", Profiles),
        new FieldShape("programs", WordList),
        new FieldShape("arguments", WordList),
        new FieldShape("argument_prefixes", WordList),
        new FieldShape("options", WordList),
        new FieldShape("except_reads", new BooleanShape("Whether the rule ignores commands that are proven read-only.")),
        new FieldShape("services", WordList),
        new FieldShape("accounts", WordList),
        new FieldShape("targets", WordList),
        new FieldShape(
            "sql",
            new ListShape(
                "The SQL statement types to match.",
                new ChoiceShape("A SQL statement type.", [.. SqlStatementClassifier.All.Order(StringComparer.Ordinal)]), 1, 20)
        ),
        new FieldShape(
            "opaque",
            new ListShape("The types of opaque commands to match. An opaque command is one that policy cannot inspect.",
                new ChoiceShape("A type of opaque command.", [.. OpaqueCommandKinds.All.Order(StringComparer.Ordinal)]), 1, 20)
        )
    );

    private static readonly ValueShape RequirementShape = new ObjectShape(
        "An approval requirement or restriction that applies in addition to the command rules.",
        new FieldShape("id", new TextShape("A stable, unique ID.", 64, "^[a-z0-9][a-z0-9.-]*$", "lowercase letters, digits, dots and dashes"), true),
        new FieldShape("when", new TextShape("The condition under which the requirement applies.", CelExpression.MaxLength, Multiline: true), true),
        new FieldShape("zone", new TextShape("The time zone for `now`, such as Europe/Berlin. Default: UTC.", 64)),
        new FieldShape("approval", new TextShape("The required approvers, such as 2 of payments.", QuorumExpression.MaxLength)),
        new FieldShape("deny", new TextShape("Denies the change and shows this text as the reason.", 300)),
        new FieldShape("reason", new TextShape("The reason that approval is required.", 300)),
        new FieldShape("reads", new BooleanShape("Whether the requirement also applies to read-only steps.")),
        new FieldShape("except", new ChoiceShape("Set to break_glass to allow a denied change while break-glass access is active.", "break_glass")));

    private static readonly ValueShape EmergencyShape = new ObjectShape(
        "An emergency change that an on-call engineer can make without a second approver.",
        new FieldShape("id", new TextShape("A stable, unique ID.", 64, "^[a-z0-9][a-z0-9.-]*$", "lowercase letters, digits, dots and dashes"), true),
        new FieldShape("on_call", new TextShape("The name of an on-call schedule. The requester must currently be on call in "
            + "that schedule.", 64), true),
        new FieldShape(
            "when",
            new TextShape("A condition that must be true for every step that makes changes.", CelExpression.MaxLength, Multiline: true),
            true),
        new FieldShape("hosts", new IntegerShape("The maximum number of hosts that the change can affect.", 0, 100), true));

    private static readonly ObjectShape StandaloneRoot = new("A policy that defines which commands are allowed and which require approval.",
        new FieldShape("preset", new ChoiceShape(
            "Builds on the shipped policy and this preset's settings. Without it, version, trusted_folders, shell_builtins, allow and rules are required.",
            [.. PolicyPresetCatalog.Names])),
        new FieldShape("settings", PolicySettingCatalog.Shape),
        new FieldShape("credential_files", new ListShape("More files that cannot be read without approval. Requires a preset.",
            new TextShape("An absolute path, or a relative path that matches in every directory. * matches any part of one name.", 256,
                "^/?[^/]+(/[^/]+)*/?$", "a path such as /srv/app/secrets/ or *.token"), 1, 500)),
        new FieldShape("version", new IntegerShape("The file format version.", 1, 1), true),
        new FieldShape("trusted_folders", WordList, true),
        new FieldShape("shell_builtins", WordList, true),
        new FieldShape("denied_hosts", WordList),
        new FieldShape("critical_runbooks", new ListShape("The runbooks that always use the prod-critical profile in prod. Default: none.",
            new TextShape("A runbook ID, or the start of one followed by *.", 128, "^([A-Za-z0-9][A-Za-z0-9._-]*[*]?|[*])$",
                "a runbook ID such as rb-failover, or a pattern such as rb-db-*"), 1, 500)),
        new FieldShape(
            "reading_asks_nobody",
            new ListShape(
                "The production environment profiles that skip approval for steps verified as read-only. Default: none.",
                new ChoiceShape("An environment profile.", "prod-critical", "prod-standard"),
                1,
                2,
                Unique: true
            )
        ),
        new FieldShape(
            "blast_radius",
            new ObjectShape(
                "The thresholds for a medium and a high blast radius, in number of affected hosts.",
                new FieldShape("medium", new IntegerShape("The minimum number of affected hosts for this blast radius.", 2, 100_000), true),
                new FieldShape("high", new IntegerShape("The minimum number of affected hosts for this blast radius.", 2, 100_000), true),
                new FieldShape("profiles", Profiles),
                new FieldShape("commands", new ListShape("Commands whose impact extends beyond the hosts they run on.", BlastRadiusCommand, 0, 100))
            )
        ),
        new FieldShape("allow", new ListShape("The allow-list.", AllowEntryShape, 0, 500), true),
        new FieldShape("tools", new ListShape("A list of programs and their subcommands. Policy allows these subcommands and treats them as read-only.", ToolShape, 0, 500)),
        new FieldShape("rules", new ListShape("The command rules.", Rule, 0, 500), true),
        new FieldShape("requirements", new ListShape(
            "Approval requirements and restrictions based on the requester, target and time.", RequirementShape, 0, 100)),
        AccessRuleReader.Field,
        new FieldShape("emergencies", new ListShape(
            "The emergency changes that an on-call engineer can make without a second approver. Default: none.", EmergencyShape, 0, 100)));

    /// <summary>All fields of a policy file. None is required, because a preset supplies them.</summary>
    public static readonly ObjectShape Root = StandaloneRoot with { Fields = [.. StandaloneRoot.Fields.Select(f => f with { Required = false })] };

    public static ObjectShape GetShape(RawNode file) => file is RawMap map && map["preset"] is not null ? Root : StandaloneRoot;
}
