using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Rollouts;

/// <summary>
/// Expands each rolling update into ordinary plan steps, one set per wave of hosts. Each expanded step has its own digest, lock, outcome
/// and rollback, and the steps are rolled back in reverse order (ADR 27).
/// </summary>
internal sealed class WavePlanner(
    IReadOnlyDictionary<string, InventoryHost> inventory, TargetEnvironment environment, IReadOnlyDictionary<string, string> inputs)
{
    private readonly Dictionary<string, (string, RefusalCause?)> _problems = new(StringComparer.Ordinal);
    private int _stepCount;

    /// <summary>The errors that prevented a rolling update from being expanded, by its key.</summary>
    public IReadOnlyDictionary<string, (string Message, RefusalCause? Cause)> Problems => _problems;

    /// <inheritdoc cref="PlanRequest.SkippedHosts"/>
    public ImmutableArray<string> SkippedHosts { get; init; }

    public Runbook ExpandRollingUpdates(Runbook runbook)
    {
        if (!runbook.EnumerateAllSteps().Any(s => s.Step.Wave is not null))
            return runbook;
        return runbook with
        {
            Prechecks = ExpandPhase(runbook.Prechecks),
            Steps = ExpandPhase(runbook.Steps),
            Postchecks = ExpandPhase(
            runbook.Postchecks)
        };
    }

    private ImmutableArray<RunbookStep> ExpandPhase(ImmutableArray<RunbookStep> steps) =>
        [.. StepWave.GroupByWave(steps).SelectMany(group => group[0].Wave is { } wave ? ExpandRollingUpdate(wave, group) : group)];

    private IEnumerable<RunbookStep> ExpandRollingUpdate(StepWave wave, ImmutableArray<RunbookStep> steps)
    {
        var selection = HostSelector.SelectHosts(string.Join(", ", InputSubstitution.SubstituteInputs(wave.Hosts, inputs)), inventory, environment);
        var hosts = selection.Skip(SkippedHosts);
        var problem = selection.Problem ?? (hosts.IsEmpty ? $"{wave.Name} selects no hosts." : null);
        var waves = problem is null ? SplitIntoWaves(wave.Rollout, hosts) : [];
        // Each preview adds a step before the first wave.
        var count = waves.Sum(w => steps.Sum(s => IsPerHostStep(s) ? w.Length : 1))
            + steps.Where(s => s.Preview is not null).Sum(s => IsPerHostStep(s) ? hosts.Length : 1);
        var advice = wave.IsQueue ? "Select fewer hosts, or submit it line by line." : "Increase rollout.at_once.";
        problem ??= _stepCount + count <= SessionPlan.MaxSteps ? ValidateHostValues(steps, hosts)
            : $"{wave.Name} would expand to {count} steps on {hosts.Length} hosts, but a plan can have at most {SessionPlan.MaxSteps}. {advice}";
        _stepCount += count;
        if (problem is null)
            return waves.SelectMany((w, i) => new WaveStepBuilder(steps, w, i + 1, CreateWaveSettings(wave, i, hosts.Length)).BuildSteps());
        _problems[wave.Key] = (problem, selection.Cause);
        return steps.Select((s, index) => StepWave.SubstituteHostValues(s, _ => "1") with { Wave = wave with { StepIndex = index } });
    }

    /// <summary>Returns the rolling update's settings for one wave. The canary wave stops at its first failure.</summary>
    private static StepWave CreateWaveSettings(StepWave group, int waveIndex, int totalHosts) => group with
    {
        Round = waveIndex,
        TotalHosts = totalHosts,
        StopAfter = group.Rollout.Canary > 0 && waveIndex == 0 ? 1 : group.Rollout.StopAfter.ToAbsoluteCount(totalHosts),
    };

    /// <summary>Splits the hosts into waves: the canary hosts first, then batches of the maximum parallel size.</summary>
    private static List<ImmutableArray<InventoryHost>> SplitIntoWaves(RolloutRule rule, ImmutableArray<InventoryHost> hosts)
    {
        var waves = new List<ImmutableArray<InventoryHost>>();
        var canaryCount = Math.Min(rule.Canary, hosts.Length);
        if (canaryCount > 0)
            waves.Add(hosts[..canaryCount]);
        var batchSize = rule.AtOnce.ToAbsoluteCount(hosts.Length);
        for (var start = canaryCount; start < hosts.Length; start += batchSize)
            waves.Add(hosts[start..Math.Min(start + batchSize, hosts.Length)]);
        return waves;
    }

    private static string? ValidateHostValues(ImmutableArray<RunbookStep> steps, ImmutableArray<InventoryHost> hosts)
    {
        foreach (var name in steps.SelectMany(StepWave.GetHostReferences).Distinct(StringComparer.Ordinal))
        {
            foreach (var host in hosts)
            {
                if (GetHostValue(host, name) is not { Length: > 0 } value)
                    return $"{host.Name} has no label {name[StepWave.HostPrefix.Length..]}, which the template {{{{{name}}}}} requires.";
                if (!value.All(c => char.IsAsciiLetterOrDigit(c) || "_@%+:,./-=".Contains(c, StringComparison.Ordinal)))
                    return $"The value of {{{{{name}}}}} for {host.Name} contains spaces or shell special characters.";
            }
        }

        return null;
    }

    private static string? GetHostValue(InventoryHost host, string name) => name[StepWave.HostPrefix.Length..] switch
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
    private static bool IsPerHostStep(RunbookStep step) => StepWave.GetHostReferences(step).Any();

    /// <summary>Generates the plan steps of a rolling update for one wave of hosts.</summary>
    private sealed class WaveStepBuilder(ImmutableArray<RunbookStep> steps, ImmutableArray<InventoryHost> hosts, int waveNumber, StepWave group)
    {
        private readonly ImmutableArray<string> _hostNames = [.. hosts.Select(h => h.Name)];

        private readonly Dictionary<string, bool> _isPerHostByStepId =
            steps.Where(s => s.StepId is not null).ToDictionary(s => s.StepId!, IsPerHostStep, StringComparer.Ordinal);

        public IEnumerable<RunbookStep> BuildSteps() =>
            steps.SelectMany((step, index) => !IsPerHostStep(step) ? [CreateStepForHosts(step, index, _hostNames, hosts.Length)]
                : hosts.Select((host, i) =>
                    CreateStepForHosts(StepWave.SubstituteHostValues(step, name => GetHostValue(host, name)!), index, [host.Name], i + 1)));

        /// <summary>Creates the copy of a step for some hosts of this wave.</summary>
        /// <param name="step">The step, with host values already substituted.</param>
        /// <param name="stepIndex">The step's index within the rolling update.</param>
        /// <param name="hostNames">The hosts that the copy runs for.</param>
        /// <param name="hostPosition">The 1-based position of the last of those hosts within the wave.</param>
        private RunbookStep CreateStepForHosts(RunbookStep step, int stepIndex, ImmutableArray<string> hostNames, int hostPosition)
        {
            var copy =
                step with { Name = AppendHostNames(step.Name, hostNames), Wave = group with { TargetHosts = hostNames, StepIndex = stepIndex } };
            // Narrow only the steps that inherit the update's hosts. A step with its own hosts, such as a load balancer, keeps them.
            if (copy.Hosts.SequenceEqual(step.Wave!.Hosts))
            {
                copy.Hosts = copy.Wave.TargetHosts;
                copy.Rollout = copy.Rollout with { StopAfter = new HostCountOrPercent(group.StopAfter, false) };
            }

            if (_isPerHostByStepId.Count == 0)
                return copy;
            StepTemplateRewriter.RewriteTemplates(copy, name => InputTemplateParser.FormatTemplate(StepOutputSubstitution.IsStepOutputReference(name)
                ? RewriteOutputReference(name, hostPosition)
                : name), includeScripts: true);
            copy.StepId = copy.StepId is { } id ? GetScopedStepId(id, hostPosition) : null;
            copy.When = copy.When is { } when
                ? StepCondition.RenameReferences(when, input => input, (id, output) => (GetScopedStepId(id, hostPosition), output))
                : null;
            return copy;
        }

        private string RewriteOutputReference(string name, int hostPosition) =>
            name.Split('.') is [var steps, var id, var output] ? $"{steps}.{GetScopedStepId(id, hostPosition)}.{output}" : name;

        // Make step IDs unique per wave, so that the outputs of different waves stay separate.
        private string GetScopedStepId(string id, int hostPosition) => !_isPerHostByStepId.TryGetValue(id, out var isForEachHost) ? id
            : string.Create(CultureInfo.InvariantCulture, $"{id}__{waveNumber}{(isForEachHost ? $"_{hostPosition}" : "")}");

        private static string AppendHostNames(string name, ImmutableArray<string> hostNames)
        {
            var text = new StringBuilder(name).Append(" (").AppendJoin(", ", hostNames.Take(3));
            if (hostNames.Length > 3)
                text.Append(CultureInfo.InvariantCulture, $" and {hostNames.Length - 3} more");
            return text.Append(')').ToString();
        }
    }
}
