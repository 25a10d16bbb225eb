using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines the schemas, readers and canonical JSON writers for the structured fields of a step, such as <c>rollback</c>, <c>retry</c> and
/// <c>outputs</c>.
/// </summary>
internal static class StepParts
{
    /// <summary>Returns a one-element array, or an empty array if the string is null.</summary>
    public static ImmutableArray<string> One(string? text) => text is null ? [] : [text];

    public static readonly Shape Timeout = new DurationShape(
        "The timeout for each attempt. Default: 5m.",
        TimeSpan.FromSeconds(1),
        TimeSpan.FromHours(24)
    );

    public static readonly Shape AbsolutePath = new TextShape("An absolute path.", 4096, "^(/|\\{\\{)", "an absolute path");

    public static readonly ListShape Keep = new(
        "Files in the working directory to save as artifacts. * and ? match within a directory, and ** matches any number of directories.",
        new TextShape(
            "A file name or pattern, such as dump.sql.gz or reports/*.html.",
            KeptFile.MaxName,
            KeptFile.PatternShape,
            "a path in the step's working directory, without .. or the characters \\ $ ` ; | < > \""
        )
        {
            TakesInputs = true,
            GetFormatLevel = name => KeptFile.HasPlainCharacters(name) || name.Contains("{{", StringComparison.Ordinal) ? 0 : FormatLevel.Seventh,
        },
        1,
        KeptFile.MaxPatterns,
        Unique: true
    );

    /// <summary>Creates the schema for an identifier that templates can refer to.</summary>
    public static TextShape Name(string description) => new(description, 64, "^[A-Za-z_][A-Za-z0-9_]*$", "letters, digits and underscores");

    public static readonly Shape Command = new EitherShape("The command must be a list of arguments, or a script with shell: true.",
        new ListShape("The program and its arguments, one per element. They are not interpreted by a shell.",
            new WordShape("One argument.", 32 * 1024), 1, 256),
        new TextShape("A script that runs with /bin/sh -c. Requires shell: true.", 32 * 1024, Multiline: true));

    public static StepCommand ReadCommand(RawReader read) =>
        new() { Argv = read.Texts("command") is { IsEmpty: false } words ? words : [read.Text("command") ?? ""], Shell = read.Bool("shell") };

    public static void WriteCommand(NormalFormWriter json, StepCommand command)
    {
        if (command.Shell)
            json.Text("command", command.Argv[0]);
        else
            json.Texts("command", command.Argv);
    }

    public static readonly TextShape Account = new("The user to run as on the hosts, such as root. Default: the login user.",
        HostRules.MaxUser, "^[A-Za-z0-9_][A-Za-z0-9._+@-]*$", "a user name");

    public static readonly TextShape Answerer = new("The group or role that can complete this manual step. Default: anyone who "
        + "can operate the run.", 128);

    public static readonly Shape Rollback = new MapShape("How to roll back the step.",
        new FieldShape("command", Command, true),
        new FieldShape("shell", new BooleanShape("Whether the command is a script.")),
        new FieldShape("become", Account with { Description = "The user to run the rollback as on the hosts. Default: the step's user." })
        {
            Since = FormatLevel.Third,
        },
        new FieldShape("timeout", Timeout),
        new FieldShape(
            "conditions",
            new ListShape("The conditions that trigger the rollback. Default: [failure].",
                new ChoiceShape("A condition.", "failure", "manual"), 1, 2, Unique: true)
        ),
        new FieldShape("ask", new TextShape(
            "Instructions for rolling back a manual step, in Markdown. Use instead of 'command'.", 8000, Multiline: true))
        {
            Since = FormatLevel.Fourth,
        },
        new FieldShape("by", Answerer with { Description = "The group or role that performs the rollback. Default: the same as for the step." })
        {
            Since = FormatLevel.Fourth,
        }
    )
    {
        Substitutes = [new("ask", "command", Own: ["by"], Shared: ["timeout", "conditions"], "A manual rollback does not run a command.")],
    };

    public static RollbackCommand? ReadRollback(RawReader step) => step.Map("rollback") is not { } read ? null : new(
        read.Text("ask") is { } asked ? StepQuestion.Held(asked) : ReadCommand(read),
        read.Duration("timeout") ?? RunbookStep.DefaultTimeout,
        read.Texts("conditions") is { IsEmpty: false } conditions ? conditions : ["failure"])
    {
        Become = read.Text("become") ?? step.Text("become"),
        Ask = read.Text("ask") is not { } text ? null : new StepQuestion
        {
            Text = text,
            By = read.Text("by") ?? step.Text("by"),
            TimeoutSeconds = Seconds(read.Duration("timeout")),
        },
    };

