using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Converts events to stored rows, with sequence numbers and a hash chain.</summary>
internal static class StoredEventBuilder
{
    /// <summary>Numbers, serializes and hashes the events of one turn.</summary>
    /// <param name="hash">The hash of the last stored event. Ignored for a new session.</param>
    public static ImmutableArray<StoredEvent> BuildStoredEvents(
        Session? before, Session after, IReadOnlyList<SessionEvent> events, ImmutableArray<byte> hash)
    {
        var stored = ImmutableArray.CreateBuilder<StoredEvent>(events.Count);
        if (before is null) hash = EventChain.ComputeGenesisHash(after.Tenant, after.Id);
        var seq = before?.LastSeq ?? 0;
        foreach (var sessionEvent in events)
        {
            var row = new StoredEvent
            {
                SessionId = after.Id,
                EventId = ++seq,
                EventType = sessionEvent.Type,
                StepNumber = sessionEvent.Step,
                Payload = SessionEventSerializer.Serialize(sessionEvent),
                Actor = sessionEvent.CausedBy,
                WorkerId = sessionEvent.AssignedWorker,
                TraceId = after.TraceId,
                CreatedAt = sessionEvent.OccurredAt,
                Hash = [],
            };
            hash = EventChain.ComputeNextHash(hash, row);
            stored.Add(row with { Hash = hash });
        }

        return stored.MoveToImmutable();
    }
}
