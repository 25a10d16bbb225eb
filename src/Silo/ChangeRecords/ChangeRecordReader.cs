using System.Collections.Concurrent;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.ChangeRecords;
using Cavra.Actors.Notifications.Sending;
using Cavra.Actors.Notifications.Settings;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.Silo.ChangeRecords;

/// <summary>
/// Looks up a ticket's change record through the connectors that have <c>changes</c> enabled. Results are cached for a few seconds, because
/// starting a run looks the record up several times.
/// </summary>
internal sealed class ChangeRecordReader(
    SiloSettings settings, [FromKeyedServices(nameof(ChangeRecordReader))] ConnectorClient client, WallClock clock) : IChangeRecords
{
    private const int MostKept = 1000;
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(10);
    private readonly ConcurrentDictionary<string, (DateTimeOffset At, ChangeAnswer Answer)> _known = new(StringComparer.Ordinal);
    private readonly ImmutableArray<ConnectorSettings> _systems =
        [.. settings.Notifications.Connectors.Where(c => c is { Enabled: true, Changes: true })];

    /// <inheritdoc/>
    public Task<ChangeAnswer> Find(string ticket) =>
        _known.TryGetValue(ticket, out var known) && clock.Time.GetUtcNow() - known.At < Fresh
            ? Task.FromResult(known.Answer)
            : FindFreshAsync(ticket);

    /// <inheritdoc/>
    public async Task<ChangeAnswer> FindFreshAsync(string ticket)
    {
        if (_systems.IsEmpty) return new(null, "no connector has `changes` enabled");
        var now = clock.Time.GetUtcNow();
        var answers = await Task.WhenAll(_systems.Select(s => client.Change(s, ticket, CancellationToken.None)));
        // Prefer a record that was found, even if another system did not respond.
        var answer = answers.FirstOrDefault(a => a.Record is { Found: true }) ?? answers.FirstOrDefault(a => a.Record is null)
            ?? answers.FirstOrDefault(a => a.Record!.Obstacle is not null) ?? answers[0];
        if (_known.Count >= MostKept) _known.Clear();
        if (answer.Record is not null) _known[ticket] = (now, answer);
        return answer;
    }
}
