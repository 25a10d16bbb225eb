using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Tells authors where <c>rollback: auto</c> would work on hosts, and where it changes the order of rollbacks.</summary>
internal static class HostRollbackAdvisor
{
    private const int MaxListedSteps = 10;

    /// <summary>Returns a sentence with a leading space for a refusal, or an empty string.</summary>
    public static string AdviseOnMissingRollbacks(List<PlannedStep> steps, CompileRequest request)
    {
        var covered = steps.Where(step => HostChangePlanner.CanInferRollback(step, request.Policy)).Take(MaxListedSteps).ToList();
        if (covered.Count > 0 && request.SavedCopyLifetime > TimeSpan.Zero)
            return $" 'rollback: auto' would work for step {string.Join(", ", covered.Select(step => step.Number))}.";
        return request.InfersRollbacks && steps is [{ Hosts.IsDefaultOrEmpty: false } only]
            && HostChangePlanner.ExplainMissingRollback(only, request.Policy) is { } problem
            ? $" Cavra cannot roll it back automatically, because {problem}."
            : "";
    }

    /// <summary>Warns about the first written rollback that would run after the automatic rollback of an earlier step.</summary>
    public static IEnumerable<string> FindWarnings(SessionPlan plan)
    {
        var changedHosts = new HashSet<string>(StringComparer.Ordinal);
        var writtenByHost = new Dictionary<string, PlannedStep>(StringComparer.Ordinal);
        foreach (var step in plan.Steps.Where(step => step is { Rollback: not null, Hosts.IsDefaultOrEmpty: false }))
        {
            foreach (var host in step.Hosts.Select(host => host.Name))
            {
                if (step is { Rollback.Automatic: true, HostChange.HasServices: true } && writtenByHost.TryGetValue(host, out var written))
                    return [$"Step {written.Number} ({written.Name}) is rolled back only after step {step.Number} has restored the earlier files and activated its service. If the service needs that rollback, use 'rollback: auto' with 'files'."];
                if (step.Rollback!.Automatic)
                    changedHosts.Add(host);
                else if (changedHosts.Contains(host))
                    writtenByHost[host] = step;
            }
        }

        return [];
    }
}
