using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>What shows beforehand what a step would do, as its author wrote it: a dry run, a comparison.</summary>
/// <param name="Command">What runs, templates in place.</param>
/// <param name="Ignore">Expressions for lines of its result that do not count.</param>
public sealed record StepPreview(StepCommand Command, ImmutableArray<string> Ignore)
{
    /// <summary>The field of a step.</summary>
    public const string Field = "preview";

    /// <summary>What the step before finds: the digest of its result.</summary>
    internal const string Effect = "effect";

    /// <summary>Capability of a worker that compares it again.</summary>
    public const string Capability = "previews";

    internal static readonly Shape Shape = new MapShape(
        "A command that shows what the step would change, such as a dry run. Approvers see its result. It runs again just before the step, and the "
            + "step does not run if the result has changed.",
        new FieldShape("command", StepParts.Command, true),
        new FieldShape("shell", new BooleanShape("Whether the command is a script.")),
        new FieldShape("ignore", new ListShape("Regular expressions for lines to ignore when comparing results, such as lines with timestamps.",
            new TextShape("A regular expression.", 1024), 1, 16)));

    /// <summary>In a plan: the output of the step that ran it first.</summary>
    internal string? Found { get; init; }

    internal static StepPreview? Read(RawReader step) =>
        step.Map(Field) is { } read ? new(StepParts.ReadCommand(read), read.Texts("ignore")) : null;

    internal static void Write(NormalFormWriter json, RunbookStep step)
    {
        if (step.Preview is { } preview)
            json.Object(Field, preview, static (json, preview) =>
            {
                StepParts.WriteCommand(json, preview.Command);
                if (preview.Command.Shell)
                    json.Flag("shell", true);
                json.Texts("ignore", preview.Ignore);
            });
    }

    /// <summary>Lists the preview command of a planned step and its ignore patterns.</summary>
    internal static ImmutableArray<string> Describe(PlannedStep step, Func<StepCommand, string> format) =>
        step.Preview is { } preview ? [format(preview.Command), .. preview.Ignore.Select(i => "ignoring lines that match " + i)] : [];

    /// <summary>Formats a preview command for the step digest. Stored plans and older workers depend on this exact text.</summary>
    internal static string FormatForDigest(StepCommand command) => command.Shell
        ? command.Argv[0]
        : string.Join(' ', command.Argv.Select(a => a.Length > 0 && !a.AsSpan().ContainsAny(" \t\n'\"") ? a : ShellQuoting.QuoteAlways(a)));

    /// <summary>The runbook with a step of its own for each preview, before the step that it is for.</summary>
    internal static Runbook Expand(Runbook runbook)
    {
        if (!runbook.Numbered().Any(s => s.Step.Preview is not null))
            return runbook;
        var count = 0;
        return runbook with { Prechecks = All(runbook.Prechecks), Steps = All(runbook.Steps), Postchecks = All(runbook.Postchecks) };

        ImmutableArray<RunbookStep> All(ImmutableArray<RunbookStep> steps) => [.. StepWave.Together(steps).SelectMany(With)];

        // In a group people decide once, before its first host: no server waits outside its balancer for them. So all previews come first, each for
        // all hosts on which the same command runs under the same condition.
        IEnumerable<RunbookStep> With(ImmutableArray<RunbookStep> steps)
        {
            var shown = steps.Where(s => s.Preview is not null).GroupBy(Same)
                .Select(same => (same.Key, Id: $"preview_{++count}", Steps: same.ToImmutableArray())).ToList();
            var ids = shown.ToDictionary(s => s.Key, s => s.Id);
            return shown.Select(s => Before(s.Steps, s.Id)).Concat(steps.Select(step => step.Preview is { } preview
                ? step with { Preview = preview with { Found = $"steps.{ids[Same(step)]}.{Effect}" } }
                : step));
        }

        static (int? Place, string? When, StepCommand Command) Same(RunbookStep step) => (step.Wave?.Place, WhenOf(step), step.Preview!.Command);
    }

    /// <summary>The condition of its preview. What other steps of a group find is not there yet.</summary>
    private static string? WhenOf(RunbookStep step) =>
        step is { Wave: not null, When: { } when } && StepCondition.Parse(when, out _, out _) is { NeedsSteps: true } ? null : step.When;

    /// <summary>
    /// All hosts at once, unless one process acts on several: what it does on a host may depend on how many others it has, so it gets the step's own.
    /// </summary>
    private static RolloutRule Waves(RunbookStep step)
    {
        var (first, all) = (new Share(1, false), new Share(100, true));
        var isTogether = StepConnectorTable.Find(step.Connector)?.TakesAllHosts == true;
        return isTogether ? (step.Wave?.Rollout ?? step.Rollout) with { StopAfter = first } : new RolloutRule(all, first, 0);
    }

    /// <summary>The step that shows what these would do, which differ in their hosts alone.</summary>
    internal static RunbookStep Before(ImmutableArray<RunbookStep> steps, string id)
    {
        var (step, preview) = (steps[0], steps[0].Preview!);
        // Fields that are not listed keep their defaults. StepPreviewTests fails until a new field is classified.
        return new RunbookStep
        {
            Name = PlannedPreview.StepName + (steps.Length == 1 ? step.Name : step.Name[..step.Name.LastIndexOf(" (", StringComparison.Ordinal)]),
            Command = preview.Command,
            IsPreview = true,
            StepId = id,
            Outputs = [new StepOutputRule(Effect, null, null, null) { Ignore = preview.Ignore }],
            // It changes nothing, as its author says; what it is else, policy sees in its command.
            IsCheck = true,
            Rollout = Waves(step),
            Hosts = [.. steps.SelectMany(s => s.Hosts)],
            When = WhenOf(step),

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
            Become = step.Become,
            Lock = step.Lock,
            Services = step.Services,
            Folder = step.Folder,
            Ask = step.Ask,
            Path = step.Path,
            Use = step.Use,
        };
    }
}