    private static int? Seconds(TimeSpan? time) => time is { } given ? (int)given.TotalSeconds : null;

    public static void WriteRollback(NormalFormWriter json, RunbookStep step)
    {
        if (step.Rollback is not null)
            json.Object("rollback", step, static (json, step) =>
            {
                var rollback = step.Rollback!;
                if (rollback.Ask is { } ask)
                {
                    json.Text("ask", rollback.Command.Argv[^1]);
                    json.Text("by", ask.By == step.Ask?.By ? null : ask.By);
                    if (ask.TimeoutSeconds is { } seconds)
                        json.Duration("timeout", TimeSpan.FromSeconds(seconds));
                    json.Texts("conditions", rollback.Conditions);
                    return;
                }

                WriteCommand(json, rollback.Command);
                if (rollback.Command.Shell)
                    json.Flag("shell", true);
                json.Duration("timeout", rollback.Timeout);
                json.Texts("conditions", rollback.Conditions);
                json.Text("become", rollback.Become == step.Become ? null : rollback.Become);
            });
    }

    /// <summary>Returns whether the step has a rollback that runs automatically on failure.</summary>
    public static bool IsUndoneAfterFailure(RawReader step) => ReadRollback(step)?.Conditions.Contains("failure") ?? false;

    public static readonly Shape Retry = new MapShape("Retries.",
        new FieldShape("max_attempts", new IntegerShape("The maximum number of retries after the first attempt.", 0, 10)),
        new FieldShape("backoff", new DurationShape("The delay before each retry. Default: 5s.", TimeSpan.Zero, TimeSpan.FromHours(1))));

    public static void ReadRetry(RunbookStep step, RawReader read)
    {
        step.MaxRetries = read.Map("retry")?.Int("max_attempts");
        step.RetryBackoff = read.Map("retry")?.Duration("backoff") ?? step.RetryBackoff;
    }

    public static void WriteRetry(NormalFormWriter json, RunbookStep step) => json.Object("retry", step, static (json, step) =>
    {
        json.Number("max_attempts", step.MaxRetries);
        json.Duration("backoff", step.RetryBackoff);
    });

    public static ImmutableArray<string> ShownRetry(PlannedStep step) =>
        step.MaxRetries == 0 ? [] : [$"{(step.MaxRetries == 1 ? "1 retry after" : $"up to {step.MaxRetries} retries, each after")} "
            + $"{DurationText.Format(TimeSpan.FromSeconds(step.RetryBackoffSeconds))}"];

    private static readonly Shape CredentialId =
        new TextShape("A credential ID.", 128, "^[A-Za-z0-9][A-Za-z0-9._-]*$", "letters, digits, dots, dashes and underscores");

    public static readonly Shape Credential = new EitherShape("A credential must be an ID, or an object with id, env and ttl.", CredentialId,
        new MapShape("A credential with options.",
            new FieldShape("id", CredentialId, true),
            new FieldShape("env", new TextShape(
                "The environment variable that contains the credential in the step.", 128, "^[A-Za-z_][A-Za-z0-9_]*$", "a variable name")),
            new FieldShape("ttl", new DurationShape(
                "How long the step's lease on the credential is valid. Maximum: 5m.", TimeSpan.FromSeconds(1), StepCredential.MaxTtl))));

    public static StepCredential? ReadCredential(RawNode node) => node switch
    {
        RawScalar scalar => new(scalar.Text, null, StepCredential.MaxTtl),
        RawMap map when new RawReader(map) is var read =>
            new(read.Text("id") ?? "", read.Text("env"), read.Duration("ttl") ?? StepCredential.MaxTtl),
        _ => null,
    };

    public static void WriteCredential(NormalFormWriter json, StepCredential credential)
    {
        json.Text("id", credential.Id);
        json.Text("env", credential.Env);
        json.Duration("ttl", credential.Ttl);
    }

    public static readonly Shape Expect = new MapShape("The success criteria for the step.",
        new FieldShape("exit_code", new IntegerShape("The expected exit code. Default: 0.", 0, 255)),
        new FieldShape("stdout_matches", new TextShape("A regular expression that the step's standard output must match.", 1024)));

