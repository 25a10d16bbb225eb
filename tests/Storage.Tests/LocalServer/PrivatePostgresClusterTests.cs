using System.Diagnostics;
using Cavra.Actors.Storage.LocalServer;
using Cavra.Actors.Testing.Facts;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.LocalServer;

/// <summary>
/// Tests against a real server started from the installed PostgreSQL binaries. When the tests run as root, the server runs as another user.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class PrivatePostgresClusterTests : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private readonly string _dataDirectory = Directory.CreateTempSubdirectory("cavra-pg-").FullName;

    public ValueTask InitializeAsync()
    {
        File.SetUnixFileMode(_dataDirectory, (UnixFileMode)0b111_001_001);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await PrivatePostgresCluster.StopAndDeleteAsync(_dataDirectory, NullLogger.Instance, TimeProvider.System);
        Directory.Delete(_dataDirectory, recursive: true);
    }

    [Fact]
    public async Task Start_AfterCleanStop_PreservesData()
    {
        await using (var first = await StartClusterAsync())
        {
            first.WasAdopted.ShouldBeFalse();
            await ExecuteSqlAsync(first, "CREATE TABLE kept (n int); INSERT INTO kept VALUES (7)");
            (await QueryScalarAsync(first, "SHOW listen_addresses")).ShouldBe("");
            (await QueryScalarAsync(first, "SHOW data_checksums")).ShouldBe("on");
            (await QueryScalarAsync(first, "SHOW fsync")).ShouldBe("on");
            File.GetUnixFileMode(first.SocketDirectory).ShouldBe((UnixFileMode)0b111_000_000);
            GetProcessUserId(first.ProcessId).ShouldNotBe(0, "a server must not run as root");
        }

        await using var second = await StartClusterAsync();
        (await QueryScalarAsync(second, "SELECT n FROM kept")).ShouldBe(7);
    }

    [Fact]
    public async Task Start_PostgresStillRunning_AdoptsIt()
    {
        // A shared cluster keeps running after disposal, as PostgreSQL does when the Cavra server is killed.
        var before = await StartClusterAsync(o => o with { IsShared = true });
        await before.DisposeAsync();
        await using var after = await StartClusterAsync();
        after.WasAdopted.ShouldBeTrue();
        after.ProcessId.ShouldBe(before.ProcessId);
        (await QueryScalarAsync(after, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task Start_StalePidReusedByAnotherProcess_StartsNewServer()
    {
        await using (var first = await StartClusterAsync())
            File.Copy(Path.Combine(first.Home, "pgdata", "postmaster.pid"), Path.Combine(first.Home, "saved.pid"));
        var home = Path.Combine(_dataDirectory, "postgres");
        var lines = await File.ReadAllLinesAsync(Path.Combine(home, "saved.pid"));
        // Simulate PID reuse with a live process that is not PostgreSQL: the test process.
        lines[0] = Environment.ProcessId.ToString();
        await File.WriteAllLinesAsync(Path.Combine(home, "pgdata", "postmaster.pid"), lines);
        await File.WriteAllLinesAsync(Path.Combine(home, "run", ".s.PGSQL.5432.lock"), lines);

        await using var second = await StartClusterAsync();
        second.WasAdopted.ShouldBeFalse();
        (await QueryScalarAsync(second, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task F01_Supervisor_PostgresKilled_RestartsIt()
    {
        await using var cluster = await StartClusterAsync();
        await ExecuteSqlAsync(cluster, "CREATE TABLE kept (n int); INSERT INTO kept VALUES (7)");
        var restarted = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Restarted += (_, e) => restarted.TrySetResult(e.ProcessId);
        var before = cluster.ProcessId;
        using (var server = Process.GetProcessById(before)) server.Kill();

        (await restarted.Task.WaitAsync(WaitTimeout)).ShouldBe(cluster.ProcessId);
        cluster.ProcessId.ShouldNotBe(before);
        (await QueryScalarAsync(cluster, "SELECT n FROM kept")).ShouldBe(7);
    }

    /// <summary>Saving the older half of the log can fail on a nearly full disk, which is when truncation matters most.</summary>
    [Fact]
    public async Task Supervisor_LogTruncationFails_StillRestartsPostgres()
    {
        var log = new MessageSignalingLogger("Cannot truncate");
        await using var cluster = await StartClusterAsync(log: log);
        Directory.CreateDirectory(Path.Combine(cluster.Home, "postgres.log.1"));
        await using (var file = new FileStream(Path.Combine(cluster.Home, "postgres.log"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.SetLength(16 << 20);
        await log.Written.Task.WaitAsync(WaitTimeout);
        var restarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Restarted += (_, _) => restarted.TrySetResult();

        using (var server = Process.GetProcessById(cluster.ProcessId)) server.Kill();

        await restarted.Task.WaitAsync(WaitTimeout);
        (await QueryScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task Start_DirectoryInUse_ThrowsWithHint()
    {
        await using var cluster = await StartClusterAsync();
        var error = await Should.ThrowAsync<StorageStartException>(() => StartClusterAsync());
        error.Code.ShouldBe("data_directory_in_use");
        error.Message.ShouldContain("CAVRA_DATA");
    }

    [Fact]
    public async Task Start_InvalidConfiguration_IncludesServerLogInError()
    {
        await using (var cluster = await StartClusterAsync())
            await File.AppendAllTextAsync(Path.Combine(cluster.Home, "pgdata", "postgresql.conf"), "no_such_setting = 1\n");
        var error = await Should.ThrowAsync<StorageStartException>(() => StartClusterAsync());
        error.Code.ShouldBe("server_start_failed");
        error.Message.ShouldContain("no_such_setting");
    }

    [Fact]
    public async Task Start_LongPathWithSpaces_UsesShortSocketDirectory()
    {
        var longPath = Path.Combine(_dataDirectory, string.Concat(Enumerable.Repeat("a long folder ", 7)).Trim());
        try
        {
            await using var cluster = await StartClusterAsync(o => o with { DataDirectory = longPath });
            cluster.Home.ShouldStartWith(longPath);
            cluster.SocketDirectory.ShouldStartWith("/");
            cluster.SocketDirectory.Length.ShouldBeLessThan(60);
            (await QueryScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(longPath, NullLogger.Instance, TimeProvider.System);
        }
    }

    [RootFact("without it the server runs as the caller, to whom nothing is closed")]
    public async Task Start_DirectoryInaccessibleToPostgres_RelocatesWithWarning()
    {
        var closed = Directory.CreateDirectory(Path.Combine(_dataDirectory, "closed"), (UnixFileMode)0b111_000_000).FullName;
        try
        {
            await using (var cluster = await StartClusterAsync(o => o with { DataDirectory = closed }))
            {
                cluster.LocationWarning.ShouldNotBeNull().ShouldContain(cluster.Home);
                cluster.Home.ShouldNotStartWith(closed);
                await ExecuteSqlAsync(cluster, "CREATE TABLE kept (n int)");
            }
            await using var restarted = await StartClusterAsync(o => o with { DataDirectory = closed });
            (await QueryScalarAsync(restarted, "SELECT count(*) FROM kept")).ShouldBe(0L);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(closed, NullLogger.Instance, TimeProvider.System);
        }
    }

    [RootFact("without it the server runs as the caller, to whom nothing is closed")]
    public async Task Start_CopyOfDirectoryWithRelocatedDatabase_Throws()
    {
        var closed = Directory.CreateDirectory(Path.Combine(_dataDirectory, "closed"), (UnixFileMode)0b111_000_000).FullName;
        var (copy, moved) = (Path.Combine(_dataDirectory, "copy"), Path.Combine(_dataDirectory, "moved"));
        try
        {
            await using (var cluster = await StartClusterAsync(o => o with { DataDirectory = closed }))
                await ExecuteSqlAsync(cluster, "CREATE TABLE kept (n int)");
            using (var cp = Process.Start("cp", ["-a", closed, copy])) await cp.WaitForExitAsync();

            var error = await Should.ThrowAsync<StorageStartException>(() => StartClusterAsync(o => o with { DataDirectory = copy }));
            error.Code.ShouldBe("database_of_another_directory");
            error.Message.ShouldContain(closed);
            await Should.ThrowAsync<StorageStartException>(
                () => PrivatePostgresCluster.StopAndDeleteAsync(copy, NullLogger.Instance, TimeProvider.System));

            Directory.Move(closed, moved);
            await using var restarted = await StartClusterAsync(o => o with { DataDirectory = moved });
            (await QueryScalarAsync(restarted, "SELECT count(*) FROM kept")).ShouldBe(0L);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(moved, NullLogger.Instance, TimeProvider.System);
        }
    }

    [Fact]
    public async Task Start_SymlinkedDirectory_StartsAndStops()
    {
        var link = Path.Combine(_dataDirectory, "link");
        Directory.CreateSymbolicLink(link, Directory.CreateDirectory(Path.Combine(_dataDirectory, "real")).FullName);
        File.SetUnixFileMode(Path.Combine(_dataDirectory, "real"), (UnixFileMode)0b111_001_001);
        await using (var cluster = await StartClusterAsync(o => o with { DataDirectory = link }))
            (await QueryScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
        // Check the PID file, because the process exits slightly after removing it.
        PostmasterPidFile.ReadIfRunning(Path.Combine(link, "postgres", "pgdata")).ShouldBeNull();
    }

    [Fact]
    public async Task Start_DatabaseFilesMissing_ThrowsWithoutRecreating()
    {
        await using (await StartClusterAsync())
        {
            // Start and stop once to create the database.
        }
        Directory.Move(Path.Combine(_dataDirectory, "postgres"), Path.Combine(_dataDirectory, "elsewhere"));
        var error = await Should.ThrowAsync<StorageStartException>(() => StartClusterAsync());
        error.Code.ShouldBe("database_files_missing");
        error.Message.ShouldContain(Path.Combine(_dataDirectory, "postgres"));
        Directory.Exists(Path.Combine(_dataDirectory, "postgres")).ShouldBeFalse();
        Directory.Move(Path.Combine(_dataDirectory, "elsewhere"), Path.Combine(_dataDirectory, "postgres"));
        await using var restarted = await StartClusterAsync();
    }

    private Task<PrivatePostgresCluster> StartClusterAsync(
        Func<PrivatePostgresOptions, PrivatePostgresOptions>? configure = null, ILogger? log = null)
    {
        var options = new PrivatePostgresOptions { DataDirectory = _dataDirectory };
        return PrivatePostgresCluster.StartAsync(configure?.Invoke(options) ?? options, log ?? NullLogger.Instance, TimeProvider.System);
    }

    private static async Task ExecuteSqlAsync(PrivatePostgresCluster cluster, string sql) => await QueryScalarAsync(cluster, sql);

    private static async Task<object?> QueryScalarAsync(PrivatePostgresCluster cluster, string sql)
    {
        await using var connection = new NpgsqlConnection(cluster.OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static int GetProcessUserId(int processId)
    {
        var line = File.ReadLines($"/proc/{processId}/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal));
        return int.Parse(line.Split('\t')[1]);
    }

    /// <summary>A logger that signals when a message containing the given text is logged.</summary>
    private sealed class MessageSignalingLogger(string text) : ILogger
    {
        internal TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (formatter(state, exception).Contains(text, StringComparison.Ordinal)) Written.TrySetResult();
        }
    }
}
