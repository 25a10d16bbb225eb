using Cavra.Actors.Application.Notifications;
using Cavra.Actors.Identity;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Notifications.Slack;
using Cavra.Actors.Operations;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Notifications;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Slack;

/// <inheritdoc cref="ISlackAppRunner"/>
internal sealed partial class SlackAppRunner(
    NotificationChannelDirectory channels, ChannelSettingsLoader settings, SlackApiClient client, SlackPublisher publisher,
    SlackEnvelopeHandler envelopes, SlackVoter voter, SlackButtonChecker buttons, TimeProvider time, ILogger<SlackAppRunner> log)
    : ISlackAppRunner
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);

    public Task RunAsync(TenantId tenant, CancellationToken cancellationToken) =>
        Task.Run(() => TryRunAsync(tenant, () => RunAppsAsync(tenant, cancellationToken), cancellationToken), CancellationToken.None);

    public async Task<ImmutableArray<NamedValue>> ListProblemsAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var apps = await settings.LoadAllAsync(tenant, cancellationToken);
        var results = await Task.WhenAll(apps.Select(async app => (app.Name, Problem: await buttons.FindProblemAsync(app, cancellationToken))));
        return [.. results.Where(result => result.Problem is not null).Select(result => new NamedValue(result.Name, result.Problem!))];
    }

    private async Task RunAppsAsync(TenantId tenant, CancellationToken cancellationToken)
    {
        var versions = ListVersions(tenant);
        var apps = (await settings.LoadAllAsync(tenant, cancellationToken)).Where(app => app.SlackChannel is not null).ToList();
        if (apps.Count == 0) return;
        using var stopSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stop = stopSource.Token;

        // Slack sends each envelope to any one connection of an app, so channels that share an app share a connection.
        var connections = apps.Where(app => app.SlackAppToken is not null).DistinctBy(app => (app.Url, app.SlackAppToken));
        Task[] loops =
        [
            RepeatAsync(tenant, () => voter.ProcessClicksAsync(tenant, apps, stop), stop),
            .. apps.Select(app => RepeatAsync(tenant, () => publisher.UpdateAsync(tenant, app, stop), stop)),
            .. connections.Select(app => RepeatAsync(tenant, () => ListenAsync(app), stop)),
        ];
        while (!stop.IsCancellationRequested && versions.SetEquals(ListVersions(tenant))) await WaitAsync(PollInterval, stop);
        await stopSource.CancelAsync();
        await Task.WhenAll(loops);

        Task ListenAsync(NotificationProviderSettings app) =>
            SlackSocket.ListenAsync(client, app, envelope => envelopes.HandleAsync(tenant, app, envelope, stop), stop);
    }

    private HashSet<string> ListVersions(TenantId tenant) =>
        [.. channels.GetItems(tenant).Values.Where(channel => channel.IsSlackApp).Select(channel => channel.SecretId)];

    /// <summary>The delay counts from the start of the work, so a connection that has lasted is replaced immediately.</summary>
    private async Task RepeatAsync(TenantId tenant, Func<Task> work, CancellationToken cancellationToken)
    {
        var failures = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            var start = time.GetTimestamp();
            var hasSucceeded = await TryRunAsync(tenant, work, cancellationToken);
            failures = hasSucceeded || time.GetElapsedTime(start) > MaxRetryDelay ? 0 : failures + 1;
            var delay = RetryDelay.CalculateBackoff(failures + 1, PollInterval, MaxRetryDelay) - time.GetElapsedTime(start);
            if (delay > TimeSpan.Zero) await WaitAsync(delay, cancellationToken);
        }
    }

    private async Task WaitAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        await Task.Delay(delay, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<bool> TryRunAsync(TenantId tenant, Func<Task> work, CancellationToken cancellationToken)
    {
        try
        {
            await work();
            return true;
        }
        catch (Exception error)
        {
            if (!cancellationToken.IsCancellationRequested) LogFailed(error, tenant.Value);
            return false;
        }
    }

    [LoggerMessage(5761, LogLevel.Warning, "The Slack app of tenant {TenantId} failed; will retry")]
    private partial void LogFailed(Exception error, string tenantId);
}
