using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Client.Resources;

public sealed partial class ExecutionsItemResource
{
    /// <summary>Returns each of the run's events once and in order, until the run ends. Reconnects if the connection is lost.</summary>
    /// <exception cref="EventStreamException">The stream was rejected, or the server was unreachable for about five minutes.</exception>
    public IAsyncEnumerable<SessionEvent> WatchAsync(SessionWatchOptions? options = null, CancellationToken cancellationToken = default) =>
        new SessionEventStream(Transport, Path[(Path.LastIndexOf('/') + 1)..], options ?? new()).ReadAsync(cancellationToken);
}
