using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines the schemas, readers and canonical JSON writers for the structured fields of a step, such as <c>rollback</c>, <c>retry</c> and
/// <c>outputs</c>.
/// </summary>
internal static class StepFieldSchemas
{
    /// <summary>Returns a one-element array, or an empty array if the string is null.</summary>
    public static ImmutableArray<string> ToArrayOrEmpty(string? text) => text is null ? [] : [text];

    public static readonly ValueShape TimeoutShape = new DurationShape(
        "The timeout for each attempt. Default: 5m.",
        TimeSpan.FromSeconds(1),
        TimeSpan.FromHours(24)
    );

    public static readonly ValueShape AbsolutePathShape = new TextShape("An absolute path.", 4096, "^(/|\\{\\{)", "an absolute path");

    public static readonly ListShape KeepShape = new(
        "Files in the working directory to save as artifacts. * and ? match within a directory, and ** matches any number of directories.",
        new TextShape(
            "A file name or pattern, such as dump.sql.gz or reports/*.html.",
            KeptFile.MaxNameLength,
            KeptFile.ValidPatternRegex,
            "a path in the step's working directory, without .. or the characters \\ $ ` ; | < > \""
        )
        {
            AllowsInputTemplates = true,
        },
        1,
        KeptFile.MaxPatterns,
        Unique: true
    );

    /// <summary>Creates the schema for an identifier that templates can refer to.</summary>
    public static TextShape CreateIdentifierShape(string description) =>
        new(description, 64, "^[A-Za-z_][A-Za-z0-9_]*$", "letters, digits and underscores");

    public static readonly ValueShape CommandShape = new UnionShape("The command must be a list of arguments or a script.",
        new ListShape("The program and its arguments, one per element. They are not interpreted by a shell.",
            new CommandArgumentShape("One argument.", 32 * 1024), 1, 256),
        new TextShape("A script. Without a shebang line, it runs in bash with set -eu.", 32 * 1024, Multiline: true));

    public static StepCommand ReadCommand(RawMapReader reader) =>
        new()
        {
            Argv = reader.GetStringList("command") is { IsEmpty: false } argv
                ? argv
                : [reader.GetString("command") ?? reader.GetString("sql") ?? ""],
            Shell = reader.GetBoolean("shell")
        };

    public static void WriteCommand(NormalFormWriter json, StepCommand command)
    {
        if (command.Shell)
            json.WriteString("command", command.Argv[0]);
        else
            json.WriteStringArray("command", command.Argv);
    }

    public static readonly TextShape UserNameShape = new("The user account that runs the command on the hosts, such as root. Default: the login user.",
        InventoryHostValidator.MaxUserNameLength, "^[A-Za-z0-9_][A-Za-z0-9._+@-]*$", "a user name");

    public static readonly TextShape AnswererShape = new("The group or role that can complete this manual step. Default: anyone who "
        + "can operate the run.", 128);

    private static readonly ValueShape RollbackCommandShape = new ObjectShape("How to roll back the step.",
        new FieldShape("command", CommandShape, true),
        DatabaseStepFields.RollbackSql,
        new FieldShape("shell", new BooleanShape("Whether the command is a script.")),
        new FieldShape("become", UserNameShape with { Description = "The user account that runs the rollback on the hosts. Default: the step's user." }),
        new FieldShape("timeout", TimeoutShape),
        new FieldShape(
            "conditions",
            new ListShape("The conditions that trigger the rollback. Default: [failure].",
                new ChoiceShape("A condition.", "failure", "manual"), 1, 2, Unique: true)
        ),
        new FieldShape("ask", new TextShape(
            "Instructions for rolling back a manual step, in Markdown. Use instead of 'command'.", 8000, Multiline: true)),
        new FieldShape("by", AnswererShape with { Description = "The group or role that performs the rollback. Default: the same as for the step." })
    )
    {
        Substitutes =
            [new("ask", "command", ExclusiveFields: ["by"], SharedFields: ["timeout", "conditions"], "A manual rollback does not run a command."), DatabaseStepFields.RollbackSubstitute],
    };

    public static readonly ValueShape RollbackShape = new UnionShape(
        "How to roll back the step: a mapping with a command, or 'auto' on hosts, Kubernetes clusters and databases.",
        RollbackCommandShape,
        AutomaticRollback.Shape);

