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
/// Sends the outbox. A loop per connector, so that an endpoint that is away delays nobody else; at least once: the row says
/// delivered only after the endpoint took it, and a host that dies in between sends it again under the same id.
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

    // An endpoint that asks for rest again and again is told no older news than this.
    private static readonly TimeSpan Stale = TimeSpan.FromDays(1);

    /// <summary>The wait after the n-th failed attempt (1, 2, ...): doubled each time, between half and all of it by chance.</summary>
    internal static TimeSpan WaitAfter(int attempt, TimeSpan first, TimeSpan? asked, double chance)
    {
        var wait = RetryDelay.ApplyJitter(RetryDelay.Calculate(attempt, first, LongestWait), chance);
        return asked is { } least && least > wait ? (least < LongestWait ? least : LongestWait) : wait;
    }

    /// <summary>
    /// The wait after the n-th attempt at a mail that the server wants to see again later: greylists let it pass after one to some minutes, and an
    /// alert is no use after hours.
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
            // Connectors with the same address of a kind that has a pace tell the same channel.
            var paces = settings.Told.ToLookup(c => Interval(c) > TimeSpan.Zero ? c.Url.AbsoluteUri : c.Name, StringComparer.Ordinal);
            await Task.WhenAll(paces.SelectMany(channel =>
            {
                var pace = new DeliveryPace(Interval(channel.First()), time);
                return channel.Select(c => Loop(c, pace, new(link, installation), stoppingToken));
            }));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // What was on its way is due again at the next start.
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
            // The next start will do.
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
        // The claim outlives the attempt and the note of its end; a dead sender's claims are due again after it.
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
            // Due again when the claim ends.
        }
        catch (Exception e)
        {
            // Not noted: due again when the claim ends.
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

    /// <summary>Who tells: where its console is, and which installation it is.</summary>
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
