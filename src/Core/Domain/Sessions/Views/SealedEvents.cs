using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Converts events to stored rows, with sequence numbers and a hash chain.</summary>
internal static class SealedEvents
{
    /// <summary>Numbers, serializes and hashes the events of one turn.</summary>
    /// <param name="hash">The hash of the last stored event. Ignored for a new session.</param>
    public static ImmutableArray<StoredEvent> Of(Session? before, Session after, IReadOnlyList<SessionEvent> events, ImmutableArray<byte> hash)
    {
        var stored = ImmutableArray.CreateBuilder<StoredEvent>(events.Count);
        if (before is null) hash = EventChain.Genesis(after.Tenant, after.Id);
        var seq = before?.LastSeq ?? 0;
        foreach (var happened in events)
        {
            var row = new StoredEvent
            {
                SessionId = after.Id,
                EventId = ++seq,
                EventType = happened.Type,
                StepNumber = happened.Step,
                Payload = SessionEventJson.Encode(happened),
                Actor = happened.By,
                WorkerId = happened.Holder,
                TraceId = after.TraceId,
                CreatedAt = happened.At,
                Hash = [],
            };
            hash = EventChain.Next(hash, row);
            stored.Add(row with { Hash = hash });
        }

        return stored.MoveToImmutable();
    }
}
