using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Events as they are stored: numbered, and each hashed after the one before.</summary>
internal static class SealedEvents
{
    /// <summary>Seals what a turn led to.</summary>
    /// <param name="hash">Hash of the last stored event; not looked at for a new session.</param>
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
