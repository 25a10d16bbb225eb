using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>
/// Keeps a session and its approval tasks in sync: opens the task for the current gate, applies its result, and voids tasks that the
/// session no longer needs.
/// </summary>
internal sealed class SessionApprovalCoordinator(SessionContext context, StoredSession stored, SessionTargetLocks targets)
{
    private readonly HashSet<ApprovalId> _voided = [];
    private ApprovalId? _opened;

    /// <summary>Clears the record of opened and voided tasks after the session is loaded.</summary>
    public void ResetAfterLoad()
    {
        _opened = null;
        _voided.Clear();
    }

    /// <summary>Voids the undecided approval tasks that the session no longer waits for.</summary>
    public async ValueTask VoidAbandonedTasksAsync(Session session)
    {
        foreach (var approval in session.Approvals)
        {
            if (approval is not { State: ApprovalState.Expired, Reason: "voided" } || _voided.Contains(approval.Id)) continue;
            if (await context.TryApplyEffectAsync(
                () => GetApprovalTask(approval.Id).VoidApprovalAsync($"run {session.Id} no longer needs this approval"))) _voided.Add(approval.Id);
        }
    }

    /// <summary>
    /// Opens or reads the current gate's approval task and commits the result. Returns false if the task cannot be reached or the commit
    /// fails.
    /// </summary>
    public async Task<bool> SyncOpenApprovalAsync()
    {
        if (stored.Current is not { State: SessionState.WaitingForApproval, OpenApproval: { } open } session)
            return true;
        var request = open.Request with { RemindAt = context.Options.GetApprovalReminderTime(open.Request.RequestedAt, open.Request.ExpiresAt) };
        Approval? task = null;
        var isReached = await context.TryApplyEffectAsync(async () =>
        {
            if (_opened == open.Id) task = await GetApprovalTask(open.Id).GetApprovalAsync();
            if (task is null)
                request = request with { Steps = await stored.Protector.EncryptStepsAsync(session.Tenant, request.Steps) };
            task ??= await GetApprovalTask(open.Id)
                .OpenApprovalAsync(request with { ValuesSuppliedBy = AnswerDependencyAnalyzer.FindRespondents(session, request.StepNumbers) });
        });
        if (!isReached || task is null) return false;
        _opened = open.Id;
        var decision = await targets.DecideWithLocksAsync(new SessionInput.ApprovalUpdated(task), stored.CreateDecisionContext("system"));
        return decision is not SessionDecision.Accepted { Events.Count: > 0 } || await stored.TryCommitDecisionAsync(decision);
    }

    public IApprovalTask GetApprovalTask(ApprovalId approval) => context.Grains.GetGrain<IApprovalTask>(approval.Value);
}
