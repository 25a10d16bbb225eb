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

    public static IEnumerable<string> ListWarnings(SessionPlan plan, CompileRequest request) =>
        SuggestAutomaticRollbacks(plan, request).Concat(FindReorderedRollback(plan));

    /// <summary>Names the steps that are declared irreversible, or whose rollback does nothing, although Cavra could restore them.</summary>
    private static IEnumerable<string> SuggestAutomaticRollbacks(SessionPlan plan, CompileRequest request)
    {
        var numbers = plan.Steps.Where(step => step is { Irreversible: true } or { Rollback.Command.Argv: ["true" or "/bin/true" or "echo", ..] })
            .Take(MaxListedSteps)
            .Where(step => HostChangePlanner.CanInferRollback(step with { Irreversible = false, Rollback = null }, request.Policy))
            .Select(step => step.Number).ToList();
        return numbers.Count == 0 || plan.Environment != TargetEnvironment.Prod
            ? []
            : [$"rollback: auto would work for step {string.Join(", ", numbers)}."];
    }

    /// <summary>Warns about the first written rollback that would run after the automatic rollback of an earlier step.</summary>
    private static IEnumerable<string> FindReorderedRollback(SessionPlan plan)
    {
        var changedHosts = new HashSet<string>(StringComparer.Ordinal);
        var writtenByHost = new Dictionary<string, PlannedStep>(StringComparer.Ordinal);
        foreach (var step in plan.Steps.Where(step => step is { Rollback: not null, Hosts.IsDefaultOrEmpty: false }))
        {
            foreach (var host in step.Hosts.Select(host => host.Name))
            {
                if (step is { Rollback.Automatic: true, HostChange.HasServices: true } && writtenByHost.TryGetValue(host, out var written))
                    return [$"rollback: step {written.Number} ({written.Name}) is rolled back only after step {step.Number} has restored the earlier files and activated its service. If the service needs that rollback, use 'rollback: auto' with 'files'."];
                if (step.Rollback!.Automatic)
                    changedHosts.Add(host);
                else if (changedHosts.Contains(host))
                    writtenByHost[host] = step;
            }
        }

        return [];
    }
}
