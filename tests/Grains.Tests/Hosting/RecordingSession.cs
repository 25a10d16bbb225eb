using Cavra.Actors.Credentials;
using System.Collections.Concurrent;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>Records, in order, the calls that a test host's session grains receive.</summary>
internal sealed class SessionCalls
{
    public ConcurrentQueue<string> All { get; } = new();

    /// <summary>Released once for each recorded call, so that tests can wait for one.</summary>
    public SemaphoreSlim Told { get; } = new(0);

    private readonly ConcurrentDictionary<long, SemaphoreSlim> _nudges = new();

    /// <summary>Returns a semaphore that is released each time the session receives a reconcile request or a missed-deadline call.</summary>
    public SemaphoreSlim Nudges(long session) => _nudges.GetOrAdd(session, static _ => new SemaphoreSlim(0));

    public async Task<string> Next()
    {
        (await Told.WaitAsync(TimeSpan.FromSeconds(30))).ShouldBeTrue("a session is told something");
        return All.TryDequeue(out var call) ? call : throw new InvalidOperationException("told, but nothing is there");
    }

    public void Add(string call)
    {
        All.Enqueue(call);
        Told.Release();
    }
}

/// <summary>A fake session grain that only records the calls it receives.</summary>
internal sealed class RecordingSessionGrain(SessionCalls calls) : Grain, IExecutionSession
{
    public Task RequestReconcileAsync()
    {
        calls.Add($"{this.GetPrimaryKeyLong()} nudge");
        calls.Nudges(this.GetPrimaryKeyLong()).Release();
        return Task.CompletedTask;
    }

    public Task OnDeadlineMissedAsync()
    {
        calls.Add($"{this.GetPrimaryKeyLong()} overdue");
        calls.Nudges(this.GetPrimaryKeyLong()).Release();
        return Task.CompletedTask;
    }

    public Task OnWorkerConnectionChangedAsync(WorkerId worker, AssignmentId assignment, bool lost)
    {
        calls.Add($"{this.GetPrimaryKeyLong()} {(lost ? "lost" : "back")} {assignment}");
        return Task.CompletedTask;
    }

    public Task ReconcileWorkerSlotAsync(WorkerId worker, AssignmentId assignment)
    {
        calls.Add($"{this.GetPrimaryKeyLong()} kept {assignment}");
        return Task.CompletedTask;
    }

    public Task RequestSlotReleaseAsync(WorkerId worker, AssignmentId assignment)
    {
        calls.Add($"{this.GetPrimaryKeyLong()} needed {assignment}");
        return Task.CompletedTask;
    }

    public Task<bool> TryAllowWorkerShutdownAsync(WorkerId worker, AssignmentId assignment) => Task.FromResult(false);

    public Task<SessionReply> ExecuteCommandAsync(SessionCommand command) => throw new NotSupportedException();

    public Task<ImmutableArray<FrameReceipt>> ReportFramesAsync(WorkerId worker, ImmutableArray<SessionFrame> frames) =>
        throw new NotSupportedException();

    public Task<CredentialPermit> AuthorizeCredentialsAsync(WorkerId worker, CredentialRun run) => throw new NotSupportedException();

    public Task<LoginPermit> AuthorizeLoginAsync(WorkerId worker, CredentialRun run, string host) => throw new NotSupportedException();

    public Task<bool> IsUsingTargetsAsync() => Task.FromResult(false);

    public Task<SessionView?> GetViewAsync() => Task.FromResult<SessionView?>(null);

    public Task<SessionView?> WaitForCompletionAsync(TimeSpan timeout) => GetViewAsync();

    public Task SubscribeAsync(ISessionFollower follower) => Task.CompletedTask;

    public Task UnsubscribeAsync(ISessionFollower follower) => Task.CompletedTask;

    public Task<WhyView?> ExplainWaitAsync() => throw new NotSupportedException();
}
