using System.Text.Json.Nodes;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Removes the commands of an ad hoc run from a notification. They are its title and step names, and errors quote them.</summary>
internal static class PrivateRunRedactor
{
    public const string HiddenName = "(shown in Cavra)";

    private static readonly string[] StepLists = ["failed_steps", "rolled_back_steps", "rollback_failed_steps"];

    public static NotificationContent Redact(NotificationContent notice)
    {
        var isScript = notice.GetFieldText("title") == AdHocCommand.PrivateTitle;
        var payload = RemoveCommands(notice, isScript ? AdHocCommand.PrivateTitle : "A private read");
        payload.Remove("grant_problem");
        return notice with { Payload = JsonElement.Parse(payload.ToJsonString()), Details = null };
    }

    public static JsonObject RemoveCommands(NotificationContent notice, string title)
    {
        var payload = JsonObject.Create(notice.Payload)!;
        payload["title"] = title;
        payload.Remove("detail");
        foreach (var step in StepLists.SelectMany(list => payload[list]?.AsArray() ?? [])) step!["name"] = HiddenName;
        return payload;
    }
}
