using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cavra.Actors.Journal;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Storage.Journal;

/// <summary>
/// Events of one commit in one row of <c>execution_events</c>: the first in its columns, the others as lines of <c>followers</c> (migration 0139).
/// </summary>
internal static class SharedRow
{
    // Bounds what a reader fetches for the one event that it wants.
    private const int MostEvents = 32;
    private const int MostCharacters = 16 * 1024;
    private const int Fields = 6;
    private const int HashCharacters = 44;

    /// <summary>How many of the events go into the row of the first.</summary>
    internal static int Count(ReadOnlySpan<StoredEvent> events)
    {
        var first = events[0];
        // Output is measured, read and emptied chunk by chunk.
        if (first.EventType == EventTypes.StepOutput) return 1;
        var (count, characters) = (1, first.Payload.Length);
        while (count < Math.Min(events.Length, MostEvents) && Follows(first, events[count])
            && (characters += events[count].Payload.Length) <= MostCharacters)
            count++;
        return count;
    }

    /// <summary>The column's text; null for no event.</summary>
    internal static string? Write(ReadOnlySpan<StoredEvent> followers)
    {
        if (followers.IsEmpty) return null;
        var text = new DefaultInterpolatedStringHandler(0, 0, CultureInfo.InvariantCulture);
        Span<char> hash = stackalloc char[HashCharacters];
        foreach (var follower in followers)
        {
            Convert.TryToBase64Chars(follower.Hash.AsSpan(), hash, out _);
            if (!text.Text.IsEmpty) text.AppendLiteral("\n");
            text.AppendLiteral(follower.EventType);
            text.AppendLiteral("\t");
            if (follower.StepNumber is { } step) text.AppendFormatted(step);
            foreach (var field in (ReadOnlySpan<string>)["\t", follower.Actor, "\t", follower.WorkerId ?? "", "\t"]) text.AppendLiteral(field);
            text.AppendFormatted(hash);
            text.AppendLiteral("\t");
            text.AppendLiteral(follower.Payload);
        }

        return text.ToStringAndClear();
    }

    /// <summary>The events of the column. A line that somebody has damaged becomes an event without a hash, at which the chain breaks.</summary>
    internal static IEnumerable<StoredEvent> Read(StoredEvent first, string followers) => followers.Split('\n').Select((line, at) =>
    {
        var follower = first with { EventId = first.EventId + at + 1 };
        var (hash, step) = (new byte[EventChain.HashBytes], 0);
        return line.Split('\t', Fields) is [var type, var number, var actor, var worker, var base64, var payload]
            && (number.Length == 0 || int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out step))
            && Convert.TryFromBase64String(base64, hash, out _)
            ? follower with
            {
                EventType = string.Intern(type),
                StepNumber = number.Length == 0 ? null : step,
                Actor = actor,
                WorkerId = worker.Length == 0 ? null : worker,
                Hash = ImmutableCollectionsMarshal.AsImmutableArray(hash),
                Payload = payload,
            }
            : follower with { Hash = [] };
    });

    // Statements look for failures and pauses by the columns (RunFailures, EarlierSteps), so each begins a row.
    private static bool Follows(StoredEvent first, StoredEvent next) =>
        next.EventType is not (EventTypes.StepOutput or EventTypes.StepFailed or EventTypes.SessionFailed or EventTypes.SessionPaused)
        && next.CreatedAt == first.CreatedAt && next.TraceId == first.TraceId && next.WorkerId is not ""
        && IsField(next.EventType) && IsField(next.Actor) && IsField(next.WorkerId) && IsField(next.Payload);

    private static bool IsField(ReadOnlySpan<char> text) => !text.ContainsAny('\t', '\n');
}
