using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Endpoints.Executions.Events;

/// <summary>
/// Tracks a reader's position in a session's events. It reads from the database until it catches up, then from the live feed. Events are
/// returned in order, without gaps or duplicates.
/// </summary>
internal sealed class SessionEventCursor(SessionFeed feed, ISessionReader reader, TimeProvider time, long afterEventId)
{
    private const int MaxPageEvents = 500;

    // Bounds memory use: every reader of a long output holds one page, as both text and bytes, until the page is sent.
    private const int MaxPageBytes = 256 << 10;
    private static readonly TimeSpan EmptyPageRetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>The ID of the last event that the cursor returned.</summary>
    public long Position { get; private set; } = afterEventId;

    /// <summary>
    /// Whether the cursor has ever caught up with the live feed. After that, falling far behind means that the client is slow.
    /// </summary>
    public bool IsLive { get; private set; }

    /// <summary>Returns the next batch of events, waiting until at least one is available.</summary>
    public async ValueTask<IReadOnlyList<SerializedSessionEvent>> ReadNextEventsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var (events, changed) = feed.GetEventsAfter(Position);
            if (events is not null)
            {
                IsLive = true;
                Position = events[^1].Id;
                return events;
            }

            if (changed is not null)
            {
                IsLive = true;
                await changed.WaitAsync(cancellationToken);
                continue;
            }

            var page = await reader.ReadEventsAsync(
                feed.Head.TenantId, feed.Head.SessionId, Position, MaxPageEvents, MaxPageBytes, cancellationToken);
            if (page.Length > 0)
            {
                // The database returns only a contiguous prefix of committed events. Fail rather than send the client a stream with a gap.
                if (page[0].EventId != Position + 1)
                    throw new InvalidOperationException(
                        $"run {feed.Head.SessionId}: expected event {Position + 1} in the database but found event {page[0].EventId}"
                    );
                Position = page[^1].EventId;
                var serialized = new SerializedSessionEvent[page.Length];
                for (var i = 0; i < serialized.Length; i++) serialized[i] = SerializedSessionEvent.FromStoredEvent(page[i], feed.Head);
                return serialized;
            }

            // A database replica may not have the announced events yet, so retry after a short delay.
            await Task.Delay(EmptyPageRetryDelay, time, cancellationToken);
        }
    }
}
