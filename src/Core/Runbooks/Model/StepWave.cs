using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepData;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>
/// What steps have in common that are done for some hosts, then for the next ones. Authors write them as the <c>steps</c> of one step; the normal
/// form has them in the list of all steps, each with this.
/// </summary>
/// <param name="Key">The same for all of them, and for no others.</param>
/// <param name="Name">What the author calls them.</param>
/// <param name="Hosts">Selectors of the hosts.</param>
/// <param name="Rollout">How many hosts at once, and how many first.</param>
public sealed record StepWave(string Key, string Name, ImmutableArray<string> Hosts, RolloutRule Rollout)
{
    /// <summary>In a plan: the hosts that the step is done for.</summary>
    internal ImmutableArray<string> For { get; init; } = [];

    /// <summary>In a plan: which step of the group it is, from 0.</summary>
    internal int Place { get; init; }

    /// <summary>In a plan: the same for all steps that are done before the next hosts have their turn.</summary>
    internal int Round { get; init; }

    /// <summary>In a plan: how many hosts the group is done for in all.</summary>
    internal int Total { get; init; }

    /// <summary>In a plan: failed hosts after which nothing of the group begins any more.</summary>
    internal int StopAfter { get; init; } = 1;

    /// <summary>The field that holds the steps of a group.</summary>
    internal const string Field = "steps";

    /// <summary>What the names of a host's values begin with.</summary>
    internal const string HostPrefix = "host.";

    private static readonly Shape Text = new TextShape("A setting of the rolling update that this step belongs to.", StoredShapes.MaxName);

    /// <summary>It in the normal form.</summary>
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

    /// <summary>The steps of a group as the author wrote it.</summary>
    /// <param name="group">The step that has them.</param>
    /// <param name="path">Its place.</param>
    /// <param name="shared">What the runbook says for all steps.</param>
    /// <param name="read">Reads one step.</param>
    internal static IEnumerable<RunbookStep> Read(RawReader group, string path, RunbookStep shared, Func<RawReader, RunbookStep, RunbookStep> read)
    {
        var rollout = StepParts.ReadRollout(group) ?? shared.Rollout;
        var wave = new StepWave(path, group.Text("name") ?? "", StepParts.ReadHosts(group, shared), rollout);
        // Within a wave its hosts go together.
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

    /// <summary>The steps of each group together, every other one alone.</summary>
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

    /// <summary>Names of the values that a step needs of its host, such as <c>host.address</c>.</summary>
    internal static IEnumerable<string> NeedsOfHost(RunbookStep step) =>
        InputTemplate.Names(StepTexts.Of(step)).Where(n => n.StartsWith(HostPrefix, StringComparison.Ordinal))
            .Concat(step.When is { } when ? StepCondition.HostNames(when) : [])
            .Distinct(StringComparer.Ordinal);

    /// <summary>The step for one host. Its values are plain words, so that they can stand in every text.</summary>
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

    /// <summary>The runbook as it is for a host that nobody knows yet: whatever a host is called, the rules are the same.</summary>
    internal static Runbook ForSomeHost(Runbook runbook)
    {
        return runbook with { Prechecks = All(runbook.Prechecks), Steps = All(runbook.Steps), Postchecks = All(runbook.Postchecks) };

        static ImmutableArray<RunbookStep> All(ImmutableArray<RunbookStep> steps) =>
            [.. steps.Select(s => s.Wave is null || !NeedsOfHost(s).Any() ? s : ForHost(s, _ => "1"))];
    }
}
