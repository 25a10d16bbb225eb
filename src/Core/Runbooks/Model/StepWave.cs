using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// The shared settings of a rolling update: a group of steps that runs on some hosts before it moves to the next hosts. Authors nest the
/// steps under <c>steps</c>. Canonical JSON flattens them and attaches these settings to each one.
/// </summary>
/// <param name="Key">Uniquely identifies the group.</param>
/// <param name="Name">The name that the author gave the group.</param>
/// <param name="Hosts">The host selectors.</param>
/// <param name="Rollout">How many hosts run in parallel, and how many run first as canaries.</param>
public sealed record StepWave(string Key, string Name, ImmutableArray<string> Hosts, RolloutRule Rollout)
{
    /// <summary>The hosts that this copy of the step runs for. Set during planning.</summary>
    internal ImmutableArray<string> TargetHosts { get; init; } = [];

    /// <summary>The step's zero-based index within the group. Set during planning.</summary>
    internal int StepIndex { get; init; }

    /// <summary>Identifies the batch of hosts. All steps of a batch finish before the next batch starts. Set during planning.</summary>
    internal int Round { get; init; }

    /// <summary>The total number of hosts in the rolling update. Set during planning.</summary>
    internal int TotalHosts { get; init; }

    /// <summary>The number of failed hosts after which no more steps of the group start. Set during planning.</summary>
    internal int StopAfter { get; init; } = 1;

    /// <summary>Whether the steps are the lines of a queue.</summary>
    internal bool IsQueue { get; init; }

    /// <summary>The field that holds the steps of a group.</summary>
    internal const string Field = "steps";

    /// <summary>The prefix of template names that refer to the current host, such as <c>host.address</c>.</summary>
    internal const string HostPrefix = "host.";

    private static readonly ValueShape WaveTextShape = new TextShape(
        "A setting of this step's rolling update.", RunbookStep.MaxStoredNameLength);

    /// <summary>The schema of the <c>wave</c> field in canonical JSON.</summary>
    internal static readonly ValueShape StoredShape = new ObjectShape("The rolling update that the step belongs to.",
        new FieldShape("key", WaveTextShape, true), new FieldShape("name", WaveTextShape, true),
        new FieldShape("hosts", StepFieldSchemas.HostsShape, true),
        new FieldShape("rollout", StepFieldSchemas.RolloutShape));

    internal static StepWave? ReadStored(RawMapReader step) => step.GetMap("wave") is not { } wave ? null
        : new(wave.GetString("key") ?? "", wave.GetString("name") ?? "", wave.GetStringOrList("hosts"),
            StepFieldSchemas.ReadRollout(wave) ?? RolloutRule.Default);

    internal static void WriteNormalForm(NormalFormWriter json, RunbookStep step)
    {
        if (step.Wave is { } group)
            json.WriteObject("wave", group, static (json, wave) =>
            {
                json.WriteString("key", wave.Key);
                json.WriteString("name", wave.Name);
                json.WriteStringArray("hosts", wave.Hosts);
                StepFieldSchemas.WriteRollout(json, new RunbookStep { Rollout = wave.Rollout });
            });
    }

    /// <summary>Reads the nested steps of a rolling update from a source document.</summary>
    /// <param name="group">The parent step that contains the nested steps.</param>
    /// <param name="path">The parent step's path in the document.</param>
    /// <param name="defaults">The runbook-level step defaults.</param>
    internal static IEnumerable<RunbookStep> ReadNestedSteps(
        RawMapReader group, string path, RunbookStep defaults, Func<RawMapReader, RunbookStep, RunbookStep> readStep)
    {
        var rollout = StepFieldSchemas.ReadRollout(group) ?? defaults.Rollout;
        var wave = new StepWave(path, group.GetString("name") ?? "", StepFieldSchemas.ReadHosts(group, defaults), rollout);
        // All hosts within one wave run in parallel.
        var waveDefaults = defaults with
        {
            Hosts = wave.Hosts,
            Rollout = RolloutRule.Default with { AtOnce = new HostCountOrPercent(100, true) },
            Lock = group.GetBoolean("lock", defaultValue: true),
            Become = group.GetString("become") ?? defaults.Become,
        };
        foreach (var (map, i) in group.GetList(Field).Select((node, i) => (node as RawMap, i)))
        {
            if (map is null)
                continue;
            var step = readStep(new RawMapReader(map), waveDefaults);
            step.Wave = wave;
            step.SourcePath = $"{path}.{Field}[{i}]";
            if (group.GetString("when") is { } when)
                step.When = step.When is { } stepCondition ? $"({when}) && ({stepCondition})" : when;
            yield return step;
        }
    }

    /// <summary>Groups consecutive steps that belong to the same rolling update. Every other step forms its own group.</summary>
    internal static IEnumerable<ImmutableArray<RunbookStep>> GroupByWave(ImmutableArray<RunbookStep> steps)
    {
        for (var i = 0; i < steps.Length;)
        {
            var (key, end) = (steps[i].Wave?.Key, i + 1);
            while (end < steps.Length && key is not null && steps[end].Wave?.Key == key)
                end++;
            yield return steps[i..end];
            i = end;
        }
    }

    /// <summary>Returns the host values that a step refers to, such as <c>host.address</c>.</summary>
    internal static IEnumerable<string> GetHostReferences(RunbookStep step) =>
        InputTemplateParser.GetReferencedNames(StepTemplateRewriter.GetTemplatedStrings(step))
            .Where(n => n.StartsWith(HostPrefix, StringComparison.Ordinal))
            .Concat(step.When is { } when ? StepCondition.GetHostReferences(when) : [])
            .Distinct(StringComparer.Ordinal);

    /// <summary>
    /// Returns a copy of the step with one host's values substituted. Host values are plain words, so they are safe to inline in any field.
    /// </summary>
    internal static RunbookStep SubstituteHostValues(RunbookStep step, Func<string, string> getValue)
    {
        var filled = step with { };
        StepTemplateRewriter.RewriteTemplates(
            filled,
            name => name.StartsWith(HostPrefix, StringComparison.Ordinal) ? getValue(name) : InputTemplateParser.FormatTemplate(name),
            includeScripts: true);
        filled.When = step.When is { } when ? StepCondition.InlineHostValues(when, getValue) : null;
        return filled;
    }

    /// <summary>
    /// Returns the runbook with placeholder host values, so that it can be validated before its hosts are known. The validation rules do
    /// not depend on the actual values.
    /// </summary>
    internal static Runbook WithPlaceholderHostValues(Runbook runbook)
    {
        return runbook with
        {
            Prechecks = SubstituteAll(runbook.Prechecks),
            Steps = SubstituteAll(runbook.Steps),
            Postchecks = SubstituteAll(
            runbook.Postchecks)
        };

        static ImmutableArray<RunbookStep> SubstituteAll(ImmutableArray<RunbookStep> steps) =>
            [.. steps.Select(s => s.Wave is null || !GetHostReferences(s).Any() ? s : SubstituteHostValues(s, _ => "1"))];
    }
}
