using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Writes out the steps that are done for some hosts, then for the next ones. Each is an ordinary step of the plan from then on: it has its own
/// digest, lock, outcome and way back, and the steps are undone in reverse (ADR 27).
/// </summary>
internal sealed class WavePlanner(
    IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment, IReadOnlyDictionary<string, string> inputs)
{
    private readonly Dictionary<string, string> _problems = new(StringComparer.Ordinal);
    private int _steps;

    /// <summary>Why hosts of a group cannot be had, by the group's key.</summary>
    public IReadOnlyDictionary<string, string> Problems => _problems;

    public Runbook Expand(Runbook runbook)
    {
        if (!runbook.Numbered().Any(s => s.Step.Wave is not null))
            return runbook;
        return runbook with { Prechecks = All(runbook.Prechecks), Steps = All(runbook.Steps), Postchecks = All(runbook.Postchecks) };
    }

    private ImmutableArray<RunbookStep> All(ImmutableArray<RunbookStep> steps) =>
        [.. StepWave.Together(steps).SelectMany(together => together[0].Wave is { } wave ? Group(wave, together) : together)];

    private IEnumerable<RunbookStep> Group(StepWave wave, ImmutableArray<RunbookStep> steps)
    {
        var selection = HostSelector.Select(string.Join(", ", InputSubstitution.Fill(wave.Hosts, inputs)), inventory, environment);
        var hosts = selection.Hosts;
        var problem = selection.Problem ?? (hosts.IsEmpty ? $"{wave.Name} selects no hosts." : null);
        var waves = problem is null ? Waves(wave.Rollout, hosts) : [];
        // Each preview is one more, before the first host.
        var count = waves.Sum(w => steps.Sum(s => IsForEachHost(s) ? w.Length : 1))
            + steps.Where(s => s.Preview is not null).Sum(s => IsForEachHost(s) ? hosts.Length : 1);
        problem ??= _steps + count <= SessionPlan.MostSteps ? MissingValue(steps, hosts)
            : $"{wave.Name} would expand to {count} steps on {hosts.Length} hosts, but a plan can have at most {SessionPlan.MostSteps}. Increase "
                + "at_once.";
        _steps += count;
        if (problem is null)
            return waves.SelectMany((w, i) => new Wave(steps, w, i + 1, Limited(wave, i, hosts.Length)).Steps());
        _problems[wave.Key] = problem;
        return steps.Select((s, at) => StepWave.ForHost(s, _ => "1") with { Wave = wave with { Place = at } });
    }

    /// <summary>The group with its numbers. Hosts that go first must all succeed.</summary>
    private static StepWave Limited(StepWave group, int wave, int hosts) => group with
    {
        Round = wave,
        Total = hosts,
        StopAfter = group.Rollout.Canary > 0 && wave == 0 ? 1 : group.Rollout.StopAfter.Of(hosts),
    };

    /// <summary>Those that go first, then always as many as may go at once.</summary>
    private static List<ImmutableArray<InventoryHost>> Waves(RolloutRule rule, ImmutableArray<InventoryHost> hosts)
    {
        var waves = new List<ImmutableArray<InventoryHost>>();
        var first = Math.Min(rule.Canary, hosts.Length);
        if (first > 0)
            waves.Add(hosts[..first]);
        var atOnce = rule.AtOnce.Of(hosts.Length);
        for (var at = first; at < hosts.Length; at += atOnce)
            waves.Add(hosts[at..Math.Min(at + atOnce, hosts.Length)]);
        return waves;
    }

    private static string? MissingValue(ImmutableArray<RunbookStep> steps, ImmutableArray<InventoryHost> hosts)
    {
        foreach (var name in steps.SelectMany(StepWave.NeedsOfHost).Distinct(StringComparer.Ordinal))
        {
            foreach (var host in hosts)
            {
                if (Value(host, name) is not { Length: > 0 } value)
                    return $"{host.Name} has no label {name[StepWave.HostPrefix.Length..]}, which the template {{{{{name}}}}} requires.";
                if (!value.All(c => char.IsAsciiLetterOrDigit(c) || "_@%+:,./-=".Contains(c, StringComparison.Ordinal)))
                    return $"The value of {{{{{name}}}}} for {host.Name} contains spaces or shell special characters.";
            }
        }

        return null;
    }

    private static string? Value(InventoryHost host, string name) => name[StepWave.HostPrefix.Length..] switch
    {
        "name" => host.Name,
        "address" => host.Address,
        "port" => host.Port.ToString(CultureInfo.InvariantCulture),
        "user" => host.User,
        var label => host.Labels.GetValueOrDefault(label),
    };

    /// <summary>A step that names its host is done for one after the other; any other once, for all hosts of the wave.</summary>
    private static bool IsForEachHost(RunbookStep step) => StepWave.NeedsOfHost(step).Any();

    /// <summary>The steps of a group for the hosts of one wave.</summary>
    private sealed class Wave(ImmutableArray<RunbookStep> steps, ImmutableArray<InventoryHost> hosts, int number, StepWave group)
    {
        private readonly ImmutableArray<string> _names = [.. hosts.Select(h => h.Name)];

        private readonly Dictionary<string, bool> _ids =
            steps.Where(s => s.StepId is not null).ToDictionary(s => s.StepId!, IsForEachHost, StringComparer.Ordinal);

        public IEnumerable<RunbookStep> Steps() =>
            steps.SelectMany((step, at) => !IsForEachHost(step) ? [Of(step, at, _names, hosts.Length)]
                : hosts.Select((host, i) => Of(StepWave.ForHost(step, name => Value(host, name)!), at, [host.Name], i + 1)));

        /// <param name="step">The step with the values of its host.</param>
        /// <param name="at">Which step of the group it is.</param>
        /// <param name="on">Where it acts.</param>
        /// <param name="place">Which of the wave's hosts is the last of them.</param>
        private RunbookStep Of(RunbookStep step, int at, ImmutableArray<string> on, int place)
        {
            var own = step with { Name = Named(step.Name, on), Wave = group with { For = on, Place = at } };
            // On hosts of its own, such as the balancer, a step stays there.
            if (own.Hosts.SequenceEqual(step.Wave!.Hosts))
            {
                own.Hosts = own.Wave.For;
                own.Rollout = own.Rollout with { StopAfter = new Share(group.StopAfter, false) };
            }

            if (_ids.Count == 0)
                return own;
            StepTexts.Rewrite(own, name => InputTemplate.Written(StepTemplates.IsOfStep(name) ? Renamed(name, place) : name), isOfScripts: true);
            own.StepId = own.StepId is { } id ? IdOf(id, place) : null;
            own.When = own.When is { } when ? StepCondition.Rename(when, input => input, (id, output) => (IdOf(id, place), output)) : null;
            return own;
        }

        private string Renamed(string name, int place) => name.Split('.') is [var steps, var id, var output] ? $"{steps}.{IdOf(id, place)}.{output}" : name;

        // What steps of this wave find is not what those of another did.
        private string IdOf(string id, int place) => !_ids.TryGetValue(id, out var isForEachHost) ? id
            : string.Create(CultureInfo.InvariantCulture, $"{id}__{number}{(isForEachHost ? $"_{place}" : "")}");

        private static string Named(string name, ImmutableArray<string> on)
        {
            var text = new StringBuilder(name).Append(" (").AppendJoin(", ", on.Take(3));
            if (on.Length > 3)
                text.Append(CultureInfo.InvariantCulture, $" and {on.Length - 3} more");
            return text.Append(')').ToString();
        }
    }
}
