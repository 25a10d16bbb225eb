using Cavra.Actors.Credentials;
using System.Collections.Concurrent;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>Records, in order, the calls that a test host's session grains receive.</summary>
internal sealed class SessionCallRecorder
{
    public ConcurrentQueue<string> PendingCalls { get; } = new();

    /// <summary>Released once for each recorded call, so that tests can wait for one.</summary>
    public SemaphoreSlim CallRecorded { get; } = new(0);

    private readonly ConcurrentDictionary<long, SemaphoreSlim> _nudges = new();

    /// <summary>Returns a semaphore that is released each time the session receives a reconcile request or a missed-deadline call.</summary>
    public SemaphoreSlim GetNudgeSignal(long session) => _nudges.GetOrAdd(session, static _ => new SemaphoreSlim(0));

    public async Task<string> WaitForNextCallAsync()
    {
        (await CallRecorded.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeTrue("a session is told something");
        return PendingCalls.TryDequeue(out var call) ? call : throw new InvalidOperationException("told, but nothing is there");
    }

    public void RecordCall(string call)
    {
        PendingCalls.Enqueue(call);
        CallRecorded.Release();
    }
}

/// <summary>A fake session grain that only records the calls it receives.</summary>
internal sealed class RecordingSessionGrain(SessionCallRecorder calls) : Grain, IExecutionSession
{
    public Task RequestReconcileAsync()
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} nudge");
        calls.GetNudgeSignal(this.GetPrimaryKeyLong()).Release();
        return Task.CompletedTask;
    }

    public Task OnDeadlineMissedAsync()
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} overdue");
        calls.GetNudgeSignal(this.GetPrimaryKeyLong()).Release();
        return Task.CompletedTask;
    }

    public Task OnWorkerLostAsync(WorkerId worker, AssignmentId assignment, bool isSilent)
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} lost {assignment}");
        return Task.CompletedTask;
    }

    public Task OnWorkerReconnectedAsync(WorkerId worker, AssignmentId assignment, string? release)
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} back {assignment}");
        return Task.CompletedTask;
    }

    public Task ReconcileWorkerSlotAsync(WorkerId worker, AssignmentId assignment)
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} kept {assignment}");
        return Task.CompletedTask;
    }

    public Task RequestSlotReleaseAsync(WorkerId worker, AssignmentId assignment)
    {
        calls.RecordCall($"{this.GetPrimaryKeyLong()} needed {assignment}");
        return Task.CompletedTask;
    }

    public Task<bool> TryAllowWorkerShutdownAsync(WorkerId worker, AssignmentId assignment) => Task.FromResult(false);

    public Task<SessionReply> ExecuteCommandAsync(SessionCommand command) => throw new NotSupportedException();

    public Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(WorkerId worker, ImmutableArray<SessionFrame> frames) =>
        throw new NotSupportedException();

    public Task<CredentialPermit> AuthorizeCredentialsAsync(WorkerId worker, CredentialRun run) => throw new NotSupportedException();

    public Task<LoginPermit> AuthorizeLoginAsync(WorkerId worker, CredentialRun run, string host) => throw new NotSupportedException();

    public Task<bool> IsUsingTargetsAsync() => Task.FromResult(false);

    public Task<bool?> WillRequestLocksAsync() => Task.FromResult<bool?>(null);

    public Task<SessionView?> GetViewAsync() => Task.FromResult<SessionView?>(null);

    public Task<SessionView?> WaitForCompletionAsync(TimeSpan timeout) => GetViewAsync();

    public Task<WhyView?> ExplainWaitAsync() => throw new NotSupportedException();
}
