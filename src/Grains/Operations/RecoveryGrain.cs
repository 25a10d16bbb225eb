using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Grains.Operations;

/// <summary>
/// Reactivates grains that have pending work. The first sweep after startup activates every active session and open approval, because no
/// activations survive a restart. After that, a durable reminder runs each minute and activates sessions that missed a deadline, which
/// happens only when their server died. It also voids approvals that no session waits for.
/// </summary>
[GrainType("recovery")]
internal sealed partial class RecoveryGrain(IRecoveryReader reader, IWorkerStore workers, TimeProvider time, ILogger<RecoveryGrain> log)
    : Grain,
        IRecovery,
        IRemindable
{
    // The runs of a page load concurrently, so a larger page makes readiness checks wait longer for a database connection.
    private const int PageSize = 100;

    // An active session handles its own deadline with a timer. A session that is this late has no activation.
    private static readonly TimeSpan OverdueThreshold = TimeSpan.FromSeconds(30);

    public async Task<int> RunSweepAsync()
    {
        await this.RegisterOrUpdateReminder("overdue", TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1));
        foreach (var worker in await workers.ListWorkersAsync())
        {
            if (worker.Registered) await GrainFactory.GetGrain<IAgentWorker>(worker.WorkerId.Value).GetWorkerViewAsync();
        }

        var sessions = await ActivateSessionsAsync(dueBefore: null);
        var approvals = await ActivateApprovalsAsync();
        LogSweepCompleted(sessions, approvals);
        return sessions;
    }

    public async Task ReceiveReminder(string reminderName, TickStatus status)
    {
        var activatedCount = await ActivateSessionsAsync(dueBefore: time.GetUtcNow() - OverdueThreshold);
        if (activatedCount > 0) LogOverdueSessionsActivated(activatedCount);

        // A session and its approval commit separately, so a failover can lose one write and keep the other.
        foreach (var approval in await reader.ListAbandonedApprovalsAsync(PageSize))
            await GrainFactory.GetGrain<IApprovalTask>(approval.Value).VoidApprovalAsync("its run no longer needs this approval");
    }

    private async Task<int> ActivateSessionsAsync(DateTimeOffset? dueBefore)
    {
        var (count, after) = (0, new SessionId(0));
        while (await reader.ListActiveSessionsAsync(after, PageSize, dueBefore) is { Count: > 0 } page)
        {
            foreach (var session in page)
            {
                var grain = GrainFactory.GetGrain<IExecutionSession>(session.Value);
                await (dueBefore is null ? grain.RequestReconcileAsync() : grain.OnDeadlineMissedAsync());
            }

            // Each activation reads the store. Wait for the last session of the page to activate before continuing, to limit database load.
            await GrainFactory.GetGrain<IExecutionSession>(page[^1].Value).GetViewAsync();
            (count, after) = (count + page.Count, page[^1]);
        }

        return count;
    }

    private async Task<int> ActivateApprovalsAsync()
    {
        var (count, after) = (0, (ApprovalId?)null);
        while (await reader.ListOpenApprovalsAsync(after, PageSize) is { Count: > 0 } page)
        {
            foreach (var approval in page)
            {
                // Activate the approval's session too: a session that ended just before its server stopped has not voided the approval yet.
                if (await GrainFactory.GetGrain<IApprovalTask>(approval.Value).GetApprovalAsync() is { } task)
                    await GrainFactory.GetGrain<IExecutionSession>(task.Request.Session.Value).RequestReconcileAsync();
            }

            (count, after) = (count + page.Count, page[^1]);
        }

        return count;
    }

    [LoggerMessage(2101, LogLevel.Information, "Recovery: reactivated {Sessions} active runs and {Approvals} pending approvals")]
    private partial void LogSweepCompleted(int sessions, int approvals);

    [LoggerMessage(2102, LogLevel.Warning, "Recovery: reactivated {Sessions} runs with overdue deadlines")]
    private partial void LogOverdueSessionsActivated(int sessions);
}
