using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Application.Teams;
using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Domain.Notifications;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
using Cavra.Actors.Silo.Slack;
using Cavra.Actors.Subjects;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Delivers notifications from the outbox, with one loop per provider so that an unavailable endpoint does not delay the others. Delivery
/// is at least once: a row is marked delivered only after the endpoint accepts it. If the server dies in between, the notification is sent
/// again with the same ID.
/// </summary>
internal sealed partial class NotificationSender(
    NotificationSettings settings,
    Func<INotificationStore> getStore,
    NotificationChannelDirectory channels,
    ChannelSettingsLoader channelSettings,
    IGrainFactory grains,
    Func<IApprovalStore> getApprovals,
    Func<IApprovalReader> getApprovalReader,
    RunWaitChecker waits,
    PublicUrlProvider address,
    NoticeRedactor redactor,
    IPersonNames names,
    Func<RunAudience> getAudience,
    Func<SlackPublisher> getSlack,
    Func<PrivateEditRedactor> getPrivateEdits,
    TimeProvider time,
    NotificationClient client,
    ILogger<NotificationSender> log
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StoreRetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(10);

    // Rate-limited and deferred notifications are retried regardless of the attempt limit, but only until they are this old.
    private static readonly TimeSpan MaxNotificationAge = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns the delay after a failed attempt: exponential backoff with jitter (50% to 100%), but at least the delay that the endpoint
    /// requested. The result never exceeds <see cref="MaxRetryDelay"/>.
    /// </summary>
    /// <param name="attempt">The number of the failed attempt, starting at 1.</param>
    /// <param name="jitterSample">A random number from 0 to 1.</param>
    internal static TimeSpan CalculateRetryDelay(int attempt, TimeSpan initialDelay, TimeSpan? retryAfter, double jitterSample)
    {
        var backoff = RetryDelay.ApplyJitter(RetryDelay.CalculateBackoff(attempt, initialDelay, MaxRetryDelay), jitterSample);
        return retryAfter is { } requested && requested > backoff ? (requested < MaxRetryDelay ? requested : MaxRetryDelay) : backoff;
    }

    /// <summary>
    /// Returns the delay before retrying an email that the mail server deferred. Greylisting accepts a retry after a few minutes, and an
    /// alert is useless after hours.
    /// </summary>
    internal static TimeSpan GetDeferralDelay(int attempt) => TimeSpan.FromMinutes(attempt switch
    {
        1 => 1,
        2 => 5,
        _ => 15,
    });

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await Task.WhenAny(address.UrlTask, Task.Delay(TimeSpan.FromMinutes(1), time, stoppingToken)).Unwrap();
            if (!address.UrlTask.IsCompleted) LogPublicUrlMissing();
            var baseUrl = await address.UrlTask.WaitAsync(stoppingToken);
            var installation = await WaitForInstallationIdAsync(stoppingToken);
            await DeadLetterOrphansAsync();
            // If a provider kind is rate-limited, providers with the same URL post to the same channel and share one limit.
            var destinations = settings.SubscribedProviders.ToLookup(
                c => GetMinSendInterval(c) > TimeSpan.Zero ? c.Url.AbsoluteUri : c.Name, StringComparer.Ordinal);
            var sender = new SenderIdentity(baseUrl, installation);
            await Task.WhenAll(destinations.SelectMany(providers =>
            {
                var pace = new DeliveryRateLimiter(GetMinSendInterval(providers.First()), time);
                return providers.Select(provider => RunDeliveryLoopAsync(CreateTarget(provider), pace, sender, stoppingToken));
            }).Append(RunChannelLoopsAsync(sender, stoppingToken)));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // Notifications that were in flight become due again at the next start.
        }
    }

    private static TimeSpan GetMinSendInterval(NotificationProviderSettings provider) => provider.Provider.MinSendInterval;

    private DeliveryTarget CreateTarget(NotificationProviderSettings provider) => new(
        provider.Name, null, () => provider.Filter, provider.Provider.TracksIncidents,
        NotificationClient.GetAttemptTimeout(isEmail: provider.Mail is not null, settings.Timeout),
        _ => Task.FromResult<(NotificationProviderSettings?, DeliveryOutcome?)>((provider, null)));

    private async Task<string> WaitForInstallationIdAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await settings.GetInstallationIdAsync(getStore());
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(StoreRetryDelay, time, cancellationToken);
            }
        }
    }

    private async Task DeadLetterOrphansAsync()
    {
        try
        {
            var orphanCount = await getStore().DeadLetterOrphansAsync([.. settings.SubscribedProviders.Select(c => c.Name)], time.GetUtcNow());
            if (orphanCount > 0) LogOrphansDeadLettered(orphanCount);
        }
        catch (StoreUnavailableException)
        {
            // The next start will try again.
        }
    }

    /// <summary>Delivers a target's notifications. The loop of a tenant's channel ends when it has nothing to do, and the others never end.</summary>
    private async Task RunDeliveryLoopAsync(
        DeliveryTarget target, DeliveryRateLimiter pace, SenderIdentity sender, CancellationToken cancellationToken)
    {
        // The claim must outlast the attempt and the recording of its result. If this server dies, its notifications become due again when
        // the claim expires.
        var claimDuration = target.AttemptTimeout + TimeSpan.FromSeconds(5);
        var inFlight = new HashSet<Task>();
        while (true)
        {
            try
            {
                var freeSlots = pace.AcquirePermits(settings.MaxConcurrency - inFlight.Count);
                var now = time.GetUtcNow();
                var due = freeSlots > 0
                    ? await getStore().ClaimDueNotificationsAsync(target.Queue, target.Tenant, freeSlots, now, now + claimDuration)
                    : [];
                if (freeSlots > 0) pace.RecordSent(due.Count);
                foreach (var notification in due)
                    inFlight.Add(DeliverNotificationAsync(target, pace, sender, notification, cancellationToken));
                if (inFlight.Count == 0 && target.Tenant is not null) return;
                if (inFlight.Count == 0) await Task.Delay(PollInterval, time, cancellationToken);
                else if (inFlight.Count >= settings.MaxConcurrency) await Task.WhenAny(inFlight);
                else await Task.WhenAny([.. inFlight, Task.Delay(PollInterval, time, cancellationToken)]);
                inFlight.RemoveWhere(t => t.IsCompleted);
                cancellationToken.ThrowIfCancellationRequested();
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(StoreRetryDelay, time, cancellationToken);
            }
        }
    }

    private async Task DeliverNotificationAsync(
        DeliveryTarget target, DeliveryRateLimiter pace, SenderIdentity sender, DueNotification notification, CancellationToken cancellationToken)
    {
        try
        {
            if (await PrepareNotificationAsync(target, notification, cancellationToken) is not { } prepared)
            {
                // Nothing was sent, so the next notification need not wait for the rate limit.
                pace.RecordSent(0);
                return;
            }

            var (provider, failure) = await target.LoadSettingsAsync(cancellationToken);
            if (provider is { OnlyTeams: true } && await IsForOtherTeamsAsync(provider, prepared, cancellationToken))
            {
                await getStore().DiscardAsync(notification);
                pace.RecordSent(0);
                return;
            }

            await RecordOutcomeAsync(pace, notification, failure ?? await AttemptDeliveryAsync(provider!, sender, prepared, cancellationToken));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The notification becomes due again when its claim expires.
        }
        catch (Exception e)
        {
            // The result was not recorded, so the notification becomes due again when its claim expires.
            LogResultNotRecorded(e, notification.Id, target.Queue);
        }
    }

    /// <summary>Applies the parts of a filter that depend on the runbook, which were not known when the notification was queued.</summary>
    private async Task<bool> MatchesCatalogAsync(NotificationFilter filter, DueNotification notification)
    {
        var subject = NotificationSubject.FromPayload(notification.PayloadJson);
        if (!NotificationSubscription.NeedsCatalog(filter, subject)) return true;
        foreach (var part in subject.SplitByRunbook().Where(part => filter.MatchesRunbook(part.RunbookId)))
        {
            var runbook = await grains.FindRunbookSummaryAsync(notification.Tenant, part.RunbookId!);
            if (NotificationSubscription.MatchesCatalog(filter, part, runbook)) return true;
        }

        return false;
    }

    /// <summary>Returns the notification to send, or null if the filter excludes it or the run does not need a person now.</summary>
    private async Task<DueNotification?> PrepareNotificationAsync(
        DeliveryTarget target, DueNotification notification, CancellationToken cancellationToken)
    {
        if (!await MatchesCatalogAsync(target.GetFilter(), notification))
        {
            await getStore().DiscardAsync(notification);
            return null;
        }

        var isQueuedRun = notification.EventType == NotificationEventTypes.SessionQueued;
        if (await waits.IsOutdatedAsync(notification, target.TracksIncidents, cancellationToken))
        {
            await (isQueuedRun ? getStore().DiscardAsync(notification) : getStore().MarkDeliveredAsync(notification, null, time.GetUtcNow()));
            return null;
        }

        if (!isQueuedRun) return notification;
        if (await waits.AddQueueObstacleAsync(notification) is { } payload) return notification with { PayloadJson = payload };
        await getStore().PostponeAsync(notification, time.GetUtcNow() + QueuedRunExplainer.NotificationDelay);
        return null;
    }

    private async Task<DeliveryOutcome> AttemptDeliveryAsync(
        NotificationProviderSettings provider, SenderIdentity sender, DueNotification notification, CancellationToken cancellationToken)
    {
        using var payload = JsonDocument.Parse(notification.PayloadJson);
        var path = payload.RootElement.TryGetProperty("link", out var linkElement) ? linkElement.GetString() : "/";
        var notice = new NotificationContent(
            string.Create(CultureInfo.InvariantCulture, $"ntf-{notification.Id}"), notification.EventType, payload.RootElement, sender.BaseUrl + path)
        {
            Installation = sender.InstallationId,
            Details = provider.IncludesDetails
                ? await ApprovalDetailsLoader.LoadDetailsAsync(getApprovals(), getApprovalReader(), payload.RootElement, time.GetUtcNow())
                : null,
        };
        if (await getAudience().IsPrivateAsync(notification.Tenant, notice.Payload, cancellationToken))
            notice = PrivateRunRedactor.Redact(notice);
        else
            notice = await getPrivateEdits().RedactAsync(notification.Tenant, notice, cancellationToken);
        var people = names.GetNames(notification.Tenant);
        notice = await ApprovalDetailsLoader.AddObjectionsAsync(getApprovalReader(), notification.Tenant, notice, people);
        notice = NoticeNamer.AddNames(notice, people);
        // Asked for each attempt, so that a retry or resend follows the current access rules.
        if (!await getAudience().CanViewAsync(notification.Tenant, notice.Payload, provider.Teams, cancellationToken))
            notice = RestrictedNoticeBuilder.Build(notice);
        else if (provider.SlackChannel is not null && notice.Payload.TryGetProperty("session_id", out _))
            return await getSlack().PostAsync(notification.Tenant, provider, redactor.RedactNotice(notice), cancellationToken);
        var isAppTest = notification.EventType == NotificationEventTypes.Test && provider.SlackAppToken is not null;
        if (isAppTest && await getSlack().TestButtonsAsync(provider, cancellationToken) is { } failure)
            return failure;
        return provider.Provider.BuildRequest(provider, redactor.RedactNotice(notice)) is { } request
            ? await client.DeliverAsync(provider, request, cancellationToken, isRetry: notification.Attempt > 1, progress: notification.Progress)
            : new DeliveryOutcome(true, null, null, MayRetry: false);
    }

    /// <summary>A resolution is always sent, because the team may have seen its subject when the incident opened.</summary>
    private async Task<bool> IsForOtherTeamsAsync(NotificationProviderSettings provider, DueNotification notification, CancellationToken token) =>
        notification.EventType != NotificationEventTypes.IncidentResolved
        && !await getAudience().CanViewAsync(notification.Tenant, JsonElement.Parse(notification.PayloadJson), provider.Teams, token);

    private async Task RecordOutcomeAsync(DeliveryRateLimiter pace, DueNotification notification, DeliveryOutcome outcome)
    {
        var now = time.GetUtcNow();
        if (outcome.Success)
        {
            if (outcome.Error is { } remark) LogPartiallyDelivered(notification.Id, notification.Connector, remark);
            pace.CountUnthrottledAttempts(notification.Id, notification.Attempt, isFinished: true);
            await getStore().MarkDeliveredAsync(notification, outcome.Status, now, outcome.Error);
            return;
        }

        if (outcome.Status == 429 && now - notification.CreatedAt < MaxNotificationAge)
        {
            await getStore().MarkFailedAsync(
                notification, outcome.Status, outcome.Error ?? "failed", pace.RecordThrottled(notification.Id, outcome.RetryAfter), now);
            return;
        }

        if (outcome.IsDeferred && now - notification.CreatedAt < MaxNotificationAge)
        {
            LogAttemptFailed(notification.Id, notification.Connector, notification.Attempt, outcome.Error);
            await getStore().MarkFailedAsync(
                notification, outcome.Status, outcome.Error ?? "failed", now + GetDeferralDelay(notification.Attempt), now, outcome.Progress);
            return;
        }

        var attempts = pace.CountUnthrottledAttempts(notification.Id, notification.Attempt, isFinished: false);
        var isLastAttempt = !outcome.MayRetry || attempts >= settings.MaxAttempts;
        var nextAttemptAt = isLastAttempt
            ? (DateTimeOffset?)null
            : now + CalculateRetryDelay(attempts, settings.InitialRetryDelay, outcome.RetryAfter, Random.Shared.NextDouble());
        await getStore().MarkFailedAsync(notification, outcome.Status, outcome.Error ?? "failed", nextAttemptAt, now, outcome.Progress);
        if (isLastAttempt) pace.CountUnthrottledAttempts(notification.Id, notification.Attempt, isFinished: true);
        if (isLastAttempt) LogDeadLettered(notification.Id, notification.EventType, notification.Connector, attempts, outcome.Error);
        else LogAttemptFailed(notification.Id, notification.Connector, attempts, outcome.Error);
    }

    /// <summary>A provider from the configuration file, or a tenant's channel.</summary>
    /// <param name="Queue">The name in the outbox.</param>
    /// <param name="Tenant">The tenant that added the channel, or null for a configured provider.</param>
    /// <param name="LoadSettingsAsync">Returns the settings for an attempt, or else the outcome to record.</param>
    private sealed record DeliveryTarget(
        string Queue, TenantId? Tenant, Func<NotificationFilter> GetFilter, bool TracksIncidents, TimeSpan AttemptTimeout,
        Func<CancellationToken, Task<(NotificationProviderSettings? Settings, DeliveryOutcome? Failure)>> LoadSettingsAsync);

    /// <summary>Identifies the sending installation in a notification: the console's base URL and the installation ID.</summary>
    private sealed record SenderIdentity(string BaseUrl, string InstallationId);

    [LoggerMessage(
        2301,
        LogLevel.Warning,
        "Notification {Id} ({EventType}) to {Connector} failed permanently after {Attempts} attempt(s): {Error}. To "
            + "retry, run: cavra notification resend {Id}"
    )]
    private partial void LogDeadLettered(long id, string eventType, string connector, int attempts, string? error);

    [LoggerMessage(2302, LogLevel.Warning, "Notification {Id} to {Connector}: attempt {Attempt} failed: {Error}")]
    private partial void LogAttemptFailed(long id, string connector, int attempt, string? error);

    [LoggerMessage(2303, LogLevel.Warning, "Notification {Id} to {Connector}: could not record the result, so it will be sent again")]
    private partial void LogResultNotRecorded(Exception error, long id, string connector);

    [LoggerMessage(
        2304,
        LogLevel.Warning,
        "Marked {Count} notification(s) as dead letters because their connectors are no longer configured"
    )]
    private partial void LogOrphansDeadLettered(int count);

    [LoggerMessage(2305, LogLevel.Warning, "Notification {Id} to {Connector} was delivered, but {Remark}")]
    private partial void LogPartiallyDelivered(long id, string connector, string remark);

    [LoggerMessage(2307, LogLevel.Warning, "This server sends no notifications, because their links need CAVRA_PUBLIC_URL")]
    private partial void LogPublicUrlMissing();

    [LoggerMessage(2306, LogLevel.Warning, "Delivery to the channel {Channel} stopped unexpectedly, and will start again")]
    private partial void LogChannelLoopFailed(Exception error, string channel);
}
