using Cavra.Actors.Notifications.Kinds;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>What is written under the ticket or incident that a run is for, and which record that is.</summary>
internal static class ReplyText
{
    private const int MaxText = 4000;
    private const int MaxId = 64;

    /// <summary>Events that are written there: that people are asked, and how the run ended.</summary>
    public static readonly string[] Events = ["approval.requested", "session.failed", "session.completed", "session.cancelled"];

    /// <summary>
    /// The text; null when there is nothing to say. Its last line is the notice's mark, by which an attempt finds what the one before it wrote.
    /// </summary>
    public static string? Of(Notice notice)
    {
        // A successor asks the same again.
        if (!Events.Contains(notice.EventType) || notice.Text("escalated_from").Length > 0) return null;
        var text = new StringBuilder(notice.Headline);
        if (notice.Text("title") is { Length: > 0 } title) text.Append('\n').Append(title);
        foreach (var line in notice.Outcome()) text.Append('\n').Append(line);
        if (text.Length > MaxText) text.Length = char.IsHighSurrogate(text[MaxText - 1]) ? MaxText - 1 : MaxText;
        return text.Append('\n').Append(notice.Link).Append('\n').Append(Mark(notice)).ToString();
    }

    /// <summary>The notice's mark: no other notice of any installation has it.</summary>
    public static string Mark(Notice notice) => $"Cavra {notice.Id} {notice.Installation}";

    /// <summary>The record of the alert that started the run, when the connector's system sent it; null for all other runs.</summary>
    public static string? RecordOf(Notice notice, string system)
    {
        if (!notice.Payload.TryGetProperty("alert", out var alert) || alert.ValueKind != JsonValueKind.Object)
            return null;
        return
            alert.TryGetProperty("system", out var from) && from.ValueEquals(system) && alert.TryGetProperty("id", out var id) && IsId(id.GetString())
            ? id.GetString()
            : null;
    }

    /// <summary>Whether a text may stand in an address: none of these leads elsewhere.</summary>
    public static bool IsId(string? text) => text is { Length: > 0 and <= MaxId } && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
