using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>Removes the commands that may write to private files from a notification, and the text that quotes them.</summary>
internal sealed class PrivateEditRedactor(PrivateEditReader edits)
{
    /// <summary>Replaces the title of an undo, which quotes the original command, in the sentence of its request.</summary>
    public static string HideUndoTitle(string sentence, string title) =>
        sentence.Replace(title, "undo a change", StringComparison.OrdinalIgnoreCase);

    public async Task<NotificationContent> RedactAsync(TenantId tenant, NotificationContent notice, CancellationToken cancellationToken)
    {
        // Commands are the titles and step names of these runs.
        var quotesCommands = notice.GetFieldText("runbook_id") is AdHocCommand.RunbookId or PlannedUndo.RunbookId;
        if (!quotesCommands && notice.Details is null) return notice;
        if (!long.TryParse(notice.GetFieldText("session_id"), CultureInfo.InvariantCulture, out var run)) return notice;

        var steps = await edits.ListStepsAsync(tenant, new(run), approval: null, cancellationToken);
        if (steps is { IsEmpty: true }) return notice;
        if (quotesCommands) notice = notice with { Payload = HideQuotes(notice) };
        if (steps is null || notice.Details is not { } details) return notice with { Details = null };
        return notice with { Details = HideSteps(details, steps) };
    }

    private static ApprovalNotificationDetails HideSteps(ApprovalNotificationDetails details, ImmutableHashSet<int> hidden)
    {
        var first = hidden.Min();
        if (details.Steps.All(step => step.Number < first)) return details;
        return details with { Steps = [.. details.Steps.Select(HideStep)], PriorStepOutputs = [] };

        NotificationStep HideStep(NotificationStep step) =>
            hidden.Contains(step.Number) ? step with { Name = PrivateRunRedactor.HiddenName, Command = PrivateDiffFilter.Notice } : step;
    }

    private static JsonElement HideQuotes(NotificationContent notice)
    {
        var payload = PrivateRunRedactor.RemoveCommands(notice, "A change that may be private");
        if (notice.GetFieldText("runbook_id") == PlannedUndo.RunbookId && payload["sentence"] is { } sentence)
            payload["sentence"] = HideUndoTitle($"{sentence}", $"{notice.Payload.GetProperty("title")}");
        return JsonElement.Parse(payload.ToJsonString());
    }
}
