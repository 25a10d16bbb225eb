using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Dispatch;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Whether the connected workers would accept a plan.</summary>
/// <param name="HasEligibleWorker">Whether any connected worker meets the plan's requirements. If none does, the run waits for one.</param>
/// <param name="Problem">The reason why every eligible worker would refuse the plan, or null.</param>
/// <param name="Warning">Set if the outcome depends on a worker policy that the server does not know, or if only a sandbox is missing.</param>
public sealed record WorkerAcceptance(bool HasEligibleWorker, Refusal? Problem = null, string? Warning = null);

/// <summary>Predicts the result of the workers' own policy check, so that a preview does not promise a run that no worker accepts.</summary>
public static class WorkerAcceptancePredictor
{
    private const string Remedy = "To make a worker enforce the active policy, restart it with `--policy accepted` or set CAVRA_POLICY__DATA to a copy of that policy.";

    /// <param name="active">The tenant's active policy, which the plan was compiled with.</param>
    public static WorkerAcceptance Predict(SessionPlan plan, TenantId tenant, IEnumerable<WorkerView> workers, PolicyData active)
    {
        var request = CreateRequest(plan, tenant);
        var available = workers.Where(IsAvailable).ToList();
        var eligible = available.FindAll(w => WorkerMatcher.FindUnmetRequirement(w, request) is null);
        if (eligible.Count == 0)
            return new(HasEligibleWorker: false, Warning: FindSandboxProblem(available, request));
        if (eligible.Exists(w => EnforcesPolicy(w, active)))
            return new(HasEligibleWorker: true);
        var defaultDenial = WorkerPolicyChecker.FindPlanDenialReason(plan, WorkerPresetRules.GetShippedPolicy(plan.Requirements));
        var unknown = eligible.FindAll(w => GetLabel(w) != WorkerPolicyLabel.Default);
        if (defaultDenial is not null && unknown.Count == 0)
            return new(HasEligibleWorker: true, Refusal.Create(ApiError.WorkerPolicyDenied,
                $"Every eligible worker ({FormatNames(eligible)}) enforces the default policy{(plan.PolicyPreset is null ? "" : " or preset")} and would refuse {defaultDenial} {Remedy}"));
        // A worker that reports no policy most likely has the default one.
        var isLikelyAccepted = defaultDenial is null && eligible.Exists(w => GetLabel(w) is not { } label || label == WorkerPolicyLabel.Default);
        return new(HasEligibleWorker: true, Warning: isLikelyAccepted ? null
            : $"Cavra cannot confirm that any worker will accept this run, because {FormatNames(unknown)} may enforce a different policy. {Remedy}");
    }

    /// <summary>Returns whether the plan would wait for a standard worker, although a custom worker meets its other requirements.</summary>
    public static bool HasOnlyCustomWorkers(SessionPlan plan, TenantId tenant, IEnumerable<WorkerView> workers)
    {
        var others = plan.Requirements with { Capabilities = plan.Requirements.Capabilities.Remove(StandardWorker.Capability) };
        var request = CreateRequest(plan, tenant) with { Requirements = others };
        // A worker that is down matters only if all are.
        var eligible = workers.Where(w => WorkerMatcher.FindUnmetRequirement(w, request) is null)
            .GroupBy(w => w.State is WorkerState.Offline or WorkerState.Errored)
            .MinBy(group => group.Key);
        return eligible?.All(w => !w.Capabilities.Contains(StandardWorker.Capability)) == true;
    }

    /// <summary>Returns whether the worker's state lets it take new runs.</summary>
    public static bool IsAvailable(WorkerView worker) =>
        worker is { Registered: true, State: not (WorkerState.Offline or WorkerState.Errored or WorkerState.Draining) };

    /// <summary>Returns whether the worker is known to accept every plan that the active policy allows.</summary>
    public static bool EnforcesPolicy(WorkerView worker, PolicyData active) =>
        GetLabel(worker) is { } label && (label is WorkerPolicyLabel.Accepted or WorkerPolicyLabel.Server
            || WorkerPresetRules.FollowsPreset(label, worker.Capabilities, active)
            || label == WorkerPolicyLabel.ForFile(active) || (label == WorkerPolicyLabel.Default && active.Revision == PolicyData.Default.Revision));

    private static DispatchRequest CreateRequest(SessionPlan plan, TenantId tenant) => new()
    {
        Session = default,
        Assignment = default,
        QueuedAt = default,
        Tenant = tenant,
        Environment = plan.Environment,
        Requirements = plan.Requirements,
        SandboxProfile = plan.SandboxProfile,
        Segment = SegmentRules.FindRequiredSegment(plan.Steps),
    };

    private static string? FindSandboxProblem(List<WorkerView> workers, DispatchRequest request) =>
        workers.OrderBy(w => w.WorkerId.Value, StringComparer.Ordinal)
            .Select(w => WorkerMatcher.FindUnmetRequirement(w, request) is { Rule: WorkerMatcher.SandboxProfileRule } unmet
                ? $"Worker {w.WorkerId} {unmet.Detail}."
                : null)
            .FirstOrDefault(problem => problem is not null);

    private static string? GetLabel(WorkerView worker) => worker.Labels.GetValueOrDefault(WorkerPolicyLabel.Name);

    private static string FormatNames(List<WorkerView> workers) =>
        RangeListFormatter.FormatNames(workers.Select(w => w.WorkerId.Value).Order(StringComparer.Ordinal));
}
