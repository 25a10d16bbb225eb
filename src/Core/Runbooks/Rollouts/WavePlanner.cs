using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Expands each rolling update into ordinary plan steps, one set per wave of hosts. Each expanded step has its own digest, lock, outcome
/// and rollback, and the steps are rolled back in reverse order (ADR 27).
/// </summary>
internal sealed class WavePlanner(
    IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment, IReadOnlyDictionary<string, string> inputs)
{
    private readonly Dictionary<string, string> _problems = new(StringComparer.Ordinal);
    private int _steps;

    /// <summary>The errors that prevented a rolling update from being expanded, by its key.</summary>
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
        // Each preview adds a step before the first wave.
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

    /// <summary>Returns the rolling update's settings for one wave. The canary wave stops at its first failure.</summary>
    private static StepWave Limited(StepWave group, int wave, int hosts) => group with
    {
        Round = wave,
        Total = hosts,
        StopAfter = group.Rollout.Canary > 0 && wave == 0 ? 1 : group.Rollout.StopAfter.Of(hosts),
    };

    /// <summary>Splits the hosts into waves: the canary hosts first, then batches of the maximum parallel size.</summary>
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

    /// <summary>
    /// Returns whether the step uses <c>host.*</c> values and therefore runs separately for each host. Other steps run once for the whole
    /// wave.
    /// </summary>
    private static bool IsForEachHost(RunbookStep step) => StepWave.NeedsOfHost(step).Any();

    /// <summary>Generates the plan steps of a rolling update for one wave of hosts.</summary>
    private sealed class Wave(ImmutableArray<RunbookStep> steps, ImmutableArray<InventoryHost> hosts, int number, StepWave group)
    {
        private readonly ImmutableArray<string> _names = [.. hosts.Select(h => h.Name)];

        private readonly Dictionary<string, bool> _ids =
            steps.Where(s => s.StepId is not null).ToDictionary(s => s.StepId!, IsForEachHost, StringComparer.Ordinal);

        public IEnumerable<RunbookStep> Steps() =>
            steps.SelectMany((step, at) => !IsForEachHost(step) ? [Of(step, at, _names, hosts.Length)]
                : hosts.Select((host, i) => Of(StepWave.ForHost(step, name => Value(host, name)!), at, [host.Name], i + 1)));

        /// <summary>Creates the copy of a step for some hosts of this wave.</summary>
        /// <param name="step">The step, with host values already substituted.</param>
        /// <param name="at">The step's index within the rolling update.</param>
        /// <param name="on">The hosts that the copy runs for.</param>
        /// <param name="place">The 1-based position of the last of those hosts within the wave.</param>
        private RunbookStep Of(RunbookStep step, int at, ImmutableArray<string> on, int place)
        {
            var own = step with { Name = Named(step.Name, on), Wave = group with { For = on, Place = at } };
            // Narrow only the steps that inherit the update's hosts. A step with its own hosts, such as a load balancer, keeps them.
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

        // Make step IDs unique per wave, so that the outputs of different waves stay separate.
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
