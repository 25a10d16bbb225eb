using Cavra.Actors.Access;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Removals;

/// <summary>An active run that still needs a target or credential.</summary>
/// <param name="IsWithdrawn">Whether the removal cancels the run.</param>
public sealed record DependentRun(SessionId Id, bool IsWithdrawn, bool HasStartedChange);

/// <summary>Finds the runs that need a target or credential, and cancels those that would ask for approval in vain after its removal.</summary>
public sealed class DependentRunService(IActiveRunReader activeRuns, IAccessStore scopes, ISessionReader sessions, IGrainFactory grains)
{
    public async Task<ImmutableArray<DependentRun>> ListAsync(TenantId tenant, RemovedItem item, CancellationToken cancellationToken)
    {
        List<DependentRun> found = [];
        foreach (var id in await ListCandidatesAsync(tenant, item, cancellationToken))
        {
            var work = (await sessions.LoadSnapshotAsync(tenant, id, null, cancellationToken))?.BuildRemainingWork();
            if (work is null || !item.AppliesTo(work.Plan.Environment) || !work.Steps.Any(item.IsUsedBy)) continue;

            // A requested standing approval can still cover runs on other targets.
            var isWithdrawn = work is { IsWithdrawable: true, Plan.RequestedGrant: null } && work.Steps.Any(item.IsRequiredBy);
            found.Add(new(id, isWithdrawn, work.HasStartedChange));
        }

        return [.. found];
    }

    public async Task<ImmutableArray<DependentRun>> ListRequestedByAsync(TenantId tenant, string subject, CancellationToken cancellationToken)
    {
        List<DependentRun> found = [];
        foreach (var run in (await activeRuns.ListAsync(cancellationToken)).Where(run => run.Tenant == tenant && run.RequestedBy == subject))
        {
            var work = (await sessions.LoadSnapshotAsync(tenant, run.Id, null, cancellationToken))?.BuildRemainingWork();
            if (work is not null) found.Add(new(run.Id, work.IsWithdrawable, work.HasStartedChange));
        }

        return [.. found];
    }

    /// <summary>Call it after the item was removed.</summary>
    public async Task WithdrawAsync(ChangeAuthor author, RemovedItem item)
    {
        var command = new CancelSession(WithdrawalRules.FormatReason($"The {item.Kind} {item.Name} was removed."))
        {
            IsWithdrawal = true,
            Actor = author.Actor,
            TraceId = author.TraceId,
            WantsBriefReply = true,
        };
        try
        {
            var runs = await ListAsync(author.Actor.Tenant, item, CancellationToken.None);
            foreach (var run in runs.Where(run => run.IsWithdrawn || run.HasStartedChange))
            {
                // A run that has started a change only refreshes its server's caches for the command. It then checks its open approval.
                var session = grains.GetGrain<IExecutionSession>(run.Id.Value);
                if ((await session.ExecuteCommandAsync(command)).View?.State == SessionState.WaitingForApproval)
                    await session.RequestReconcileAsync();
            }
        }
        catch (Exception error) when (TransientErrorDetector.IsTransient(error))
        {
            // The removal has succeeded, and each remaining run stops at the step that needs the item.
        }
    }

    /// <summary>A run's scope lists its targets, so most runs need not be loaded.</summary>
    private async Task<IEnumerable<SessionId>> ListCandidatesAsync(TenantId tenant, RemovedItem item, CancellationToken cancellationToken)
    {
        var active = (await activeRuns.ListAsync(cancellationToken)).Where(run => run.Tenant == tenant).Select(run => run.Id).ToList();
        if (item.IsCredential || active.Count == 0) return active;
        var scopesByRun = await scopes.GetScopesAsync(tenant, active, cancellationToken);
        return active.Where(run => scopesByRun.GetValueOrDefault(run)?.Targets.Contains(item.Key) != false);
    }
}
