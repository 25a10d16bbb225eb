using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Adds people's names to a notification. Fields keep their subjects, which receivers may depend on.</summary>
internal static class NoticeNamer
{
    private static readonly string[] PersonFields = ["requested_by", "confirmed_by", "paused_by", "rejected_by", "proposed_by", "owner"];

    public static NotificationContent AddNames(NotificationContent notice, IReadOnlyDictionary<string, string> names)
    {
        if (names.Count == 0) return notice;
        var payload = JsonObject.Create(notice.Payload)!;
        foreach (var field in PersonFields)
        {
            if (names.TryGetValue(notice.GetFieldText(field), out var name)) payload[field + "_name"] = name;
        }

        var requester = notice.GetFieldText("requested_by");
        if (names.TryGetValue(requester, out var requesterName))
        {
            if (payload["sentence"] is { } sentence) payload["sentence"] = NameFirstMention(sentence.ToString(), requester, requesterName);
            if (notice.Details is { } details)
                notice = notice with { Details = details with { RequestedBy = NameFirstMention(details.RequestedBy, requester, requesterName) } };
        }

        return notice with { Payload = JsonElement.Parse(payload.ToJsonString()) };
    }

    private static string NameFirstMention(string text, string subject, string name)
    {
        var mention = new BoundedRegex($"(?<![^ ]){Regex.Escape(subject)}(?![^ ,])", limitMs: 5000);
        return mention.Replace(text, _ => PersonNameFormatter.Format(subject, name), count: 1);
    }
}
