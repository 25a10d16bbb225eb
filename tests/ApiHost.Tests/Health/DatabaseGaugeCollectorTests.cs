using System.Diagnostics.Metrics;
using Cavra.Actors.ApiHost.Hosting.Health;
using Cavra.Actors.Queries;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Health;

public sealed class DatabaseGaugeCollectorTests
{
    [Fact]
    public async Task RunOnce_DatabaseOutageAndRecovery_LogsEachOnce()
    {
        using var meter = new Meter("test");
        var (counts, log) = (new FakeInstallationCountReader(), new GaugeLogLevelRecorder());
        using var gauges = new DatabaseGaugeCollector(counts, meter, TimeProvider.System, log);
        foreach (var unavailable in new[] { false, true, true, false, false })
        {
            counts.IsUnavailable = unavailable;
            await gauges.RunOnceAndLogFailureAsync(CancellationToken.None);
        }

        log.Levels.ShouldBe([LogLevel.Error, LogLevel.Information]);
    }

    private sealed class FakeInstallationCountReader : IInstallationCountReader
    {
        public bool IsUnavailable { get; set; }

        public Task<ImmutableArray<InstallationCount>> ReadCountsAsync(CancellationToken cancellationToken) =>
            IsUnavailable ? throw new StoreUnavailableException() : Task.FromResult(ImmutableArray<InstallationCount>.Empty);

        public Task<(string Version, DateTimeOffset Now)> ReadDatabaseStatusAsync(CancellationToken cancellationToken) =>
            throw new NotSupportedException();
    }

    private sealed class GaugeLogLevelRecorder : ILogger<DatabaseGaugeCollector>
    {
        public List<LogLevel> Levels { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Levels.Add(logLevel);
    }
}
