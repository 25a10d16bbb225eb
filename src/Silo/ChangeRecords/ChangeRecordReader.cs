using System.Collections.Concurrent;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.ChangeRecords;

/// <summary>
/// Looks up a ticket's change record through the connectors that have <c>changes</c> enabled. Results are cached for a few seconds, because
/// starting a run looks the record up several times.
/// </summary>
internal sealed class ChangeRecordReader(
    SiloSettings settings, [FromKeyedServices(nameof(ChangeRecordReader))] NotificationClient client, WallClock clock) : IChangeRecordReader
{
    private const int MaxCacheEntries = 1000;
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(10);
    private readonly ConcurrentDictionary<string, (DateTimeOffset At, ChangeRecordLookupResult Answer)> _cache = new(StringComparer.Ordinal);
    private readonly ImmutableArray<NotificationProviderSettings> _systems =
        [.. settings.Notifications.Providers.Where(c => c is { Enabled: true, ProvidesChangeRecords: true })];

    /// <inheritdoc/>
    public Task<ChangeRecordLookupResult> FindByTicketAsync(string ticket) =>
        _cache.TryGetValue(ticket, out var cached) && clock.Time.GetUtcNow() - cached.At < CacheLifetime
            ? Task.FromResult(cached.Answer)
            : FindFreshAsync(ticket);

    /// <inheritdoc/>
    public async Task<ChangeRecordLookupResult> FindFreshAsync(string ticket)
    {
        if (GeneratedTicket.IsGenerated(ticket)) return new(ChangeRecord.None, null);
        if (_systems.IsEmpty) return new(null, "no connector is configured to read change records (`changes: true`)");
        var now = clock.Time.GetUtcNow();
        var results = await Task.WhenAll(_systems.Select(s => client.GetChangeRecordAsync(s, ticket, CancellationToken.None)));
        // Prefer a record that was found, even if another system did not respond.
        var result = results.FirstOrDefault(a => a.Record is { Found: true }) ?? results.FirstOrDefault(a => a.Record is null)
            ?? results.FirstOrDefault(a => a.Record!.BlockingReason is not null) ?? results[0];
        if (_cache.Count >= MaxCacheEntries) _cache.Clear();
        if (result.Record is not null) _cache[ticket] = (now, result);
        return result;
    }
}
