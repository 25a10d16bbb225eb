using System.Collections.Concurrent;
using System.Threading.Channels;
using Cavra.Actors.Approvals;
using Cavra.Actors.Dispatch;
using Cavra.Actors.Domain.Tests.Sessions;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Sessions;

/// <summary>The state shared by the stand-ins around the session grain. Controls their behavior and records their calls.</summary>
internal sealed class SessionStandInState
{
    private readonly ConcurrentQueue<string> _calls = new();
    private readonly Channel<string> _callSignals = System.Threading.Channels.Channel.CreateUnbounded<string>();

    /// <summary>The worker that the dispatcher offers, or null to leave the session queued.</summary>
    public WorkerId? OfferedWorker { get; set; } = SessionTestData.WorkerA;
    public bool IsChannelOpen { get; set; } = true;
    public bool AreApprovalsDown { get; set; }

    /// <summary>Whether the worker's heartbeats have stopped listing the assignment.</summary>
    public bool HasReleasedAssignment { get; set; }

    /// <summary>Whether the last heartbeat reported the command as queued, or null if there was no recent heartbeat.</summary>
    public bool? IsCommandQueued { get; set; } = false;
    public ConcurrentQueue<SessionFrame> SentFrames { get; } = new();
    public Channel<SessionFrame> OutgoingFrames { get; } = System.Threading.Channels.Channel.CreateUnbounded<SessionFrame>();
    public IReadOnlyCollection<string> Calls => _calls;
    public ConcurrentDictionary<string, Approval> Approvals { get; } = new();

    public void RecordCall(string call)
    {
        _calls.Enqueue(call);
        _callSignals.Writer.TryWrite(call);
    }

    /// <summary>Waits until the call has been recorded. One-way calls can arrive at any time.</summary>
    public async Task WaitForCallAsync(string call)
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (!_calls.Contains(call)) await _callSignals.Reader.ReadAsync(timeoutSource.Token);
    }

    public async Task<T> WaitForNextFrameAsync<T>()
        where T : SessionFrame
    {
        using var timeoutSource = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            if (await OutgoingFrames.Reader.ReadAsync(timeoutSource.Token) is T frame) return frame;
    }
}

internal sealed class DispatchStandIn(SessionStandInState standIns) : Grain, IDispatch
{
    public Task<DispatchReply> RequestWorkerAsync(DispatchRequest request)
    {
        standIns.RecordCall($"request {request.Assignment}");
        return Task.FromResult(new DispatchReply(standIns.OfferedWorker, TransportChannel.Websocket, standIns.OfferedWorker is null ? 1 : 0));
    }

    public Task WithdrawRequestAsync(SessionId session)
    {
        standIns.RecordCall($"withdraw {session}");
        return Task.CompletedTask;
    }

    public Task<DispatchExplanation> ExplainWaitAsync(DispatchRequest request) =>
        Task.FromResult(new DispatchExplanation(1, [new(SessionTestData.WorkerA, WorkerState.Offline, false, "offline", null)]));

    public Task OnWorkerChangedAsync(WorkerId worker) => Task.CompletedTask;

    public Task OnWorkerUpdatedAsync(WorkerView worker) => Task.CompletedTask;

    public Task OnWorkerLoadChangedAsync(WorkerId worker, int currentLoad) => Task.CompletedTask;
}

internal sealed class WorkerStandIn(SessionStandInState standIns) : Grain, IAgentWorker
{
    private readonly HashSet<AssignmentId> _waiting = [];

    public Task<bool> UpdateAssignmentAsync(AssignmentUpdate update)
    {
        var isSent = true;
        foreach (var frame in update.Frames)
            isSent &= TrySendFrame(frame);
        if (update.AwaitsPeople ? _waiting.Add(update.AssignmentId) : _waiting.Remove(update.AssignmentId))
            standIns.RecordCall($"{(update.AwaitsPeople ? "waits" : "goes on")} {update.AssignmentId}");
        return Task.FromResult(isSent);
    }

    public Task EndAssignmentAsync(CancelFrame finalFrame)
    {
        TrySendFrame(finalFrame);
        return ReleaseSlotAsync(finalFrame.AssignmentId);
    }

    private bool TrySendFrame(SessionFrame frame)
    {
        if (!standIns.IsChannelOpen) return false;
        standIns.SentFrames.Enqueue(frame);
        standIns.OutgoingFrames.Writer.TryWrite(frame);
        return true;
    }

