using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Maps <c>execution_events</c> rows to events. One row may contain several events (see <see cref="PackedEventRowReader"/>).</summary>
internal static class StoredEventRowMapper
{
    internal const string Columns = "event_id, step_number, event_type, payload, actor, worker_id, trace_id, created_at, hash, followers";

    /// <summary>Reads the events in the current row.</summary>
    /// <param name="firstColumn">The ordinal at which <see cref="Columns"/> start in the row.</param>
    internal static IEnumerable<StoredEvent> ReadRowEvents(NpgsqlDataReader reader, SessionId session, int firstColumn = 0)
    {
        var first = new StoredEvent
        {
            SessionId = session,
            EventId = reader.GetInt64(firstColumn),
            StepNumber = reader.GetInt32OrNull(firstColumn + 1),
            EventType = string.Intern(reader.GetString(firstColumn + 2)),
            Payload = reader.GetString(firstColumn + 3),
            Actor = reader.GetString(firstColumn + 4),
            WorkerId = reader.GetStringOrNull(firstColumn + 5),
            TraceId = reader.GetStringOrNull(firstColumn + 6),
            CreatedAt = new(reader.GetDateTime(firstColumn + 7)),
            Hash = ImmutableCollectionsMarshal.AsImmutableArray(reader.GetFieldValue<byte[]>(firstColumn + 8)),
        };
        return reader.GetStringOrNull(firstColumn + 9) is { } followers
            ? PackedEventRowReader.ParseFollowerEvents(first, followers).Prepend(first)
            : [first];
    }

    /// <summary>Reads all rows and returns the events after <paramref name="after"/>, up to and including <paramref name="upTo"/>.</summary>
    internal static async Task<ImmutableArray<StoredEvent>> ReadEventRangeAsync(
        NpgsqlDataReader reader, SessionId session, long after, long upTo, CancellationToken cancellationToken)
    {
        var events = ImmutableArray.CreateBuilder<StoredEvent>();
        while (await reader.ReadAsync(cancellationToken))
            events.AddRange(ReadRowEvents(reader, session).Where(e => e.EventId > after && e.EventId <= upTo));
        return events.DrainToImmutable();
    }
}
