using System.Collections.Concurrent;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Notifications.Slack;

namespace Cavra.Actors.Silo.Slack;

/// <summary>Checks whether Slack accepts a channel's app token. Without it, no click arrives, although messages are still posted.</summary>
internal sealed class SlackButtonChecker(SlackApiClient client, TimeProvider time)
{
    private const int MaxCachedApps = 1000;

    private static readonly TimeSpan CacheLifetime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(Uri Url, string Token), (long CheckedAt, string? Problem)> _results = new();

    /// <summary>Returns whether the buttons work, by a result that can be a minute old.</summary>
    public async Task<bool> AreButtonsWorkingAsync(NotificationProviderSettings app, CancellationToken cancellationToken)
    {
        if (app.SlackAppToken is not { } token)
            return false;
        if (_results.TryGetValue((app.Url, token), out var known) && time.GetElapsedTime(known.CheckedAt) < CacheLifetime)
            return known.Problem is null;
        return await FindProblemAsync(app, cancellationToken) is null;
    }

    /// <summary>Asks Slack now. Returns null for a channel without buttons, and during an outage, when the token cannot be checked.</summary>
    public async Task<string?> FindProblemAsync(NotificationProviderSettings app, CancellationToken cancellationToken)
    {
        if (app.SlackAppToken is not { } token)
            return null;

        var outcome = (await client.RequestConnectionAsync(app, cancellationToken)).Outcome;
        string? problem = null;
        if (outcome is { Success: false, MayRetry: false })
            problem = $"the app token does not work ({outcome.Error}), so messages have no buttons to approve or reject";
        if (_results.Count >= MaxCachedApps)
            _results.Clear();
        _results[(app.Url, token)] = (time.GetTimestamp(), problem);
        return problem;
    }
}
