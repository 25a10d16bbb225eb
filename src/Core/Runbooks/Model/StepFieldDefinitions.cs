using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// Defines every field of a step, in the order used by the schema and by canonical JSON. Each entry corresponds to a property of
/// <see cref="RunbookStep"/>.
/// </summary>
internal static class StepFieldDefinitions
{
    public static readonly StepField[] All =
    [
        StepField.CreateStringField(
            "name", new TextShape("A one-line name for the step. Default: the start of its command.", 200), s => s.Name, (s, v) => s.Name = v),
        StepField.CreateStringField("description",
            new TextShape("The purpose of the step and what to check. Shown to approvers.", 2000, Multiline: true),
            s => s.Description, (s, v) => s.Description = v)
                .WithPlanMapping((s, v) => s with { Description = v[0] }, s => StepFieldSchemas.ToArrayOrEmpty(s.Description)) with
        {
            EffectDescription = "the description",
        },
        new("command", StepFieldSchemas.CommandShape, (s, read) => s.Command = StepFieldSchemas.ReadCommand(read),
            (json, s) => StepFieldSchemas.WriteCommand(json, s.Command))
        {
            IsRequired = true,
        },
        StepField.CreateBooleanField("shell", "Whether the command is a script. Default: true for a string.",
            s => s.Command.Shell, (s, v) => s.Command = s.Command with { Shell = v }),
        new("timeout", StepFieldSchemas.TimeoutShape,
            (s, read) => s.Timeout = read.GetDuration("timeout") ?? s.Timeout, (json, s) => json.WriteDuration("timeout", s.Timeout)),
        StepDirectory.Definition,
        new("blast_radius", new ChoiceShape("The potential impact of the step. Default: low.", "low", "medium", "high"),
            (s, read) => s.BlastRadius = read.GetEnum<BlastRadius>("blast_radius") ?? s.BlastRadius,
            (json, s) => json.WriteString("blast_radius", s.BlastRadius.ToWireName())),
        StepField.CreateBooleanField("critical", "Whether the step always requires approval.", s => s.Critical, (s, v) => s.Critical = v),
        StepField.CreateBooleanField("destructive",
            "Whether the step is destructive. A destructive step needs two approvals.", s => s.Destructive, (s, v) => s.Destructive = v),
        StepField.CreateBooleanField("idempotent", "Whether the step is safe to run more than once.", s => s.Idempotent, (s, v) => s.Idempotent = v),
        StepField.CreateBooleanField("irreversible", "Whether the step cannot be rolled back.", s => s.Irreversible, (s, v) => s.Irreversible = v),
        StepField.CreateFractionField("confidence_score",
            "The author's confidence in the step, from 0 to 1. Default: 0.", s => s.ConfidenceScore, (s, v) => s.ConfidenceScore = v),
        StepField.CreateFractionField("auto_approve_threshold", "The minimum confidence_score for auto-approval. Default: 0.95.",
            s => s.AutoApproveThreshold, (s, v) => s.AutoApproveThreshold = v),
        new("requires_rollback", new BooleanShape("Whether the step is rolled back automatically after a failure. "
                + "Default in every environment: true if the step has a rollback whose conditions include failure."),
            (s, read) => s.RequiresRollback = read.GetBoolean("requires_rollback", defaultValue: StepFieldSchemas.HasRollbackOnFailure(read)),
            (json, s) => json.WriteBoolean("requires_rollback", s.RequiresRollback)),
        new("rollback", StepFieldSchemas.RollbackShape, (s, read) => s.Rollback = StepFieldSchemas.ReadRollback(read),
            StepFieldSchemas.WriteRollback),
        StepField.CreateStringListField("files",
            new ListShape("The files on the hosts that 'rollback: auto' restores, if Cavra cannot infer them from the command.",
                StepFieldSchemas.AbsolutePathShape, 1, 100, Unique: true),
            s => s.Files, (s, v) => s.Files = v) with
        {
            EffectDescription = "the restored files",
        },
        GuardField.Definition,
        new(StepPreview.Field, StepPreview.Shape, StepPreview.Read, StepPreview.WriteNormalForm)
        {
            GetValues = s => s.Preview?.Command.Argv ?? [],
            GetDisplayValues = StepPreview.DescribeForDisplay,
            GetDigestValues = s => StepPreview.DescribePreview(s, StepPreview.FormatForDigest),
            IsInDigest = true,
        },
        new("retry", StepFieldSchemas.RetryShape, StepFieldSchemas.ReadRetry,
            StepFieldSchemas.WriteRetry) { GetDisplayValues = StepFieldSchemas.FormatRetry },
        new("credentials", new ListShape("The credentials that the step can use.", StepFieldSchemas.CredentialShape, 0, 16),
            (s, read) => s.Credentials = !read.HasField("credentials") ? s.Credentials
                : [.. read.GetList("credentials").Select(StepFieldSchemas.ReadCredential).OfType<StepCredential>()],
            (json, s) => json.WriteObjectArray("credentials", s.Credentials, StepFieldSchemas.WriteCredential))
        {
            IsShared = true,
        },
        new("expect", StepFieldSchemas.ExpectShape, StepFieldSchemas.ReadExpectation,
            StepFieldSchemas.WriteExpectation) { GetDisplayValues = StepFieldSchemas.FormatExpectation },
        FailureField.Definition,
        new("approval", StepFieldSchemas.ApprovalShape, (s, read) => s.Quorum = read.GetMap("approval")?.GetString("quorum"),
            StepFieldSchemas.WriteApproval),
        StepField.CreateStringListField("writable",
            new ListShape("The paths on the worker that the step can write to.", StepFieldSchemas.AbsolutePathShape, 0, 32, Unique: true),
            s => s.Writable, (s, v) => s.Writable = v) with { EffectDescription = "the writable paths" },
        StepField.CreateStringListField("network", new ListShape(
            "The network destinations that the step can connect to, as host:port.", new TextShape("host:port", 300), 0, 32, Unique: true),
            s => s.Network, (s, v) => s.Network = v) with { IsShared = true, EffectDescription = "the network destinations" },
        StepField.CreateStringListField("targets",
            new ListShape("The resources that the step acts on, such as host:db-1. Cavra uses this list to lock out "
            + "other runs and to rate-limit actions.",
            new TextShape("A target.", 256), 0, 32, Unique: true), s => s.Targets, (s, v) => s.Targets = v) with
        {
            IsShared = true,
            EffectDescription = "the locked targets",
        },
        // The runbook-level action budget applies only to steps with targets, so this field must be read after `targets`.
        new("action_budget", StepFieldSchemas.ActionBudgetShape,
            (s, read) => s.ActionBudget = StepFieldSchemas.ReadActionBudget(read) ?? (s.Targets.IsEmpty ? null : s.ActionBudget),
            StepFieldSchemas.WriteActionBudget)
        {
            IsShared = true,
        },
        new("connector",
            new ChoiceShape("The connector that runs the step. Default: command, or ssh if 'hosts' is set.", StepConnectorRegistry.Names),
            (s, read) => s.Connector = read.GetString("connector") ?? StepFieldSchemas.GetDefaultConnector(StepFieldSchemas.ReadHosts(read, s)),
            (json, s) => json.WriteString("connector", s.Connector == StepConnectorRegistry.Default ? null : s.Connector)),
        new("hosts", StepFieldSchemas.HostsShape, (s, read) => s.Hosts = StepFieldSchemas.ReadHosts(read, s),
            (json, s) => json.WriteStringArray("hosts", s.Hosts))
        {
            IsShared = true,
            EffectDescription = "the hosts",
            GetValues = s => s.Hosts,
            SetValues = (s, v) => s.Hosts = v,
        },
        new("inventory", StepFieldSchemas.InventoryShape,
            (s, read) => s.Inventory = read.HasField("inventory") ? read.GetStringOrList("inventory") : s.Inventory,
            (json, s) => json.WriteStringArray("inventory", s.Inventory))
        {
            EffectDescription = "the inventory hosts",
            GetValues = s => s.Inventory,
            SetValues = (s, v) => s.Inventory = v,
            GetDisplayValues = s => s.Inventory.IsDefaultOrEmpty ? [] : [RangeListFormatter.FormatNames(s.Inventory.Select(h => h.Name))],
            GetDigestValues = s => s.Inventory.IsDefaultOrEmpty ? [] : [.. s.Inventory.SelectMany(
                h => h.Labels.SelectMany(l => new[] { l.Key, l.Value }).Prepend(h.Address).Prepend(h.Name).Append(""))],
            IsInDigest = true,
        },
        KubeStepFields.Cluster,
        KubeStepFields.Namespace,
        new(StepFolder.Field, StepFolder.Shape, StepFolder.ReadIntoStep, StepFolder.WriteNormalForm)
        {
            IsShared = true,
        },
        DatabaseStepFields.Sql,
        DatabaseStepFields.Database,
        DatabaseStepFields.MaxRows,
        TargetStepField.Definition,
        TargetStepField.LoginDefinition,
        StepGrace.Definition,
        StepField.CreateStringField("become", StepFieldSchemas.UserNameShape, s => s.Become, (s, v) => s.Become = v) with
        {
            IsShared = true,
            GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Become),
        },
        new("rollout", StepFieldSchemas.RolloutShape, (s, read) => s.Rollout = StepFieldSchemas.ReadRollout(read) ?? s.Rollout,
            StepFieldSchemas.WriteRollout)
        {
            IsShared = true,
        },
        StepField.CreateBooleanField(
            "lock", "Whether to lock the step's hosts or Kubernetes namespaces against other runs. Default: true.", s => s.Lock, (s, v) => s.Lock = v),
        StepField.CreateStringListField("services",
            new ListShape("The systemd units that the step can start, stop, restart and reload on the worker.",
            new TextShape("A unit, such as nginx.", 255), 1, 32, Unique: true), s => s.Services, (s, v) => s.Services = v) with
        {
            GetDisplayValues = s => s.Services,
        },
        StepField.CreateStringField("id", StepFieldSchemas.CreateIdentifierShape("The ID that later steps use to refer to this step's outputs."),
            s => s.StepId, (s, v) => s.StepId = v),
        new("ask", new TextShape("Instructions for a manual step, in Markdown. Use instead of 'command'.", 8000, Multiline: true),
            StepFieldSchemas.ReadManualStep, (json, s) => json.WriteString("ask", s.Ask is null ? null : s.Command.Argv[^1]))
        {
            GetValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Ask?.Text),
            GetDisplayValues = s => StepFieldSchemas.ToArrayOrEmpty(s.Question?.Text),
            IsInDigest = true,
        },
        new(StepFieldSchemas.AnswerTimeoutField, StepFieldSchemas.TimeoutShape, (_, _) => { }, (json, s) =>
        {
            if (s.Ask?.TimeoutSeconds is { } seconds)
                json.WriteDuration(StepFieldSchemas.AnswerTimeoutField, TimeSpan.FromSeconds(seconds));
        })
        {
            IsStoredOnly = true,
        },
        new("answers", new ListShape("The answers that the operator can choose from in a manual step. The selected answer is available as "
            + "{{steps.ID.answer}}. Default: done.",
            new CommandArgumentShape("An answer.", 100), 1, 20,
            Unique: true), (s, read) => s.Ask = s.Ask is { } ask ? ask with { Answers = read.GetStringList("answers") } : null,
            (json, s) => json.WriteStringArray("answers", s.Ask?.Answers ?? [])),
        new("by", StepFieldSchemas.AnswererShape,
            (s, read) => s.Ask = s.Ask is { } ask ? ask with { By = read.GetString("by") } : null, (json, s) => json.WriteString("by", s.Ask?.By)),
        new("outputs", new ListShape(
            "Values from the step's output or answer, available to later steps as {{steps.ID.NAME}}.", StepOutputFields.OutputShape, 1, 32),
            StepOutputFields.ReadOutputs, StepOutputFields.WriteOutputs),
        StepField.CreateStringListField("keep", StepFieldSchemas.KeepShape, s => s.Keep, (s, v) => s.Keep = v)
            .WithPlanMapping((s, v) => s with { Keep = v }, s => s.Keep.IsDefault ? [] : s.Keep) with
        {
            IsInDigest = true,
            EffectDescription = "the artifacts",
        },
        StepField.CreateStringField("when", new TextShape(
            "Run the step only if this condition is true, such as inputs.mode == 'full' or int(steps.find.count) > 0.",
            StepCondition.MaxLength), s => s.When, (s, v) => s.When = v),
        StepField.CreateBooleanField("always", "Whether the step is a cleanup, which also runs if a failure or cancellation follows a change.",
            s => s.IsCleanup, (s, v) => s.IsCleanup = v) with
        {
            GetDisplayValues = s => s.IsCleanup ? ["also runs after a failure or a cancellation"] : [],
        },
        StepLoop.Definition,
        StepLoop.KeyDefinition,
        StepField.CreateStringField("terminal", StepFieldSchemas.CreateIdentifierShape(
            "The name of the step's terminal. Steps that use the same terminal share shell variables and the working directory."), s => s.Terminal, (s, v) => s.Terminal = v) with
        {
            GetDisplayValues = ShellStateFormatter.FormatForDisplay,
            GetDigestValues = ShellStateFormatter.FormatForDigest,
            IsInDigest = true,
        },
        StepField.CreateBooleanField("check", "Whether the step comes from the included runbook's pre-checks or post-checks.",
            s => s.IsCheck, (s, v) => s.IsCheck = v) with { IsStoredOnly = true },
        new("wave", StepWave.StoredShape, (s, read) => s.Wave = StepWave.ReadStored(read) ?? s.Wave, StepWave.WriteNormalForm)
        {
            IsStoredOnly = true,
        },
    ];

    /// <summary>The fields that can contain input templates.</summary>
    public static readonly StepField[] TemplatedFields = [.. All.Where(f => f.EffectDescription is not null)];

    /// <summary>Reads the runbook-level values that serve as defaults for all steps.</summary>
    public static RunbookStep ReadStepDefaults(RawMapReader runbook)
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
    public static RunbookStep ReadStep(RawMapReader reader, RunbookStep defaults)
    {
        var step = defaults with { };
        foreach (var field in All)
            field.Read(step, reader);
        // Hosts use their own network settings, so the runbook-level destinations apply only to steps on the worker.
        var isOnHosts = StepConnectorRegistry.FindByName(step.Connector) is { RequiresHosts: true };
        if (isOnHosts && !reader.HasField("network"))
            step.Network = [];
        if (!isOnHosts && !reader.HasField("become"))
            step.Become = null;
        if (!reader.HasField("timeout") && StepConnectorRegistry.FindByName(step.Connector)?.DefaultTimeout is { } timeout)
            step.Timeout = timeout;
        KubeStepFields.RemoveInapplicableDefaults(step, reader);
        DatabaseStepFields.RemoveInapplicableDefaults(step, reader);
        return step;
    }

    /// <summary>Writes the step's fields to canonical JSON.</summary>
    public static void WriteStep(NormalFormWriter json, RunbookStep step)
    {
        foreach (var field in All)
            field.Write(json, step);
    }
}