    public Task ReleaseSlotAsync(AssignmentId assignment)
    {
        standIns.RecordCall($"release {assignment}");
        return Task.CompletedTask;
    }

    public Task ConfirmAssignmentAsync(SessionId session, AssignmentId assignment)
    {
        standIns.RecordCall($"keep {assignment}");
        return Task.CompletedTask;
    }

    public Task CancelReservationAsync(AssignmentId assignment, long reservation) => Task.CompletedTask;

    public Task<WorkerReply> RegisterWorkerAsync(AgentRegistration registration) => throw new NotSupportedException();

    public Task<HeartbeatReply> RecordHeartbeatAsync(AgentHeartbeat heartbeat) => throw new NotSupportedException();

    public Task<WorkerReply> OpenChannelAsync(string channelId, IAgentChannel channel, TransportChannel transport) =>
        throw new NotSupportedException();

    public Task<bool> RecordChannelPongAsync(string channelId, int roundTripMs) => throw new NotSupportedException();

    public Task CloseChannelAsync(string channelId, string reason) => throw new NotSupportedException();

    public Task<ReserveReply> ReserveSlotAsync(Reservation reservation) => throw new NotSupportedException();

    public Task<bool> HasReleasedAssignmentAsync(AssignmentId assignment, DateTimeOffset since) => Task.FromResult(standIns.HasReleasedAssignment);

    public Task<bool?> IsCommandQueuedAsync(AssignmentId assignment, DateTimeOffset since) => Task.FromResult(standIns.IsCommandQueued);

    public Task EnsureActivatedAsync() => Task.CompletedTask;

    public Task<WorkerView?> GetWorkerViewAsync() => throw new NotSupportedException();

    public Task<WorkerReply> DrainAsync(Actor actor, string reason) => throw new NotSupportedException();

    public Task<WorkerReply> StopDrainingAsync(Actor actor, string reason) => throw new NotSupportedException();

    public Task<WorkerReply> KeepDrainedAsync(Actor actor, string reason) => throw new NotSupportedException();

    public Task<WorkerReply> RemoveWorkerAsync(Actor actor, string reason) => throw new NotSupportedException();

    public Task<WorkerReply> UnregisterAsync() => throw new NotSupportedException();
}

/// <summary>An approval task that a single vote decides.</summary>
internal sealed class ApprovalStandIn(SessionStandInState standIns, TimeProvider time) : Grain, IApprovalTask
{
    public Task<Approval> OpenApprovalAsync(ApprovalRequest request)
    {
        if (standIns.AreApprovalsDown) throw new Queries.StoreUnavailableException();
        standIns.RecordCall($"open {request.ApprovalId}");
        return Task.FromResult(
            standIns.Approvals.GetOrAdd(request.ApprovalId.Value, _ => new() { Request = request, State = ApprovalState.Notified }));
    }

    public Task<ApprovalReply> CastVoteAsync(ApprovalBallot ballot)
    {
        var task = standIns.Approvals[this.GetPrimaryKeyString()];
        if (ballot.Actor.Subject == task.Request.RequestedBy)
            return Task.FromResult(new ApprovalReply(task, Wire.Refusal.Create(Wire.ApiError.SelfApproval, "not yours")));
        var vote = new ApprovalVote(ballot.Actor.Subject, "approver", ballot.Approved, ballot.Notes, time.GetUtcNow())
        {
            Held = ballot.Actor.Roles,
            Mark = ballot.Mark,
        };
        task = standIns.Approvals[this.GetPrimaryKeyString()] = task with
        {
            State = ballot.Approved ? ApprovalState.Approved : ApprovalState.Rejected,
            Votes = task.Votes.Add(vote),
            ResolvedAt = time.GetUtcNow(),
        };
        return Task.FromResult(new ApprovalReply(task));
    }

    public Task<Approval?> VoidApprovalAsync(string reason)
    {
        standIns.RecordCall($"void {this.GetPrimaryKeyString()}");
        return Task.FromResult(standIns.Approvals.GetValueOrDefault(this.GetPrimaryKeyString()));
    }

    public Task<Approval?> GetApprovalAsync() => Task.FromResult(standIns.Approvals.GetValueOrDefault(this.GetPrimaryKeyString()));
}
