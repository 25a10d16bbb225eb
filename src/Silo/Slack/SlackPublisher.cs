using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Approvals;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Notifications.Slack;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Slack;

/// <summary>Posts one message for each request, and updates it when the request or its run changes.</summary>
internal sealed partial class SlackPublisher(
    ISlackStore store, SlackRequestReader requests, SlackMessageBuilder builder, SlackApiClient client, SlackButtonChecker buttons, TimeProvider time,
    ILogger<SlackPublisher> log)
{
    private static readonly TimeSpan DefaultRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(10);

    /// <summary>Delivers a notification about a run. Later ones join the thread of its request, because an update alerts no one.</summary>
    public async Task<DeliveryOutcome> PostAsync(
        TenantId tenant, NotificationProviderSettings app, NotificationContent notice, CancellationToken cancellationToken)
    {
        var run = new SessionId(notice.Payload.GetProperty("session_id").GetInt64());
        var posted = (await store.ListMessagesAsync(tenant, run)).Where(message => message.Channel == app.Name).ToList();
        if (notice.EventType == NotificationEventTypes.ApprovalRequested)
        {
            var id = new ApprovalId(notice.GetFieldText("approval_id"));
            var isRenewal = notice.GetFieldText("escalated_from").Length > 0;
            if (posted.Exists(message => isRenewal || message.Approval == id)) return new(true, null, null, MayRetry: false);
            if (await requests.ReadAsync(tenant, app, id, cancellationToken) is { } request)
                return await PostRequestAsync(app, request, cancellationToken);
        }

        var content = JsonNode.Parse(app.Provider.BuildRequest(app, notice with { Details = null })!.Body)!.AsObject();
        if (posted is [var latest, ..])
        {
            content["channel"] = latest.Conversation;
            content["thread_ts"] = latest.Timestamp;
            content["reply_broadcast"] = notice.Severity == "critical" || notice.EventType == NotificationEventTypes.QuestionAsked;
        }

        return (await client.PostMessageAsync(app, content, cancellationToken)).Outcome;
    }

    /// <summary>Returns the failure of a channel's test if its buttons are dead, or null.</summary>
    public async Task<DeliveryOutcome?> TestButtonsAsync(NotificationProviderSettings app, CancellationToken cancellationToken) =>
        await buttons.FindProblemAsync(app, cancellationToken) is { } problem ? new(false, null, problem, MayRetry: false) : null;

    public async Task UpdateAsync(TenantId tenant, NotificationProviderSettings app, CancellationToken cancellationToken)
    {
        foreach (var message in await store.ListOutdatedMessagesAsync(tenant, app.Name))
        {
            if (await requests.ReadAsync(tenant, app, message.Approval, cancellationToken) is not { } request)
            {
                await store.SaveMessageAsync(tenant, message);
                continue;
            }

            var content = await builder.BuildAsync(app, request, cancellationToken);
            var updated = message with { Approval = request.Item.ApprovalId, ContentHash = ComputeHash(content) };
            if (updated.ContentHash != message.ContentHash && !await TryUpdateAsync(app, message, content, cancellationToken)) return;
            if (request.Run is { RunbookId: PlannedUndo.RunbookId, CompletedAt: not null })
                await store.MarkOutdatedAsync(tenant, request.Run.Steps.SelectMany(step => step.Undo?.ListRuns() ?? [], (_, undone) => undone.Run));
            await store.SaveMessageAsync(tenant, IsSettled(request) ? updated : updated with { Stamp = "" });
        }
    }

    /// <summary>An approval's row is written after the events of its run, so it can lag behind the stamp.</summary>
    private static bool IsSettled(SlackRequest request)
    {
        var open = request.Run.Approvals.FirstOrDefault(approval => approval.State.IsOpen());
        return request.Item.State.IsOpen() ? open?.ApprovalId == request.Item.ApprovalId : open?.EscalatedFrom != request.Item.ApprovalId;
    }

    private static string ComputeHash(JsonObject content) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content.ToJsonString())));

    private async Task<DeliveryOutcome> PostRequestAsync(NotificationProviderSettings app, SlackRequest request, CancellationToken cancellationToken)
    {
        var content = await builder.BuildAsync(app, request, cancellationToken);
        var hash = ComputeHash(content);
        var (outcome, reply) = await client.PostMessageAsync(app, content, cancellationToken);
        if (!outcome.Success) return outcome;
        var message = new SlackMessage(app.Name, reply.ReadText("channel"), reply.ReadText("ts"), request.Run.SessionId, request.Item.ApprovalId, hash);
        await store.AddMessageAsync(request.Run.TenantId, message);
        return outcome;
    }

    /// <summary>Returns false, after the delay that Slack asks for, if a retry can succeed. A deleted message is not retried.</summary>
    private async Task<bool> TryUpdateAsync(
        NotificationProviderSettings app, SlackMessage message, JsonObject content, CancellationToken cancellationToken)
    {
        content["channel"] = message.Conversation;
        content["ts"] = message.Timestamp;
        var outcome = (await client.CallAsync(app, "chat.update", content, cancellationToken)).Outcome;
        if (outcome is { Success: false, MayRetry: false }) LogUpdateRefused(app.Name, message.Timestamp, outcome.Error);
        if (!outcome.MayRetry) return true;
        await Task.Delay(outcome.RetryAfter > MaxRetryDelay ? MaxRetryDelay : outcome.RetryAfter ?? DefaultRetryDelay, time, cancellationToken);
        return false;
    }

    [LoggerMessage(5762, LogLevel.Warning, "Slack refused to update message {Timestamp} of channel {Channel}, so it stays outdated: {Error}")]
    private partial void LogUpdateRefused(string channel, string timestamp, string? error);
}