    public static void ReadExpect(RunbookStep step, RawReader read)
    {
        if (read.Map("expect") is { } expect)
            step.Expect = new(expect.Int("exit_code") ?? 0, expect.Text("stdout_matches"));
    }

    public static void WriteExpect(NormalFormWriter json, RunbookStep step) => json.Object("expect", step.Expect, static (json, expect) =>
    {
        json.Number("exit_code", expect.ExitCode);
        json.Text("stdout_matches", expect.StdoutMatches);
    });

    public static ImmutableArray<string> ShownExpect(PlannedStep step) =>
    [
        .. step.Expect.ExitCode == 0 ? [] : One($"exit code {step.Expect.ExitCode}"),
        .. step.Expect.StdoutMatches is { } pattern ? One("output matching " + pattern) : [],
    ];

    public static readonly Shape Approval = new MapShape("Who must approve the step.",
        new FieldShape("quorum", new TextShape("The required approvers, such as 1 of sre and 1 of dba.", 500), true));

    public static void WriteApproval(NormalFormWriter json, RunbookStep step)
    {
        if (step.Quorum is not null)
            json.Object("approval", step.Quorum, static (json, quorum) => json.Text("quorum", quorum));
    }

    public static readonly Shape Budget = new MapShape("A rate limit for actions on each target.",
        new FieldShape("per", new DurationShape("The time window.", TimeSpan.FromSeconds(1), TimeSpan.FromDays(366)), true),
        new FieldShape("max", new IntegerShape("The maximum number of actions in the time window.", 1, 10_000), true));

    public static ActionBudget? ReadBudget(RawReader read) =>
        read.Map("action_budget") is { } budget && budget.Duration("per") is { } per && budget.Int("max") is { } max
            ? new ActionBudget((int)Math.Ceiling(per.TotalSeconds), max) : null;

    public static void WriteBudget(NormalFormWriter json, RunbookStep step)
    {
        if (step.ActionBudget is not null)
            json.Object("action_budget", step.ActionBudget, static (json, budget) =>
            {
                json.Duration("per", TimeSpan.FromSeconds(budget.PerSeconds));
                json.Number("max", budget.Max);
            });
    }

    private static readonly Shape HostSelector = new TextShape("Host names or labels, such as web-1 or role=web, site=fra.", 4096);

    public static readonly Shape Hosts = new EitherShape("Inventory hosts, specified as a selector (names or labels) or a list of names.",
        new ListShape("Names.", HostSelector, 1, 1000, Unique: true), HostSelector);

    public static readonly Shape Inventory = new EitherShape(
        "For Ansible steps, a selector for additional hosts whose names, addresses and labels are visible to the playbooks, such as role=db.",
        new ListShape("Names.", HostSelector, 1, 1000, Unique: true), HostSelector);

    /// <summary>
    /// Reads a step's host selectors. A step that sets a connector but no hosts inherits the runbook's hosts only if that connector
    /// requires hosts.
    /// </summary>
    public static ImmutableArray<string> ReadHosts(RawReader read, RunbookStep step) =>
        read.Has("hosts") ? read.Values("hosts")
        : read.Text("connector") is not { } connector || StepConnectorTable.Find(connector) is { NeedsHosts: true } ? step.Hosts : [];

    /// <summary>Returns the connector for a step that does not specify one.</summary>
    public static string ConnectorFor(ImmutableArray<string> hosts) =>
        hosts.IsEmpty ? StepConnectorTable.Default : StepConnectorTable.DefaultWithHosts;

    public static readonly Shape Rollout = new MapShape("How the step is rolled out across its hosts.",
        new FieldShape("at_once", new ShareShape("The maximum number of hosts to run on in parallel. Default: 1.")),
        new FieldShape("stop_after", new ShareShape("Stop starting the step on more hosts after this many hosts have failed. Default: 1.")),
        new FieldShape("canary", new IntegerShape(
            "The number of canary hosts. The step must succeed on these hosts before it starts on the others. Default: none.", 0, 1000)));

    public static RolloutRule? ReadRollout(RawReader read) => read.Map("rollout") is not { } rollout ? null : new(
        ReadShare(rollout, "at_once") ?? RolloutRule.Careful.AtOnce,
        ReadShare(rollout, "stop_after") ?? RolloutRule.Careful.StopAfter,
        rollout.Int("canary") ?? 0);

    private static Share? ReadShare(RawReader read, string name) => read.Text(name) is { } text && Share.TryParse(text, out var share) ? share : null;

