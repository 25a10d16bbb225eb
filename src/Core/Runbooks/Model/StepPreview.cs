using Cavra.Actors.Runbooks.Previews;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>A command that shows what a step would change before the step runs, such as a dry run or a diff.</summary>
/// <param name="Command">The command to run, with templates unexpanded.</param>
/// <param name="Ignore">Regular expressions for output lines to ignore when results are compared.</param>
public sealed record StepPreview(StepCommand Command, ImmutableArray<string> Ignore)
{
    /// <summary>The name of the step field that defines the preview.</summary>
    public const string Field = "preview";

    /// <summary>The name of the preview step's output, which holds the digest of the preview result.</summary>
    internal const string EffectOutputName = "effect";

    private const string AutoValue = "auto";
    private const string NoneValue = "none";

    private static readonly ValueShape CommandShape = new ObjectShape(
        "A command that shows what the step would change, such as a dry run. Approvers see its result. It runs again just before the step, and the "
            + "step does not run if the result has changed.",
        new FieldShape("command", StepFieldSchemas.CommandShape, true),
        new FieldShape("shell", new BooleanShape("Whether the command is a script.")),
        new FieldShape("ignore", new ListShape("Regular expressions for lines to ignore when comparing results, such as lines with timestamps.",
            new TextShape("A regular expression.", 1024), 1, 16)));

    internal static readonly ValueShape Shape = new UnionShape(
        "How to preview the step's changes: a mapping with a command, 'auto' on hosts, Kubernetes clusters and databases, or 'none'.",
        new TextShape("'auto' requires a preview, as a separate step. 'none' declines the default preview, and approvers see that.", 100,
            $"^({AutoValue}|{NoneValue})$", "auto, none, or a mapping with a command"),
        CommandShape);

    /// <summary>Whether the preview is derived from the step's own command.</summary>
    public bool IsAuto { get; init; }

    /// <summary>A reference to the output of the preview step that first ran this preview. Set during planning.</summary>
    internal string? EffectReference { get; init; }

    internal static void Read(RunbookStep step, RawMapReader fields)
    {
        if (fields.GetString(Field) is null && fields.GetMap(Field) is null)
            return;
        step.DeclinesPreview = fields.GetString(Field) == NoneValue;
        if (fields.GetMap(Field) is { } reader)
            step.Preview = new(StepFieldSchemas.ReadCommand(reader), reader.GetStringList("ignore"));
        else
            step.Preview = fields.GetString(Field) == AutoValue ? new(step.Command, []) { IsAuto = true } : null;
    }

    internal static void WriteNormalForm(NormalFormWriter json, RunbookStep step)
    {
        if (step.DeclinesPreview)
            json.WriteString(Field, NoneValue);
        else if (step.Preview is { IsAuto: true })
            json.WriteString(Field, AutoValue);
        else if (step.Preview is { } preview)
            json.WriteObject(Field, preview, static (json, preview) =>
            {
                StepFieldSchemas.WriteCommand(json, preview.Command);
                if (preview.Command.Shell)
                    json.WriteBoolean("shell", true);
                json.WriteStringArray("ignore", preview.Ignore);
            });
    }

    /// <summary>Returns what approvers see as the step's <c>preview</c> field.</summary>
    internal static ImmutableArray<string> DescribeForDisplay(PlannedStep step) =>
        step.DeclinesPreview ? [$"{NoneValue} (declined, so the step runs on whatever it finds)"] : DescribePreview(step, text => text.ToString());