    public static RollbackCommand? ReadRollback(RawMapReader step) => step.GetMap("rollback") is { } reader ? ReadRollbackCommand(step, reader)
        : step.GetString("rollback") == AutomaticRollback.Keyword ? AutomaticRollback.Command
        : null;

    private static RollbackCommand ReadRollbackCommand(RawMapReader step, RawMapReader reader) => new(
        reader.GetString("ask") is { } instructions ? StepQuestion.CreatePlaceholderCommand(instructions) : ReadCommand(reader),
        reader.GetDuration("timeout") ?? (reader.HasField("sql") ? DatabaseStepFields.DefaultTimeout : RunbookStep.DefaultTimeout),
        reader.GetStringList("conditions") is { IsEmpty: false } conditions ? conditions : ["failure"])
    {
        Become = reader.GetString("become") ?? step.GetString("become"),
        Ask = reader.GetString("ask") is not { } text ? null : new StepQuestion
        {
            Text = text,
            By = reader.GetString("by") ?? step.GetString("by"),
            TimeoutSeconds = ToWholeSeconds(reader.GetDuration("timeout")),
        },
    };

    private static int? ToWholeSeconds(TimeSpan? time) => time is { } given ? (int)given.TotalSeconds : null;

    public static void WriteRollback(NormalFormWriter json, RunbookStep step)
    {
        if (step.Rollback is { IsAutomatic: true })
            json.WriteString("rollback", AutomaticRollback.Keyword);
        else if (step.Rollback is not null)
            json.WriteObject("rollback", step, static (json, step) =>
            {
                var rollback = step.Rollback!;
                if (rollback.Ask is { } ask)
                {
                    json.WriteString("ask", rollback.Command.Argv[^1]);
                    json.WriteString("by", ask.By == step.Ask?.By ? null : ask.By);
                    if (ask.TimeoutSeconds is { } seconds)
                        json.WriteDuration("timeout", TimeSpan.FromSeconds(seconds));
                    json.WriteStringArray("conditions", rollback.Conditions);
                    return;
                }

                WriteCommand(json, rollback.Command);
                if (rollback.Command.Shell)
                    json.WriteBoolean("shell", true);
                json.WriteDuration("timeout", rollback.Timeout);
                json.WriteStringArray("conditions", rollback.Conditions);
                json.WriteString("become", rollback.Become == step.Become ? null : rollback.Become);
            });
    }

    /// <summary>Returns whether the step has a rollback that runs automatically on failure.</summary>
    public static bool HasRollbackOnFailure(RawMapReader step) => ReadRollback(step)?.Conditions.Contains("failure") ?? false;

    public static readonly ValueShape RetryShape = new ObjectShape("How to retry the step automatically if it fails.",
        new FieldShape("max_attempts", new IntegerShape("The maximum number of retries after the first attempt.", 0, 5000)),
        new FieldShape("backoff", new DurationShape("The delay before each retry. Default: 5s.", TimeSpan.Zero, TimeSpan.FromHours(1))));

    public static void ReadRetry(RunbookStep step, RawMapReader reader)
    {
        step.MaxRetries = reader.GetMap("retry")?.GetInt32("max_attempts");
        step.RetryBackoff = reader.GetMap("retry")?.GetDuration("backoff") ?? step.RetryBackoff;
    }

    public static void WriteRetry(NormalFormWriter json, RunbookStep step) => json.WriteObject("retry", step, static (json, step) =>
    {
        json.WriteInteger("max_attempts", step.MaxRetries);
        json.WriteDuration("backoff", step.RetryBackoff);
    });

    public static ImmutableArray<string> FormatRetry(PlannedStep step) =>
        step.MaxRetries == 0 ? [] : [$"{(step.MaxRetries == 1 ? "1 retry after" : $"up to {step.MaxRetries} retries, each after")} "
            + $"{DurationFormat.Format(TimeSpan.FromSeconds(step.RetryBackoffSeconds))}"];

    private static readonly ValueShape CredentialIdShape =
        new TextShape("A credential ID.", 128, "^[A-Za-z0-9][A-Za-z0-9._-]*$", "letters, digits, dots, dashes and underscores");