    public static void WriteRollout(NormalFormWriter json, RunbookStep step)
    {
        if (step.Rollout != RolloutRule.Careful)
            json.Object("rollout", step.Rollout, static (json, rollout) =>
            {
                json.Text("at_once", rollout.AtOnce.ToString());
                json.Text("stop_after", rollout.StopAfter.ToString());
                json.Number("canary", rollout.Canary);
            });
    }

    /// <summary>The output fields that are allowed only in manual steps.</summary>
    public static readonly FieldShape[] OfAnswers =
    [
        new("type", new ChoiceShape("Manual steps only. The value type. Default: string.", "string", "integer", "number", "boolean")),
        new("required", new BooleanShape("Manual steps only. Whether the value is required.")),
        new("default", new WordShape("Manual steps only. The default value.", 4096)),
        new("enum", new ListShape("Manual steps only. The allowed values.", new WordShape("A value.", 4096), 1, 100)),
        new("max_length", new IntegerShape("Manual steps only. The maximum length of the value.", 1, 4096)),
        new("description", new TextShape("Manual steps only. A description shown to the person who answers.", 2000, Multiline: true)),
    ];

    /// <summary>The output fields that are allowed only in command steps.</summary>
    public static readonly FieldShape[] OfCommands =
    [
        new("file", new TextShape("A file in the step's working directory to read instead of standard output.", 128,
            "^[A-Za-z0-9_][A-Za-z0-9._-]*$", "a file name without a directory")),
        new("json", new TextShape("A JSON pointer to the value, such as /items/0/name.", 1024, "^(/|$)", "a JSON pointer that starts with /")),
    ];

    public static readonly Shape Output = new MapShape("A value taken from the step's standard output, or entered in a manual step.",
    [
        new FieldShape("name", Name("The output name. Later steps refer to it as {{steps.ID.NAME}}."), true),
        .. OfCommands,
        new FieldShape("pattern", new TextShape(
            "A regular expression that extracts the value (the first group, if there is one). In a manual step, the value must match it.", 1024)),
        .. OfAnswers.Select(f => f with { Since = FormatLevel.Third }),
    ]);

    public static StepOutputRule ReadOutput(RawMap map)
    {
        var read = new RawReader(map);
        return new StepOutputRule(read.Text("name") ?? "", read.Text("file"), read.Text("json"), read.Text("pattern"));
    }

    public static void WriteOutput(NormalFormWriter json, StepOutputRule output)
    {
        json.Text("name", output.Name);
        json.Text("file", output.File);
        json.Text("json", output.Json);
        json.Text("pattern", output.Pattern);
    }

    /// <summary>The canonical JSON field that stores a manual step's <c>timeout</c>.</summary>
    public const string AnswerWithin = "answer_within";

    public static void ReadAsk(RunbookStep step, RawReader read)
    {
        if (read.Text("ask") is not { } text)
            return;
        // In canonical JSON every step has `command` and `timeout`, so the answer timeout is stored in a separate field.
        var wait = read.Has("command") ? read.Duration(AnswerWithin) : read.Duration("timeout");
        step.Ask = new StepQuestion { Text = text, TimeoutSeconds = Seconds(wait) };
        // Store the text as the step's command so that outputs of earlier steps are substituted into it.
        step.Command = StepQuestion.Held(text);
        // Runbook-level defaults apply only to command steps.
        (step.Hosts, step.Connector, step.Targets, step.ActionBudget) = ([], StepConnectorTable.Default, [], null);
    }

    /// <summary>
    /// Reads a step's outputs. Command steps declare extraction rules. Manual steps declare values to enter, in the same form as inputs.
    /// </summary>
    public static void ReadOutputs(RunbookStep step, RawReader read)
    {
        var outputs = read.List("outputs").OfType<RawMap>().ToList();
        if (step.Ask is null)
        {
            step.Outputs = [.. outputs.Select(ReadOutput)];
            return;
        }

        step.Ask = step.Ask with { Values = [.. outputs.Select(RunbookBinder.BindInput)] };
        step.Outputs = step.StepId is null ? [] : StepAnswers.Outputs(step.Ask);
    }

    public static void WriteOutputs(NormalFormWriter json, RunbookStep step)
    {
        if (step.Ask is { } ask)
            json.List("outputs", ask.Values, RunbookCanonical.Input);
        else
            json.List("outputs", step.Outputs, WriteOutput);
    }
}
