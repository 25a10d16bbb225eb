using Cavra.Actors.Identity;
using Cavra.Actors.OnCall;

namespace Cavra.Actors.Approvals;

/// <summary>
/// Describes the special authority used for an approval, such as break-glass or on-call duty. Show this text wherever the approver is
/// shown.
/// </summary>
public static class VoteRight
{
    // Distinguishes the ID of an on-call engineer's emergency change from a break-glass ID.
    private const string Alone = "em-";

    /// <summary>Returns the text to append to a voter's name, including a leading space. Returns an empty string for a regular vote.</summary>
    /// <param name="quorum">The required approvers.</param>
    /// <param name="breakGlass">The ID of the break-glass under which the vote was cast; null or empty if there was none.</param>
    /// <param name="held">The voter's roles and groups at the time of the vote.</param>
    public static string Of(string quorum, string? breakGlass, IEnumerable<string> held)
    {
        if (breakGlass is { Length: > 0 }) return $" under break-glass {breakGlass}, in place of {quorum}";
        var duty = held.FirstOrDefault(r => OnCallRole.Is(r) && quorum.Contains(r, StringComparison.Ordinal));
        return duty is null ? "" : $" on call for {OnCallRole.ScheduleOf(duty)}";
    }

    /// <summary>
    /// Returns the ID that a session records as its break-glass when the requester makes an emergency change without approval.
    /// </summary>
    public static string AloneIn(SessionId session) => $"{Alone}{session}";

    /// <summary>Returns the "approval bypassed" notice for an emergency change, or null for any other session.</summary>
    /// <param name="breakGlass">The break-glass ID recorded on the session.</param>
    public static string? NobodyAsked(string? breakGlass) =>
        breakGlass?.StartsWith(Alone, StringComparison.Ordinal) == true ? $"approval bypassed: emergency change {breakGlass}" : null;
}
