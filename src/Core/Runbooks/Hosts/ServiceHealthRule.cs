using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Hosts;

/// <summary>Sets <see cref="PlannedStep.OnUnhealthy"/> on the ad hoc steps that start or check services under a default rollback.</summary>
internal static class ServiceHealthRule
{
    public static void Apply(PlanningRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps)
    {
        if (!request.Intent.WaitsForServices)
            return;
        var plan = steps.ConvertAll(entry => entry.Planned);
        foreach (var lines in plan.GroupBy(step => step.QueueHost, StringComparer.Ordinal))
        {
            var action = request.AsksWhenUnhealthy ? OnUnhealthy.Ask : OnUnhealthy.Wait;
            foreach (var step in SelectSteps(request, [.. lines], plan, step => steps[step.Number - 1].Step.Rollback is { IsDefault: true }))
                steps[step.Number - 1] = (step with { OnUnhealthy = action }, steps[step.Number - 1].Step);
        }
    }

    private static List<PlannedStep> SelectSteps(
        PlanningRequest request, List<PlannedStep> lines, List<PlannedStep> plan, Predicate<PlannedStep> hasDefaultRollback)
    {
        var unguarded = lines.FindAll(step => step is { Guard: null, Hosts.IsDefaultOrEmpty: false })
            .FindAll(step => !GuardUnits.Contain(plan, step.Number));
        var starts = unguarded.FindAll(StartsServices).FindAll(hasDefaultRollback);
        if (starts.Count == 0)
            return [];
        var checks = unguarded.FindAll(step => step.Number > starts[0].Number && IsDecisiveRead(request, step) && HasRequest(step));
        var lastCheck = checks.LastOrDefault()?.Number ?? 0;
        return [.. starts.Where(step => IsRelease(step, lines) || step.Number < lastCheck || HasRequest(step)), .. checks];
    }

    private static bool StartsServices(PlannedStep step) =>
        step is { Rollback.Automatic: true, HostChange: { } change } && ServiceIntent.ListStarted(change.Items).Count > 0;

    /// <summary>Hosts check containers after an <c>up</c>, and after a start or restart that applies files.</summary>
    private static bool IsRelease(PlannedStep step, List<PlannedStep> lines) => step.HostChange!.HasContainers
        && lines.Where(other => other.Number <= step.Number).SelectMany(other => other.HostChange?.Items ?? [])
            .Any(item => item.IsChangedPath || ContainerItems.IsDeployment(item));

    private static bool HasRequest(PlannedStep step) => HealthScript.CreateCheckCommand(step) is not null;

    private static bool IsDecisiveRead(PlanningRequest request, PlannedStep step)
    {
        if (step is { IsProvenReadOnly: false, IsRepeatableCheck: false } or { HostChange: not null } or { OnFailure: OnFailure.Continue })
            return false;
        return request.AsksWhenUnhealthy || step.OnFailure == OnFailure.Rollback;
    }
}
