using Cavra.Actors.Operations;
using Cavra.Actors.Testing.Documents;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.Schema;

public sealed class DataFormatGuardTests
{
    private const string StateSql = "SELECT format_level || ' ' || (SELECT max(version) FROM schema_migrations) FROM installation";
    private const string FormatSql = "SELECT format_level::text FROM installation";

    [Fact]
    public async Task F04_Open_OlderServerKeepsRunning_RefusesBeforeMigrating()
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(12));
        var before = await database.ReadFirstColumnAsync(StateSql);
        await using var older = await ConnectAsync(database, "cavra/12 1.3.0 silo 2");

        var error = await Should.ThrowAsync<StorageStartException>(() => OpenAsync(database, new() { OlderServerTimeout = TimeSpan.Zero }));

        error.Code.ShouldBe("older_server_running");
        error.Message.ShouldContain("silo 2 (1.3.0, format 12)");
        (await database.ReadFirstColumnAsync(StateSql)).ShouldBe(before);
    }

    [Fact]
    public async Task F04_Open_OlderServerStops_MigratesWhateverWorkersAreOnline()
    {
        await using var database = await StoredFormats.RestoreDatabaseAsync(StoredFormats.GetFolder(12));
        await database.ExecuteAsync("UPDATE agent_workers SET registered = true, state = 'idle'");
        await using var older = await ConnectAsync(database, "cavra/12 1.3.0 api");
        using var log = new WarningSignal();

        var opening = OpenAsync(database, new() { OlderServerTimeout = TimeSpan.FromMinutes(2) }, log);
        (await Task.WhenAny(log.Warned, opening)).ShouldBeSameAs(log.Warned);
        await older.CloseAsync();
        await using var storage = await opening;

        (await database.ReadFirstColumnAsync(FormatSql)).ShouldBe([$"{FormatLevel.Newest}"]);
        (await storage.ClusterMembers.ListAsync(CancellationToken.None)).ShouldContain(member => member.Kind == "worker" && member.Format == 12);
    }

    [Fact]
    public async Task Open_OtherReleaseOfSameFormat_RunsBesideIt()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using var peer = await ConnectAsync(database, $"cavra/{FormatLevel.Newest} 9.9.9 peer");

        await using var storage = await OpenAsync(database, new() { OlderServerTimeout = TimeSpan.Zero });

        (await storage.ClusterMembers.ListAsync(CancellationToken.None)).ShouldContain(member => member.Name == "peer" && member.Release == "9.9.9");
    }

    [Fact]
    public async Task Open_NewerFormatWithoutNewMigrations_RefusesAndKeepsFormat()
    {
        await using var database = await TestDatabase.CreateAsync();
        await database.ExecuteAsync("UPDATE installation SET format_level = 99");

        (await Should.ThrowAsync<StorageStartException>(() => OpenAsync(database, new()))).Code.ShouldBe("database_newer");

        (await database.ReadFirstColumnAsync(FormatSql)).ShouldBe(["99"]);
    }

    [Fact]
    public async Task Connect_DataUpgradedWhileServerWasCutOff_IsRefused()
    {
        await using var database = await TestDatabase.CreateAsync();
        await using var storage = await OpenAsync(database, new() { ClusterId = "" });
        await database.ExecuteAsync("UPDATE installation SET format_level = 99");
        await using var pool = storage.CreateWriterDataSource(1);

        var error = await Should.ThrowAsync<NpgsqlException>(async () => await pool.OpenConnectionAsync());

        error.Message.ShouldContain("database_newer");
    }

    /// <summary>These releases run this query on each new connection, and do not read the stored format again.</summary>
    [Theory]
    [InlineData("cavra/11 1.2.0 api")]
    [InlineData("cavra/12 1.3.0 api")]
    public async Task Connect_ReleasedServerReturnsAfterUpgrade_IsRefused(string applicationName)
    {
        await using var database = await TestDatabase.CreateAsync();
        await using var older = await ConnectAsync(database, applicationName);
        await using var admission = new NpgsqlCommand("SELECT t FROM current_timeline() t", older);

        (await Should.ThrowAsync<PostgresException>(admission.ExecuteScalarAsync)).MessageText.ShouldContain("database_newer");
    }

    private static Task<PostgresStorage> OpenAsync(TestDatabase database, StorageOptions options, ILoggerFactory? loggers = null) =>
        PostgresStorage.OpenAsync(database.OwnerConnectionString, options, _ => null, TimeProvider.System, loggers ?? NullLoggerFactory.Instance);

    private static async Task<NpgsqlConnection> ConnectAsync(TestDatabase database, string applicationName)
    {
        var connection = new NpgsqlConnection($"{database.OwnerConnectionString};Pooling=false;Application Name={applicationName}");
        await connection.OpenAsync();
        return connection;
    }

    private sealed class WarningSignal : ILoggerFactory, ILogger
    {
        private readonly TaskCompletionSource _warned = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Warned => _warned.Task;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel == LogLevel.Warning) _warned.TrySetResult();
        }

        public bool IsEnabled(LogLevel logLevel) => true;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => _warned.TrySetCanceled();
    }
}