    public static readonly ValueShape CredentialShape = new UnionShape("A credential must be an ID, or an object with id, env, path_env and ttl.",
        CredentialIdShape,
        new ObjectShape("A credential with options.",
            new FieldShape("id", CredentialIdShape, true),
            new FieldShape("env", new TextShape(
                "The environment variable that passes the credential to the step.", 128, "^[A-Za-z_][A-Za-z0-9_]*$", "a variable name")),
            new FieldShape("path_env", new TextShape("The environment variable that contains the path of the credential's file, such as KUBECONFIG.",
                128, "^[A-Za-z_][A-Za-z0-9_]*$", "a variable name")),
            new FieldShape("ttl", new DurationShape(
                "How long the credential is leased to the step. Maximum: 5m.", TimeSpan.FromSeconds(1), StepCredential.MaxTtl))));

    public static StepCredential? ReadCredential(RawNode node) => node switch
    {
        RawScalar scalar => new(scalar.Text, null, StepCredential.MaxTtl),
        RawMap map when new RawMapReader(map) is var reader =>
            new(reader.GetString("id") ?? "", reader.GetString("env"), reader.GetDuration("ttl") ?? StepCredential.MaxTtl)
            {
                PathEnv = reader.GetString("path_env"),
            },
        _ => null,
    };

    public static void WriteCredential(NormalFormWriter json, StepCredential credential)
    {
        json.WriteString("id", credential.Id);
        json.WriteString("env", credential.Env);
        json.WriteString("path_env", credential.PathEnv);
        json.WriteDuration("ttl", credential.Ttl);
    }

    public static readonly ValueShape ExpectShape = new ObjectShape("The success criteria for the step.",
        new FieldShape("exit_code", new IntegerShape("The expected exit code. Default: 0.", 0, 255)),
        new FieldShape("stdout_matches", new TextShape("A regular expression that the step's standard output must match.", 1024)));

    public static void ReadExpectation(RunbookStep step, RawMapReader reader)
    {
        if (reader.GetMap("expect") is { } expect)
            step.Expect = new(expect.GetInt32("exit_code") ?? 0, expect.GetString("stdout_matches"));
    }

    public static void WriteExpectation(NormalFormWriter json, RunbookStep step) => json.WriteObject("expect", step.Expect, static (json, expect) =>
    {
        json.WriteInteger("exit_code", expect.ExitCode);
        json.WriteString("stdout_matches", expect.StdoutMatches);
    });

    public static ImmutableArray<string> FormatExpectation(PlannedStep step) =>
    [
        .. step.Expect.ExitCode == 0 ? [] : ToArrayOrEmpty($"exit code {step.Expect.ExitCode}"),
        .. step.Expect.StdoutMatches is { } pattern ? ToArrayOrEmpty("output matching " + pattern) : [],
    ];

    public static readonly ValueShape ApprovalShape = new ObjectShape("Who must approve the step.",
        new FieldShape("quorum", new TextShape("The required approvers, such as 1 of sre and 1 of dba.", 500), true));

    public static void WriteApproval(NormalFormWriter json, RunbookStep step)
    {
        if (step.Quorum is not null)
            json.WriteObject("approval", step.Quorum, static (json, quorum) => json.WriteString("quorum", quorum));
    }

    public static readonly ValueShape ActionBudgetShape = new ObjectShape("A rate limit for actions on each target.",
        new FieldShape("per", new DurationShape("The time window.", TimeSpan.FromSeconds(1), TimeSpan.FromDays(366)), true),
        new FieldShape("max", new IntegerShape("The maximum number of actions in the time window.", 1, 10_000), true));

    public static ActionBudget? ReadActionBudget(RawMapReader reader) =>
        reader.GetMap("action_budget") is { } budget && budget.GetDuration("per") is { } per && budget.GetInt32("max") is { } max
            ? new ActionBudget((int)Math.Ceiling(per.TotalSeconds), max) : null;

    public static void WriteActionBudget(NormalFormWriter json, RunbookStep step)
    {
        if (step.ActionBudget is not null)
            json.WriteObject("action_budget", step.ActionBudget, static (json, budget) =>
            {
                json.WriteDuration("per", TimeSpan.FromSeconds(budget.PerSeconds));
                json.WriteInteger("max", budget.Max);
            });
    }

