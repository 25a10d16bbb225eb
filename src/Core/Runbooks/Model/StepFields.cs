using Cavra.Actors.Operations;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines every field of a step, in the order used by the schema and by canonical JSON. Each entry corresponds to a property of
/// <see cref="RunbookStep"/>.
/// </summary>
internal static class StepFields
{
    public static readonly StepField[] All =
    [
        StepField.Text("name", new TextShape("A one-line name for the step.", 200), s => s.Name, (s, v) => s.Name = v) with { IsRequired = true },
        StepField.Text("description", new TextShape("The purpose of the step and what to check. Shown to approvers.", 2000, Multiline: true),
            s => s.Description, (s, v) => s.Description = v).Planned((s, v) => s with { Description = v[0] }, s => StepParts.One(s.Description)) with
        {
            Since = FormatLevel.Third,
            Decides = "the description",
        },
        new("command", StepParts.Command, (s, read) => s.Command = StepParts.ReadCommand(read), (json, s) => StepParts.WriteCommand(json, s.Command))
        {
            IsRequired = true,
        },
        StepField.Flag("shell", "Whether the command is a script that runs with /bin/sh -c.",
            s => s.Command.Shell, (s, v) => s.Command = s.Command with { Shell = v }),
        new("timeout", StepParts.Timeout,
            (s, read) => s.Timeout = read.Duration("timeout") ?? s.Timeout, (json, s) => json.Duration("timeout", s.Timeout)),
        StepField.Text("cwd", new TextShape("The working directory in the sandbox. Default: /work.", 4096, "^/", "an absolute path"),
            s => s.Cwd, (s, v) => s.Cwd = v) with { Shown = s => s.WorkingDirectory == "/work" ? [] : [s.WorkingDirectory] },
        new("blast_radius", new ChoiceShape("The potential impact of the step. Default: low.", "low", "medium", "high"),
            (s, read) => s.BlastRadius = read.Choice<BlastRadius>("blast_radius") ?? s.BlastRadius,
            (json, s) => json.Text("blast_radius", s.BlastRadius.WireName())),
        StepField.Flag("critical", "Whether the step always requires approval.", s => s.Critical, (s, v) => s.Critical = v),
        StepField.Flag("destructive",
            "Whether the step is destructive. A destructive step needs two approvals.", s => s.Destructive, (s, v) => s.Destructive = v),
        StepField.Flag("idempotent", "Whether the step is safe to run more than once.", s => s.Idempotent, (s, v) => s.Idempotent = v),
        StepField.Flag("irreversible", "Whether the step cannot be rolled back.", s => s.Irreversible, (s, v) => s.Irreversible = v),
        StepField.Fraction("confidence_score",
            "The author's confidence in the step, from 0 to 1. Default: 0.", s => s.ConfidenceScore, (s, v) => s.ConfidenceScore = v),
        StepField.Fraction("auto_approve_threshold", "The minimum confidence_score for auto-approval. Default: 0.95.",
            s => s.AutoApproveThreshold, (s, v) => s.AutoApproveThreshold = v),
        new("requires_rollback", new BooleanShape("Whether the step is rolled back automatically after a failure."),
            (s, read) => s.RequiresRollback = read.Bool("requires_rollback", absent: StepParts.IsUndoneAfterFailure(read)),
            (json, s) => json.Flag("requires_rollback", s.RequiresRollback)),
        new("rollback", StepParts.Rollback, (s, read) => s.Rollback = StepParts.ReadRollback(read), StepParts.WriteRollback),
        new(StepPreview.Field, StepPreview.Shape, (s, read) => s.Preview = StepPreview.Read(read) ?? s.Preview, StepPreview.Write)
        {
            Since = FormatLevel.Fourth,
            Get = s => s.Preview?.Command.Argv ?? [],
            Shown = s => StepPreview.Describe(s, command => command.ToString()),
            Bound = s => StepPreview.Describe(s, StepPreview.FormatForDigest),
            Capability = StepPreview.Capability,
        },
        new("retry", StepParts.Retry, StepParts.ReadRetry, StepParts.WriteRetry) { Shown = StepParts.ShownRetry },
        new("credentials", new ListShape("The credentials that the step can use.", StepParts.Credential, 0, 16),
            (s, read) => s.Credentials = [.. read.List("credentials").Select(StepParts.ReadCredential).OfType<StepCredential>()],
            (json, s) => json.List("credentials", s.Credentials, StepParts.WriteCredential)),
        new("expect", StepParts.Expect, StepParts.ReadExpect, StepParts.WriteExpect) { Shown = StepParts.ShownExpect },
        new("on_failure", new ChoiceShape(
            "The action to take if the step fails. In prod, you can choose an action that is more cautious than the default, but not a less "
                + "cautious one.", "rollback", "pause", "fail", "continue"),
            (s, read) => s.OnFailure = read.Choice<OnFailure>("on_failure"),
            (json, s) => json.Text("on_failure", s.OnFailure?.WireName())),
        new("approval", StepParts.Approval, (s, read) => s.Quorum = read.Map("approval")?.Text("quorum"), StepParts.WriteApproval),
        StepField.Texts("writable", new ListShape("The paths on the worker that the step can write to.", StepParts.AbsolutePath, 0, 32, Unique: true),
            s => s.Writable, (s, v) => s.Writable = v) with { Decides = "the writable paths" },
        StepField.Texts("network", new ListShape(
            "The network destinations that the step can connect to, as host:port.", new TextShape("host:port", 300), 0, 32, Unique: true),
            s => s.Network, (s, v) => s.Network = v) with { Decides = "the network destinations" },
        StepField.Texts("targets", new ListShape("The resources that the step acts on, such as host:db-1. Cavra uses them to lock resources against "
            + "other runs and to rate-limit actions.",
            new TextShape("A target.", 256), 0, 32, Unique: true), s => s.Targets, (s, v) => s.Targets = v) with
        {
            IsShared = true,
            Decides = "the locked targets",
        },
        // The runbook-level action budget applies only to steps with targets, so this field must be read after `targets`.
        new("action_budget", StepParts.Budget,
            (s, read) => s.ActionBudget = StepParts.ReadBudget(read) ?? (s.Targets.IsEmpty ? null : s.ActionBudget), StepParts.WriteBudget)
        {
            IsShared = true,
        },
        new("connector", new ChoiceShape("The connector that runs the step. Default: command, or ssh if 'hosts' is set.", StepConnectorTable.Names),
            (s, read) => s.Connector = read.Text("connector") ?? StepParts.ConnectorFor(StepParts.ReadHosts(read, s)),
            (json, s) => json.Text("connector", s.Connector == StepConnectorTable.Default ? null : s.Connector)),
        new("hosts", StepParts.Hosts, (s, read) => s.Hosts = StepParts.ReadHosts(read, s), (json, s) => json.Texts("hosts", s.Hosts))
        {
            IsShared = true,
            Decides = "the hosts",
            Get = s => s.Hosts,
            Set = (s, v) => s.Hosts = v,
        },
        new("inventory", StepParts.Inventory,
            (s, read) => s.Inventory = read.Has("inventory") ? read.Values("inventory") : s.Inventory,
            (json, s) => json.Texts("inventory", s.Inventory))
        {
            Since = FormatLevel.Fourth,
            Decides = "the inventory hosts",
            Get = s => s.Inventory,
            Set = (s, v) => s.Inventory = v,
            Shown = s => s.Inventory.IsDefaultOrEmpty ? [] : [RangeText.Of(s.Inventory.Select(h => h.Name))],
            Bound = s => s.Inventory.IsDefaultOrEmpty ? [] : [.. s.Inventory.SelectMany(
                h => h.Labels.SelectMany(l => new[] { l.Key, l.Value }).Prepend(h.Address).Prepend(h.Name).Append(""))],
            Capability = "playbook-inventory",
        },
        new(StepFolder.Field, StepFolder.Shape,
            (s, read) => s.Folder = StepFolder.Read(read) ?? (StepConnectorTable.Find(s.Connector) is { NeedsFolder: true } ? s.Folder : null),
            StepFolder.Write)
        {
            IsShared = true,
            Since = FormatLevel.Fourth,
        },
        StepField.Text("become", StepParts.Account, s => s.Become, (s, v) => s.Become = v) with
        {
            Since = FormatLevel.Third,
            Shown = s => StepParts.One(s.Become),
        },
        new("rollout", StepParts.Rollout, (s, read) => s.Rollout = StepParts.ReadRollout(read) ?? s.Rollout, StepParts.WriteRollout)
        {
            IsShared = true,
        },
        StepField.Flag("lock", "Whether to lock the step's hosts against other runs. Default: true.", s => s.Lock, (s, v) => s.Lock = v),
        StepField.Texts("services", new ListShape("The systemd units that the step can start, stop, restart and reload on the worker.",
            new TextShape("A unit, such as nginx.", 255), 1, 32, Unique: true), s => s.Services, (s, v) => s.Services = v) with
        {
            Shown = s => s.Services,
        },
        StepField.Text("id", StepParts.Name("The ID that later steps use to refer to this step's outputs."), s => s.StepId, (s, v) => s.StepId = v),
        new("ask", new TextShape("Instructions for a manual step, in Markdown. Use instead of 'command'.", 8000, Multiline: true),
            StepParts.ReadAsk, (json, s) => json.Text("ask", s.Ask is null ? null : s.Command.Argv[^1]))
        {
            Since = FormatLevel.Third,
            Get = s => StepParts.One(s.Ask?.Text),
            Shown = s => StepParts.One(s.Question?.Text),
            Capability = "ask",
        },
        new(StepParts.AnswerWithin, StepParts.Timeout, (_, _) => { }, (json, s) =>
        {
            if (s.Ask?.TimeoutSeconds is { } seconds)
                json.Duration(StepParts.AnswerWithin, TimeSpan.FromSeconds(seconds));
        })
        {
            Since = FormatLevel.Fourth,
            IsStoredOnly = true,
        },
        new("answers", new ListShape("The answers that the operator can choose from in a manual step. The selected answer is available as "
            + "{{steps.ID.answer}}. Default: done.",
            new WordShape("An answer.", 100), 1, 20,
            Unique: true), (s, read) => s.Ask = s.Ask is { } ask ? ask with { Answers = read.Texts("answers") } : null,
            (json, s) => json.Texts("answers", s.Ask?.Answers ?? []))
        {
            Since = FormatLevel.Third,
        },
        new("by", StepParts.Answerer,
            (s, read) => s.Ask = s.Ask is { } ask ? ask with { By = read.Text("by") } : null, (json, s) => json.Text("by", s.Ask?.By))
        {
            Since = FormatLevel.Third,
        },
        new("outputs", new ListShape(
            "Values from the step's output or answer, available to later steps as {{steps.ID.NAME}}.", StepParts.Output, 1, 32),
            StepParts.ReadOutputs, StepParts.WriteOutputs),
        StepField.Texts("keep", StepParts.Keep, s => s.Keep, (s, v) => s.Keep = v)
            .Planned((s, v) => s with { Keep = v }, s => s.Keep.IsDefault ? [] : s.Keep) with
        {
            Since = FormatLevel.Third,
            Capability = KeptFile.Capability,
            Decides = "the artifacts",
        },
        StepField.Text("when", new TextShape(
            "Run the step only if this condition is true, such as inputs.mode == 'full' or int(steps.find.count) > 0.",
            StepCondition.MaxLength), s => s.When, (s, v) => s.When = v),
        StepField.Flag("check", "Whether the step was a pre-check or post-check in the included runbook.",
            s => s.IsCheck, (s, v) => s.IsCheck = v) with { IsStoredOnly = true },
        new("wave", StepWave.Stored, (s, read) => s.Wave = StepWave.ReadStored(read) ?? s.Wave, StepWave.Write)
        {
            Since = FormatLevel.Third,
            IsStoredOnly = true,
        },
    ];

    /// <summary>The fields that can contain input templates.</summary>
    public static readonly StepField[] WithInputs = [.. All.Where(f => f.Decides is not null)];

    /// <summary>Reads the runbook-level values that serve as defaults for all steps.</summary>
    public static RunbookStep ReadShared(RawReader runbook)
    {
        var step = new RunbookStep();
        foreach (var field in All)
        {
            if (field.IsShared)
                field.Read(step, runbook);
        }

        return step;
    }

    /// <summary>Reads a step, starting from the runbook-level defaults.</summary>
    public static RunbookStep Read(RawReader read, RunbookStep shared)
    {
        var step = shared with { };
        foreach (var field in All)
            field.Read(step, read);
        return step;
    }

    /// <summary>Writes the step's fields to canonical JSON.</summary>
    public static void Write(NormalFormWriter json, RunbookStep step)
    {
        foreach (var field in All)
            field.Write(json, step);
    }
}