    /// <summary>Returns the formatted preview command of a planned step, followed by its ignore patterns.</summary>
    internal static ImmutableArray<string> DescribePreview(PlannedStep step, Func<StepCommand, string> format) => step switch
    {
        // These texts are part of the step's digest.
        { IsDryRun: true, HostChange.Probe: { } probe } =>
            [$"this step only lists what the command matches{(probe.IsPrivileged ? ", with the command's privileges" : "")}"],
        { HostChange.Probe: not null } => ["auto (list of matches)"],
        { IsDryRun: true } => [TargetKinds.Get<IPreviewRules>(step).Terms.StepDescription],
        { Preview.IsAuto: true } => [TargetKinds.Get<IPreviewRules>(step).Terms.Description],
        { Preview: { } preview } => [format(preview.Command), .. preview.Ignore.Select(i => "ignoring lines that match " + i)],
        _ => [],
    };

    /// <summary>Formats a preview command for the step digest. Stored plans depend on this exact text.</summary>
    internal static string FormatForDigest(StepCommand command) => command.Shell
        ? command.Argv[0]
        : string.Join(' ', command.Argv.Select(a => a.Length > 0 && !a.AsSpan().ContainsAny(" \t\n'\"") ? a : ShellQuoting.QuoteAlways(a)));

    /// <summary>Returns the runbook with a separate preview step inserted before each step that has a preview.</summary>
    internal static Runbook InsertPreviewSteps(Runbook runbook)
    {
        if (!runbook.EnumerateAllSteps().Any(s => s.Step.Preview is not null))
            return runbook;
        var count = 0;
        return runbook with
        {
            Prechecks = ExpandPhase(runbook.Prechecks),
            Steps = ExpandPhase(runbook.Steps),
            Postchecks = ExpandPhase(
            runbook.Postchecks)
        };

        ImmutableArray<RunbookStep> ExpandPhase(ImmutableArray<RunbookStep> steps) => [.. StepWave.GroupByWave(steps).SelectMany(PrependPreviews)];

        // A rolling update is approved once, before its first host, so that no host waits for approval while it is out of the load
        // balancer. All of its previews therefore run first, each covering the hosts that share a command and a condition.
        IEnumerable<RunbookStep> PrependPreviews(ImmutableArray<RunbookStep> steps)
        {
            var previews = steps.Where(s => s.Preview is not null).GroupBy(GetGroupingKey)
                .Select(same => (same.Key, Id: $"preview_{++count}", Steps: same.ToImmutableArray())).ToList();
            var ids = previews.ToDictionary(s => s.Key, s => s.Id);
            return previews.Select(s => CreatePreviewStep(s.Steps, s.Id)).Concat(steps.Select(step => step.Preview is { } preview
                ? step with { Preview = preview with { EffectReference = $"steps.{ids[GetGroupingKey(step)]}.{EffectOutputName}" } }
                : step));
        }

        static (int? Place, string? When, StepCommand Command) GetGroupingKey(RunbookStep step) =>
            (step.Wave?.StepIndex, GetPreviewCondition(step), step.Preview!.Command);
    }

    /// <summary>
    /// Returns the condition for a step's preview. In a rolling update, a condition that depends on step outputs is dropped, because those
    /// outputs do not exist yet.
    /// </summary>
    private static string? GetPreviewCondition(RunbookStep step) =>
        step is { Wave: not null, When: { } when } && StepCondition.Parse(when, out _, out _) is { DependsOnSteps: true } ? null : step.When;

    /// <summary>
    /// Returns the rollout for a preview, which normally runs on all hosts in parallel. If one process handles several hosts, the step's
    /// own rollout is used, because the result for a host may depend on the batch size.
    /// </summary>
    private static RolloutRule GetPreviewRollout(RunbookStep step)
    {
        var (first, all) = (new HostCountOrPercent(1, false), new HostCountOrPercent(100, true));
        var isSingleProcess = StepConnectorRegistry.FindByName(step.Connector)?.HandlesMultipleHosts == true;
        return isSingleProcess ? (step.Wave?.Rollout ?? step.Rollout) with { StopAfter = first } : new RolloutRule(all, first, 0);
    }

    private static string GetSharedName(ImmutableArray<RunbookStep> steps) =>
        steps.Length == 1 ? steps[0].Name : steps[0].Name[..steps[0].Name.LastIndexOf(" (", StringComparison.Ordinal)];

    /// <summary>Creates one preview step for a set of steps that differ only in their hosts.</summary>
    /// <remarks>Fields that are not listed keep their defaults. StepPreviewTests fails until a new field is classified.</remarks>
    internal static RunbookStep CreatePreviewStep(ImmutableArray<RunbookStep> steps, string id)
    {
        var (step, preview) = (steps[0], steps[0].Preview!);
        var previewStep = new RunbookStep
        {
            Name = PlannedPreview.StepNamePrefix + GetSharedName(steps),
            Command = preview.Command,
            IsPreview = true,
            TypedOptions = step.TypedOptions,
            Input = step.Input,
            SqlSecrets = step.SqlSecrets,
            HasRewrittenQuotes = step.HasRewrittenQuotes,
            StepId = id,
            Outputs = [new StepOutputRule(EffectOutputName, null, null, null) { Ignore = preview.Ignore }],
            // The author declares that a preview changes nothing. Policy still evaluates the command itself.
            IsCheck = true,
            Rollout = GetPreviewRollout(step),
            Hosts = [.. steps.SelectMany(s => s.Hosts)],
            When = GetPreviewCondition(step),

            // Inherited, so that the preview runs in the same environment as its step.
            Timeout = step.Timeout,
            Idempotent = step.Idempotent,
            ConfidenceScore = step.ConfidenceScore,
            AutoApproveThreshold = step.AutoApproveThreshold,
            RetryBackoff = step.RetryBackoff,
            Credentials = step.Credentials,
            Writable = step.Writable,
            Network = step.Network,
            Targets = step.Targets,
            Cwd = step.Cwd,
            Connector = step.Connector,
            Inventory = step.Inventory,
            Cluster = step.Cluster,
            Namespace = step.Namespace,
            Database = step.Database,
            Target = step.Target,
            Login = step.Login,
            TypedFolder = step.TypedFolder,
            MaxRows = step.MaxRows,
            Become = step.Become,
            Lock = step.Lock,
            Services = step.Services,
            Folder = step.Folder,
            Ask = step.Ask,
            SourcePath = step.SourcePath,
            Use = step.Use,
            Undo = step.Undo,
            SourceRunbooks = step.SourceRunbooks,
        };
        return preview.IsAuto ? TargetKinds.Get<IPreviewRules>(step).Restrict(previewStep) with { IsDryRun = true } : previewStep;
    }
}
