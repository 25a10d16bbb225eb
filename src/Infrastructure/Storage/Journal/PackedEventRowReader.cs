using System.Runtime.InteropServices;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Reads an <c>execution_events</c> row in which format 6 packed several events: the first in the regular columns, and the rest as lines of
/// <c>followers</c>. Such rows exist until <see cref="Schema.PackedEventRowSplitter"/> splits them.
/// </summary>
internal static class PackedEventRowReader
{
    private const int FieldCount = 6;

    /// <summary>
    /// Parses the events in the <c>followers</c> column. A corrupt line becomes an event without a hash, so chain verification fails at
    /// that event.
    /// </summary>
    internal static IEnumerable<StoredEvent> ParseFollowerEvents(StoredEvent first, string followers) => followers.Split('\n').Select((line, index) =>
    {
        var follower = first with { EventId = first.EventId + index + 1 };
        var (hash, step) = (new byte[EventChain.HashBytes], 0);
        return line.Split('\t', FieldCount) is [var type, var stepText, var actor, var worker, var base64, var payload]
            && (stepText.Length == 0 || int.TryParse(stepText, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out step))
            && Convert.TryFromBase64String(base64, hash, out _)
            ? follower with
            {
                EventType = string.Intern(type),
                StepNumber = stepText.Length == 0 ? null : step,
                Actor = actor,
                WorkerId = worker.Length == 0 ? null : worker,
                Hash = ImmutableCollectionsMarshal.AsImmutableArray(hash),
                Payload = payload,
            }
            : follower with { Hash = [] };
    });
}
