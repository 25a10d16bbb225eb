using Cavra.Actors.Notifications.Kinds;

namespace Cavra.Actors.Notifications.Replies;

/// <summary>Formats the updates posted to a run's ticket or incident, and identifies the record to post them to.</summary>
internal static class TicketReplyFormatter
{
    private const int MaxTextLength = 4000;
    private const int MaxIdLength = 64;

    /// <summary>The event types that are posted to tickets: approval requests, pauses and run outcomes.</summary>
    public static readonly string[] Events = ["approval.requested", "session.paused", "session.failed", "session.completed", "session.cancelled"];

    /// <summary>
    /// Returns the reply text, or null if the notification needs no reply. The last line is a unique marker that lets a retry detect that
    /// an earlier attempt already posted the reply.
    /// </summary>
    public static string? FormatReply(NotificationContent notice)
    {
        // Skip escalated approvals, which repeat the original request.
        if (!Events.Contains(notice.EventType) || notice.GetFieldText("escalated_from").Length > 0) return null;
        var text = new StringBuilder(notice.Headline);
        if (notice.UnmentionedTitle is { Length: > 0 } title) text.Append('\n').Append(title);
        foreach (var line in notice.GetOutcomeLines()) text.Append('\n').Append(line);
        if (text.Length > MaxTextLength) text.Length = char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength;
        return text.Append('\n').Append(notice.Link).Append('\n').Append(FormatMarker(notice)).ToString();
    }

    /// <summary>Returns a marker that is unique to this notification across all Cavra instances.</summary>
    public static string FormatMarker(NotificationContent notice) => $"Cavra {notice.Id} {notice.Installation}";

    /// <summary>
    /// Returns the record ID of the alert that started the run, or null if the run was not started by an alert from
    /// <paramref name="system"/>.
    /// </summary>
    public static string? GetAlertRecordId(NotificationContent notice, string system)
    {
        if (!(notice.Withheld ?? notice).Payload.TryGetProperty("alert", out var alert) || alert.ValueKind != JsonValueKind.Object)
            return null;
        return
            alert.TryGetProperty("system", out var alertSystem) && alertSystem.ValueEquals(system) && alert.TryGetProperty("id", out var id)
                && IsUrlSafeId(id.GetString())
            ? id.GetString()
            : null;
    }

    /// <summary>Returns whether the text is safe to embed in a URL: it contains no character that could change the URL's target.</summary>
    public static bool IsUrlSafeId(string? text) =>
        text is { Length: > 0 and <= MaxIdLength } && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
