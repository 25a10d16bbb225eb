using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;

namespace Cavra.Actors.Approvals;

/// <summary>By which right a person decided, where that was not the usual one. Whoever reads who approved must read this too.</summary>
public static class VoteRight
{
    // In the id of what one person on call did alone; a break-glass has another.
    private const string Alone = "em-";

    /// <summary>Words behind the voter's name, a blank before them; empty for a usual vote.</summary>
    /// <param name="quorum">Who had to agree.</param>
    /// <param name="breakGlass">The break-glass under which the vote was cast; null or empty without one.</param>
    /// <param name="held">The voter's roles and groups at that moment.</param>
    public static string Of(string quorum, string? breakGlass, IEnumerable<string> held)
    {
        if (breakGlass is { Length: > 0 }) return $" under break-glass {breakGlass}, in place of {quorum}";
        var duty = held.FirstOrDefault(r => OnCallRole.Is(r) && quorum.Contains(r, StringComparison.Ordinal));
        return duty is null ? "" : $" on call for {OnCallRole.ScheduleOf(duty)}";
    }

    /// <summary>What a run names as its break-glass when its requester changed something alone.</summary>
    public static string AloneIn(SessionId session) => $"{Alone}{session}";

    /// <summary>What is said where nobody was asked, because the requester changed something alone; null for any other run.</summary>
    /// <param name="breakGlass">What the run names as its break-glass.</param>
    public static string? NobodyAsked(string? breakGlass) =>
        breakGlass?.StartsWith(Alone, StringComparison.Ordinal) == true ? $"approval bypassed: emergency change {breakGlass}" : null;
}
