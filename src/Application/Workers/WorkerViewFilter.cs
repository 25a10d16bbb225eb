using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Prepares the views of workers for one caller.</summary>
public sealed class WorkerViewFilter(ISessionReader sessions, PolicyDataProvider policy, RunAuthorizer runs)
{
    /// <summary>Adds the reasons why a worker cannot take the tenant's runs.</summary>
    public WorkerView AddProblems(WorkerView worker, TenantId tenant) => worker with
    {
        PresetProblem = WorkerPresetRules.FindProblem(worker, policy.GetForTenant(tenant)),
        SandboxProblem = WorkerSandboxRules.FindProblem(worker),
    };

    /// <summary>Removes the IDs of runs that belong to other tenants or teams. The load still includes every run.</summary>
    public async Task<ImmutableArray<WorkerView>> HideOtherRunsAsync(
        Actor actor, ImmutableArray<WorkerView> workers, CancellationToken cancellationToken)
    {
        var isLimited = runs.IsLimited(actor);
        SessionId[] ids = [.. workers.Where(CanHaveOtherRuns).SelectMany(w => w.Sessions.Union(w.Assignments.Select(a => a.SessionId)))];
        if (ids.Length == 0) return workers;
        var inTenant = await sessions.FilterByTenantAsync(actor.Tenant, ids, cancellationToken);
        var own = (await runs.FilterAsync(actor, inTenant.ToImmutableArray(), id => id, cancellationToken)).ToHashSet();
        return [.. workers.Select(worker => CanHaveOtherRuns(worker) ? KeepRuns(worker, own) : worker)];

        bool CanHaveOtherRuns(WorkerView worker) => isLimited || worker.IsShared();
    }

    private static WorkerView KeepRuns(WorkerView worker, HashSet<SessionId> kept) => worker with
    {
        Sessions = [.. worker.Sessions.Where(kept.Contains)],
        Assignments = [.. worker.Assignments.Where(assignment => kept.Contains(assignment.SessionId))],
    };
}
