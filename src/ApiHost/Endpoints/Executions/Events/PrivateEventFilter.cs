using Cavra.Actors.Application.Teams;
using Cavra.Actors.Identity;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>Withholds the private output in one run's events from a caller who may not read it.</summary>
internal sealed class PrivateEventFilter(RunPrivacy privacy, Actor actor, SessionId run, TimeProvider time)
{
    // A stream can outlast the caller's break-glass access or team membership.
    private static readonly TimeSpan DecisionLifetime = TimeSpan.FromSeconds(15);

    private long? _decidedAt;
    private bool _canRead;

    public async ValueTask<IReadOnlyList<SerializedSessionEvent>> ApplyAsync(
        IReadOnlyList<SerializedSessionEvent> events, CancellationToken cancellationToken)
    {
        if (!events.Any(item => item.IsPrivate)) return events;
        if (_decidedAt is not { } decidedAt || time.GetElapsedTime(decidedAt) > DecisionLifetime)
        {
            _canRead = await privacy.CanReadOutputAsync(actor, run, cancellationToken);
            _decidedAt = time.GetTimestamp();
        }

        return _canRead ? events : [.. events.Select(item => item.Withhold())];
    }
}
