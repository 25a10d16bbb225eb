using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Storage.Journal;
using Cavra.Actors.Storage.Rows;
using Npgsql;

namespace Cavra.Actors.Storage.Sessions;

/// <summary>Maps <c>execution_events</c> rows to events. One row may contain several events (see <see cref="SharedRow"/>).</summary>
internal static class StoredEvents
{
    internal const string Columns = "event_id, step_number, event_type, payload, actor, worker_id, trace_id, created_at, hash, followers";

    /// <summary>Reads the events in the current row.</summary>
    /// <param name="at">The ordinal at which <see cref="Columns"/> start in the row.</param>
    internal static IEnumerable<StoredEvent> Read(NpgsqlDataReader reader, SessionId session, int at = 0)
    {
        var first = new StoredEvent
        {
            SessionId = session,
            EventId = reader.GetInt64(at),
            StepNumber = reader.IntegerOrNull(at + 1),
            EventType = string.Intern(reader.GetString(at + 2)),
            Payload = reader.GetString(at + 3),
            Actor = reader.GetString(at + 4),
            WorkerId = reader.TextOrNull(at + 5),
            TraceId = reader.TextOrNull(at + 6),
            CreatedAt = new(reader.GetDateTime(at + 7)),
            Hash = ImmutableCollectionsMarshal.AsImmutableArray(reader.GetFieldValue<byte[]>(at + 8)),
        };
        return reader.TextOrNull(at + 9) is { } followers ? SharedRow.Read(first, followers).Prepend(first) : [first];
    }

    /// <summary>Reads all rows and returns the events after <paramref name="after"/>, up to and including <paramref name="upTo"/>.</summary>
    internal static async Task<ImmutableArray<StoredEvent>> ReadAllAsync(
        NpgsqlDataReader reader, SessionId session, long after, long upTo, CancellationToken cancellationToken)
    {
        var events = ImmutableArray.CreateBuilder<StoredEvent>();
        while (await reader.ReadAsync(cancellationToken)) events.AddRange(Read(reader, session).Where(e => e.EventId > after && e.EventId <= upTo));
        return events.DrainToImmutable();
    }
}
