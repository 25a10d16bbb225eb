using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Derives each host's status in a run from the per-host results of its steps.</summary>
internal static class RunHostTracker
{
    /// <summary>Returns the state under which a host is counted and filtered. A host that failed stays failed after its rollback.</summary>
    public static StepState GetCountedState(HostProgress? host) => host switch
    {
        { State: StepState.RolledBack, Outcome: StepOutcome.Failed or StepOutcome.Unknown } => StepState.Failed,
        { State: StepState.Running or StepState.Succeeded or StepState.Failed or StepState.RolledBack } => host.State,
        _ => StepState.Pending,
    };

    public static HostCounts CountStates(IEnumerable<StepState> states)
    {
        var counts = states.CountBy(state => state).ToDictionary();
        return new(counts.Values.Sum(), GetCount(StepState.Succeeded), GetCount(StepState.Failed), GetCount(StepState.RolledBack),
            GetCount(StepState.Running), GetCount(StepState.Pending));

        int GetCount(StepState state) => counts.GetValueOrDefault(state);
    }

    /// <summary>Returns the run's hosts in the order in which the run reaches them. The console's <c>hostsOfRun</c> applies the same rules.</summary>
    public static List<RunHost> ListHosts(Session session)
    {
        var lastReached = session.Steps.LastOrDefault(s => HasReachedHosts(session.Plan.Steps[s.Number - 1], s))?.Number ?? 0;
        var hosts = new OrderedDictionary<string, HostTally>(StringComparer.Ordinal);
        foreach (var step in session.Steps)
        {
            if (session.Plan.Steps[step.Number - 1].Hosts is not { IsDefault: false } plannedHosts) continue;
            var isPreview = StepLabeler.IsGenerated(session.Plan.Steps[step.Number - 1]);
            foreach (var planned in plannedHosts)
            {
                if (!hosts.TryGetValue(planned.Name, out var tally)) hosts.Add(planned.Name, tally = new(step.Number));
                tally.AddResult(step.Number, step.Hosts.GetValueOrDefault(planned.Name), isReached: step.Number <= lastReached, isPreview);
            }
        }

        return [.. hosts.Select(host => host.Value.ToRunHost(host.Key))];
    }

    // A step that is waiting for a retry has reached its hosts, even though their results were reset.
    private static bool HasReachedHosts(PlannedStep planned, StepProgress step) => !planned.Hosts.IsDefaultOrEmpty
        && (step.Attempt > 1 || (!step.Hosts.IsEmpty && step.Hosts.Values.Any(h => GetCountedState(h) != StepState.Pending)));

    private sealed class HostTally(int firstStep)
    {
        private (StepState State, int Step, HostProgress? Failure) _latest = (StepState.Succeeded, firstStep, null);
        private int _stepsDone;
        private int _stepCount;
        private int _previewsDone;
        private int _previewCount;

        public void AddResult(int step, HostProgress? result, bool isReached, bool isPreview)
        {
            var state = GetCountedState(result);
            _stepCount++;
            if (state == StepState.Succeeded) _stepsDone++;
            if (isPreview) _previewCount++;
            if (isPreview && state == StepState.Succeeded) _previewsDone++;
            var replacesState = state switch
            {
                StepState.Succeeded => false,
                StepState.Pending => isReached && _latest.State == StepState.Succeeded,
                StepState.RolledBack => _latest.State != StepState.Failed,
                _ => true,
            };
            if (replacesState) _latest = (state, step, state == StepState.Failed ? result : null);
        }

        public RunHost ToRunHost(string name) => new()
        {
            Host = name,
            State = _stepsDone == 0 && _latest.State == StepState.Succeeded ? StepState.Pending : _latest.State,
            StepsDone = _stepsDone,
            StepCount = _stepCount,
            PreviewsDone = _previewsDone,
            PreviewCount = _previewCount,
            StepNumber = _latest.Step,
            Failure = _latest.Failure,
        };
    }
}
