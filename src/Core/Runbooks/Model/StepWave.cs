using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Rollouts;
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
    internal ImmutableArray<string> For { get; init; } = [];

    /// <summary>The step's zero-based index within the group. Set during planning.</summary>
    internal int Place { get; init; }

    /// <summary>Identifies the batch of hosts. All steps of a batch finish before the next batch starts. Set during planning.</summary>
    internal int Round { get; init; }

    /// <summary>The total number of hosts in the rolling update. Set during planning.</summary>
    internal int Total { get; init; }

    /// <summary>The number of failed hosts after which no more steps of the group start. Set during planning.</summary>
    internal int StopAfter { get; init; } = 1;

    /// <summary>The field that holds the steps of a group.</summary>
    internal const string Field = "steps";

    /// <summary>The prefix of template names that refer to the current host, such as <c>host.address</c>.</summary>
    internal const string HostPrefix = "host.";

    private static readonly Shape Text = new TextShape("A setting of the rolling update that this step belongs to.", StoredShapes.MaxName);

    /// <summary>The schema of the <c>wave</c> field in canonical JSON.</summary>
    internal static readonly Shape Stored = new MapShape("The rolling update that the step belongs to.",
        new FieldShape("key", Text, true), new FieldShape("name", Text, true), new FieldShape("hosts", StepParts.Hosts, true),
        new FieldShape("rollout", StepParts.Rollout));

    internal static StepWave? ReadStored(RawReader step) => step.Map("wave") is not { } wave ? null
        : new(wave.Text("key") ?? "", wave.Text("name") ?? "", wave.Values("hosts"), StepParts.ReadRollout(wave) ?? RolloutRule.Careful);

    internal static void Write(NormalFormWriter json, RunbookStep step)
    {
        if (step.Wave is { } group)
            json.Object("wave", group, static (json, wave) =>
            {
                json.Text("key", wave.Key);
                json.Text("name", wave.Name);
                json.Texts("hosts", wave.Hosts);
                StepParts.WriteRollout(json, new RunbookStep { Rollout = wave.Rollout });
            });
    }

    /// <summary>Reads the nested steps of a rolling update from a source document.</summary>
    /// <param name="group">The parent step that contains the nested steps.</param>
    /// <param name="path">The parent step's path in the document.</param>
    /// <param name="shared">The runbook-level step defaults.</param>
    internal static IEnumerable<RunbookStep> Read(RawReader group, string path, RunbookStep shared, Func<RawReader, RunbookStep, RunbookStep> read)
    {
        var rollout = StepParts.ReadRollout(group) ?? shared.Rollout;
        var wave = new StepWave(path, group.Text("name") ?? "", StepParts.ReadHosts(group, shared), rollout);
        // All hosts within one wave run in parallel.
        var common = shared with
        {
            Hosts = wave.Hosts,
            Rollout = RolloutRule.Careful with { AtOnce = new Share(100, true) },
            Lock = group.Bool("lock", absent: true),
        };
        foreach (var (map, i) in group.List(Field).Select((node, i) => (node as RawMap, i)))
        {
            if (map is null)
                continue;
            var step = read(new RawReader(map), common);
            step.Wave = wave;
            step.Path = $"{path}.{Field}[{i}]";
            if (group.Text("when") is { } when)
                step.When = step.When is { } own ? $"({when}) && ({own})" : when;
            yield return step;
        }
    }

    /// <summary>Groups consecutive steps that belong to the same rolling update. Every other step forms its own group.</summary>
    internal static IEnumerable<ImmutableArray<RunbookStep>> Together(ImmutableArray<RunbookStep> steps)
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
    internal static IEnumerable<string> NeedsOfHost(RunbookStep step) =>
        InputTemplate.Names(StepTexts.Of(step)).Where(n => n.StartsWith(HostPrefix, StringComparison.Ordinal))
            .Concat(step.When is { } when ? StepCondition.HostNames(when) : [])
            .Distinct(StringComparer.Ordinal);

    /// <summary>
    /// Returns a copy of the step with one host's values substituted. Host values are plain words, so they are safe to inline in any field.
    /// </summary>
    internal static RunbookStep ForHost(RunbookStep step, Func<string, string> value)
    {
        var filled = step with { };
        StepTexts.Rewrite(
            filled,
            name => name.StartsWith(HostPrefix, StringComparison.Ordinal) ? value(name) : InputTemplate.Written(name),
            isOfScripts: true);
        filled.When = step.When is { } when ? StepCondition.HostAsText(when, value) : null;
        return filled;
    }

    /// <summary>
    /// Returns the runbook with placeholder host values, so that it can be validated before its hosts are known. The validation rules do
    /// not depend on the actual values.
    /// </summary>
    internal static Runbook ForSomeHost(Runbook runbook)
    {
        return runbook with { Prechecks = All(runbook.Prechecks), Steps = All(runbook.Steps), Postchecks = All(runbook.Postchecks) };

        static ImmutableArray<RunbookStep> All(ImmutableArray<RunbookStep> steps) =>
            [.. steps.Select(s => s.Wave is null || !NeedsOfHost(s).Any() ? s : ForHost(s, _ => "1"))];
    }
}
