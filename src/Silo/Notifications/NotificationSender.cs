using Cavra.Actors.Domain.Journal;
using Cavra.Actors.Notifications.Kinds;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Operations;
using Cavra.Actors.Queries;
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
    Func<INotificationStore> store,
    Func<IApprovalStore> approvals,
    Func<IApprovalReader> inbox,
    Func<ISessionReader> sessions,
    PublicAddress address,
    NoticeRedaction redaction,
    TimeProvider time,
    ConnectorClient client,
    ILogger<NotificationSender> log
) : BackgroundService
{
    private static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(10);

    // Rate-limited and deferred notifications are retried regardless of the attempt limit, but only until they are this old.
    private static readonly TimeSpan Stale = TimeSpan.FromDays(1);

    /// <summary>
    /// Returns the delay after a failed attempt: exponential backoff with jitter (50% to 100%), but at least the delay that the endpoint
    /// requested. The result never exceeds <see cref="LongestWait"/>.
    /// </summary>
    /// <param name="attempt">The number of the failed attempt, starting at 1.</param>
    /// <param name="chance">A random number from 0 to 1.</param>
    internal static TimeSpan WaitAfter(int attempt, TimeSpan first, TimeSpan? asked, double chance)
    {
        var wait = RetryDelay.ApplyJitter(RetryDelay.Calculate(attempt, first, LongestWait), chance);
        return asked is { } least && least > wait ? (least < LongestWait ? least : LongestWait) : wait;
    }

    /// <summary>
    /// Returns the delay before retrying an email that the mail server deferred. Greylisting accepts a retry after a few minutes, and an
    /// alert is useless after hours.
    /// </summary>
    internal static TimeSpan Deferral(int attempt) => TimeSpan.FromMinutes(attempt switch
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
            var link = await address.Known.WaitAsync(stoppingToken);
            var installation = await Installation(stoppingToken);
            await DeadLetterOrphans();
            // If a provider kind is rate-limited, providers with the same URL post to the same channel and share one limit.
            var paces = settings.Told.ToLookup(c => Interval(c) > TimeSpan.Zero ? c.Url.AbsoluteUri : c.Name, StringComparer.Ordinal);
            await Task.WhenAll(paces.SelectMany(channel =>
            {
                var pace = new DeliveryPace(Interval(channel.First()), time);
                return channel.Select(c => Loop(c, pace, new(link, installation), stoppingToken));
            }));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // Notifications that were in flight become due again at the next start.
        }
    }

    private static TimeSpan Interval(ConnectorSettings connector) => connector.Kind.Interval;

    private async Task<string> Installation(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await settings.Installation(store());
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(Outage, time, cancellationToken);
            }
        }
    }

    private async Task DeadLetterOrphans()
    {
        try
        {
            var buried = await store().DeadLetterOrphans([.. settings.Told.Select(c => c.Name)], time.GetUtcNow());
            if (buried > 0) LogBuried(buried);
        }
        catch (StoreUnavailableException)
        {
            // The next start will try again.
        }
    }

    private async Task Loop(
        ConnectorSettings connector,
        DeliveryPace pace,
        Teller teller,
        CancellationToken cancellationToken
    )
    {
        var kind = connector.Kind;
        // The claim must outlast the attempt and the recording of its result. If this server dies, its notifications become due again when
        // the claim expires.
        var claimFor = ConnectorClient.BoundOf(connector, settings.Timeout) + TimeSpan.FromSeconds(5);
        var under = new HashSet<Task>();
        while (true)
        {
            try
            {
                var free = pace.Allowed(settings.Concurrency - under.Count);
                var now = time.GetUtcNow();
                var due = free > 0 ? await store().Claim(connector.Name, free, now, now + claimFor) : [];
                if (free > 0) pace.Sent(due.Count);
                foreach (var notification in due) under.Add(Deliver(connector, kind, pace, teller, notification, cancellationToken));
                if (due.Count == 0 && under.Count == 0) await Task.Delay(Idle, time, cancellationToken);
                else if (under.Count >= settings.Concurrency) await Task.WhenAny(under);
                else await Task.WhenAny([.. under, Task.Delay(Idle, time, cancellationToken)]);
                under.RemoveWhere(t => t.IsCompleted);
                cancellationToken.ThrowIfCancellationRequested();
            }
            catch (StoreUnavailableException)
            {
                await Task.Delay(Outage, time, cancellationToken);
            }
        }
    }

    private async Task Deliver(
        ConnectorSettings connector, IConnectorKind kind, DeliveryPace pace, Teller teller, DueNotification due,
            CancellationToken cancellationToken)
    {
        try
        {
            var outcome = await Attempt(connector, kind, teller, due, cancellationToken);
            await Note(connector, pace, due, outcome);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The notification becomes due again when its claim expires.
        }
        catch (Exception e)
        {
            // The result was not recorded, so the notification becomes due again when its claim expires.
            LogNotNoted(e, due.Id, connector.Name);
        }
    }

    private async Task<DeliveryOutcome> Attempt(
        ConnectorSettings connector,
        IConnectorKind kind,
        Teller teller,
        DueNotification due,
        CancellationToken cancellationToken
    )
    {
        using var payload = JsonDocument.Parse(due.PayloadJson);
        var isReminder = due.EventType == NoticeTypes.QuestionReminder;
        if (isReminder && !await OpenQuestions.IsOpen(sessions(), due.Tenant, payload.RootElement, cancellationToken))
            return new DeliveryOutcome(true, null, null, MayRetry: false);
        var path = payload.RootElement.TryGetProperty("link", out var own) ? own.GetString() : "/";
        var notice = new Notice(string.Create(CultureInfo.InvariantCulture, $"ntf-{due.Id}"), due.EventType, payload.RootElement, teller.Link + path)
        {
            Installation = teller.Installation,
            Details = connector.Details ? await ApprovalDetails.Of(approvals(), inbox(), payload.RootElement, time.GetUtcNow()) : null,
        };
        return kind.Render(connector, redaction.Of(notice)) is { } request
            ? await client.Send(connector, request, cancellationToken, isRepeat: due.Attempt > 1, progress: due.Progress)
            : new DeliveryOutcome(true, null, null, MayRetry: false);
    }

    private async Task Note(ConnectorSettings connector, DeliveryPace pace, DueNotification due, DeliveryOutcome outcome)
    {
        var now = time.GetUtcNow();
        if (outcome.Success)
        {
            if (outcome.Error is { } remark) LogInPart(due.Id, connector.Name, remark);
            pace.Tries(due.Id, due.Attempt, ended: true);
            await store().Delivered(due, outcome.Status, now, outcome.Error);
            return;
        }

        if (outcome.Status == 429 && now - due.CreatedAt < Stale)
        {
            await store().Failed(due, outcome.Status, outcome.Error ?? "failed", pace.Waits(due.Id, outcome.RetryAfter), now);
            return;
        }

        if (outcome.IsDeferred && now - due.CreatedAt < Stale)
        {
            LogAgain(due.Id, connector.Name, due.Attempt, outcome.Error);
            await store().Failed(due, outcome.Status, outcome.Error ?? "failed", now + Deferral(due.Attempt), now, outcome.Progress);
            return;
        }

        var tries = pace.Tries(due.Id, due.Attempt, ended: false);
        var last = !outcome.MayRetry || tries >= settings.Attempts;
        var next = last ? (DateTimeOffset?)null : now + WaitAfter(tries, settings.Backoff, outcome.RetryAfter, Random.Shared.NextDouble());
        await store().Failed(due, outcome.Status, outcome.Error ?? "failed", next, now, outcome.Progress);
        if (last) pace.Tries(due.Id, due.Attempt, ended: true);
        if (last) LogDead(due.Id, due.EventType, connector.Name, tries, outcome.Error);
        else LogAgain(due.Id, connector.Name, tries, outcome.Error);
    }

    /// <summary>Identifies the sending installation in a notification: the console's base URL and the installation ID.</summary>
    private sealed record Teller(string Link, string Installation);

    [LoggerMessage(
        2301,
        LogLevel.Warning,
        "Notification {Id} ({EventType}) to {Connector} failed permanently after {Attempts} attempt(s): {Error}. To "
            + "retry, run: cavra notification resend {Id}"
    )]
    private partial void LogDead(long id, string eventType, string connector, int attempts, string? error);

    [LoggerMessage(2302, LogLevel.Warning, "Notification {Id} to {Connector}: attempt {Attempt} failed: {Error}")]
    private partial void LogAgain(long id, string connector, int attempt, string? error);

    [LoggerMessage(2303, LogLevel.Warning, "Notification {Id} to {Connector}: could not record the result, so it will be sent again")]
    private partial void LogNotNoted(Exception error, long id, string connector);

    [LoggerMessage(
        2304,
        LogLevel.Warning,
        "Marked {Count} notification(s) as dead letters because their connectors are no longer configured"
    )]
    private partial void LogBuried(int count);

    [LoggerMessage(2305, LogLevel.Warning, "Notification {Id} to {Connector} was delivered, but {Remark}")]
    private partial void LogInPart(long id, string connector, string remark);
}
