using Cavra.Actors.Application.Workers;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Workers;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Holds the channel to the worker, sends frames through it, and tells sessions when the worker is lost or back.</summary>
internal sealed class WorkerConnection(WorkerGrainServices services, LocalWorkerChannelRegistry? localChannels, PolicyDataProvider policy)
{
    /// <summary>Whether the last channel closed while the worker still answered pings, as it does when the worker's process dies.</summary>
    private bool _hasDisconnected;

    public IAgentChannel? Channel { get; set; }

    /// <summary>How often the sessions have been told that the worker is back.</summary>
    public int ReturnCount { get; private set; }

    /// <summary>Records that a new channel was accepted, and closes the one that it replaces.</summary>
    public void RecordOpened(IAgentChannel? replaced)
    {
        _hasDisconnected = false;
        if (replaced is not null) services.ObserveInBackground(replaced.Close(ChannelCloseReasons.Replaced));
    }

    /// <summary>Records a close that a server reported. That server has already closed the connection.</summary>
    public void RecordClosed(TimeSpan sinceLastPong)
    {
        _hasDisconnected = sinceLastPong < services.Timing.PingInterval * 2;
        Channel = null;
    }

    public void CloseInBackground(string reason)
    {
        if (Channel is not { } channel) return;
        Channel = null;
        services.ObserveInBackground(channel.Close(reason));
    }

    /// <summary>Sends a frame. The channel must be open.</summary>
    public Task SendAsync(SessionFrame frame, WorkerStatus status) =>
        (localChannels?.ResolveChannel(Channel!) ?? Channel!).Send(AttachPolicy(frame, status));

    public void NotifyAllSessions(WorkerStatus status, bool lost)
    {
        if (!lost) ReturnCount++;
        // Skip reservations that have not received a frame: their sessions do not know about them yet and would release them. Order by
        // session ID so that replays are deterministic.
        foreach (var reservation in status.Slots.Values.Where(p => p.IsUsed).OrderBy(p => p.Session.Value))
            NotifySession(status, reservation.Session, reservation.Assignment, lost);
    }

    public void NotifySession(WorkerStatus status, SessionId session, AssignmentId assignment, bool lost) =>
        services.ObserveInBackground(lost
            ? services.GetSession(session).OnWorkerLostAsync(services.Id, assignment, isSilent: !_hasDisconnected)
            : services.GetSession(session).OnWorkerReconnectedAsync(services.Id, assignment, status.Registration?.Version));

    /// <summary>Adds the tenant's active policy to an assignment if the worker follows it and it is not the default policy.</summary>
    private SessionFrame AttachPolicy(SessionFrame frame, WorkerStatus status)
    {
        if (frame is not AssignFrame assignment || status.Registration is not { } registration)
            return frame;
        var active = policy.GetForTenant(assignment.TenantId);
        if (active.Revision == PolicyData.Default.Revision)
            return frame;
        var label = registration.Labels.GetValueOrDefault(WorkerPolicyLabel.Name);
        if (WorkerPresetRules.UsesWholePreset(label, active, policy.IsNewInstallation))
            return assignment with { UsesWholePreset = true };
        return label == WorkerPolicyLabel.Accepted || WorkerPresetRules.FollowsPreset(label, registration.Capabilities, active)
            ? assignment with { Policy = active.ExplicitText }
            : frame;
    }
}