    private static readonly ValueShape HostSelectorShape = new TextShape("Host names or labels, such as web-1 or role=web, site=fra.", 4096);

    public static readonly ValueShape HostsShape = new UnionShape("Inventory hosts, specified as a selector (names or labels) or a list of names.",
        new ListShape("Names.", HostSelectorShape, 1, 1000, Unique: true), HostSelectorShape);

    public static readonly ValueShape InventoryShape = new UnionShape(
        "Ansible steps only. A selector for additional hosts, such as role=db. The playbooks can read the names, addresses and labels of these hosts.",
        new ListShape("Names.", HostSelectorShape, 1, 1000, Unique: true), HostSelectorShape);

    /// <summary>
    /// Reads a step's host selectors. A step that sets a connector but no hosts inherits the runbook's hosts only if that connector
    /// requires hosts. A step that sets a cluster or another target does not inherit them.
    /// </summary>
    public static ImmutableArray<string> ReadHosts(RawMapReader reader, RunbookStep step) =>
        reader.HasField("hosts") ? reader.GetStringOrList("hosts")
        : reader.HasField("cluster") || reader.HasField(TargetReference.Field) ? []
        : reader.GetString("connector") is not { } connector || StepConnectorRegistry.FindByName(connector) is { RequiresHosts: true }
            ? step.Hosts
            : [];

    /// <summary>Returns the connector for a step that does not specify one.</summary>
    public static string GetDefaultConnector(ImmutableArray<string> hosts) =>
        hosts.IsEmpty ? StepConnectorRegistry.Default : StepConnectorRegistry.DefaultWithHosts;

    public static readonly ValueShape RolloutShape = new ObjectShape("How the step is rolled out across its hosts.",
        new FieldShape("at_once", new CountOrPercentShape("The maximum number of hosts that run the step in parallel. Default: 1.")),
        new FieldShape("stop_after", new CountOrPercentShape("The rollout stops when this many hosts have failed. Default: 1.")),
        new FieldShape("canary", new IntegerShape(
            "The number of canary hosts. The step must succeed on these hosts before it starts on the others. Default: none.", 0, 1000)));

    public static RolloutRule? ReadRollout(RawMapReader reader) => reader.GetMap("rollout") is not { } rollout ? null : new(
        ReadShare(rollout, "at_once") ?? RolloutRule.Default.AtOnce,
        ReadShare(rollout, "stop_after") ?? RolloutRule.Default.StopAfter,
        rollout.GetInt32("canary") ?? 0);

    private static HostCountOrPercent? ReadShare(RawMapReader reader, string name) =>
        reader.GetString(name) is { } text && HostCountOrPercent.TryParse(text, out var share) ? share : null;

    public static void WriteRollout(NormalFormWriter json, RunbookStep step)
    {
        if (step.Rollout != RolloutRule.Default)
            json.WriteObject("rollout", step.Rollout, static (json, rollout) =>
            {
                json.WriteString("at_once", rollout.AtOnce.ToString());
                json.WriteString("stop_after", rollout.StopAfter.ToString());
                json.WriteInteger("canary", rollout.Canary);
            });
    }

    /// <summary>The canonical JSON field that stores a manual step's <c>timeout</c>.</summary>
    public const string AnswerTimeoutField = "answer_within";

    public static void ReadManualStep(RunbookStep step, RawMapReader reader)
    {
        if (reader.GetString("ask") is not { } text)
            return;
        // In canonical JSON every step has `command` and `timeout`, so the answer timeout is stored in a separate field.
        var answerTimeout = reader.HasField("command") ? reader.GetDuration(AnswerTimeoutField) : reader.GetDuration("timeout");
        step.Ask = new StepQuestion { Text = text, TimeoutSeconds = ToWholeSeconds(answerTimeout) };
        // Store the text as the step's command so that outputs of earlier steps are substituted into it.
        step.Command = StepQuestion.CreatePlaceholderCommand(text);
        // Runbook-level defaults apply only to command steps.
        (step.Hosts, step.Connector, step.Targets, step.ActionBudget) = ([], StepConnectorRegistry.Default, [], null);
        (step.Credentials, step.Network) = ([], []);
    }
}
