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
public sealed class PrivateClusterTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private readonly string _data = Directory.CreateTempSubdirectory("cavra-pg-").FullName;

    public ValueTask InitializeAsync()
    {
        File.SetUnixFileMode(_data, (UnixFileMode)0b111_001_001);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await PrivatePostgresCluster.StopAndDeleteAsync(_data, NullLogger.Instance, TimeProvider.System);
        Directory.Delete(_data, recursive: true);
    }

    [Fact]
    public async Task EmptyDirectory_StartStopStart_KeepsTheData()
    {
        await using (var first = await StartAsync())
        {
            first.WasAdopted.ShouldBeFalse();
            await ExecuteAsync(first, "CREATE TABLE kept (n int); INSERT INTO kept VALUES (7)");
            (await ScalarAsync(first, "SHOW listen_addresses")).ShouldBe("");
            (await ScalarAsync(first, "SHOW data_checksums")).ShouldBe("on");
            (await ScalarAsync(first, "SHOW fsync")).ShouldBe("on");
            File.GetUnixFileMode(first.SocketDirectory).ShouldBe((UnixFileMode)0b111_000_000);
            OwnerOf(first.ProcessId).ShouldNotBe(0, "a server must not run as root");
        }

        await using var second = await StartAsync();
        (await ScalarAsync(second, "SELECT n FROM kept")).ShouldBe(7);
    }

    [Fact]
    public async Task HostKilled_StartAgain_AdoptsTheRunningServer()
    {
        // A shared cluster keeps running after disposal, as PostgreSQL does when the Cavra server is killed.
        var before = await StartAsync(o => o with { IsShared = true });
        await before.DisposeAsync();
        await using var after = await StartAsync();
        after.WasAdopted.ShouldBeTrue();
        after.ProcessId.ShouldBe(before.ProcessId);
        (await ScalarAsync(after, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task StalePidOfAnotherProcess_Start_Starts()
    {
        await using (var first = await StartAsync())
            File.Copy(Path.Combine(first.Home, "pgdata", "postmaster.pid"), Path.Combine(first.Home, "saved.pid"));
        var home = Path.Combine(_data, "postgres");
        var lines = await File.ReadAllLinesAsync(Path.Combine(home, "saved.pid"));
        // Simulate PID reuse with a live process that is not PostgreSQL: the test process.
        lines[0] = Environment.ProcessId.ToString();
        await File.WriteAllLinesAsync(Path.Combine(home, "pgdata", "postmaster.pid"), lines);
        await File.WriteAllLinesAsync(Path.Combine(home, "run", ".s.PGSQL.5432.lock"), lines);

        await using var second = await StartAsync();
        second.WasAdopted.ShouldBeFalse();
        (await ScalarAsync(second, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task F01_ServerKilledUnderRunningHost_StartedAgainByItself()
    {
        await using var cluster = await StartAsync();
        await ExecuteAsync(cluster, "CREATE TABLE kept (n int); INSERT INTO kept VALUES (7)");
        var restarted = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Restarted += (_, e) => restarted.TrySetResult(e.ProcessId);
        var before = cluster.ProcessId;
        using (var server = Process.GetProcessById(before)) server.Kill();

        (await restarted.Task.WaitAsync(Bound)).ShouldBe(cluster.ProcessId);
        cluster.ProcessId.ShouldNotBe(before);
        (await ScalarAsync(cluster, "SELECT n FROM kept")).ShouldBe(7);
    }

    /// <summary>Saving the older half of the log can fail on a nearly full disk, which is when truncation matters most.</summary>
    [Fact]
    public async Task LogThatCannotBeShortened_DoesNotEndTheWatchOverTheServer()
    {
        var log = new AwaitedLine("Cannot truncate");
        await using var cluster = await StartAsync(log: log);
        Directory.CreateDirectory(Path.Combine(cluster.Home, "postgres.log.1"));
        await using (var file = new FileStream(Path.Combine(cluster.Home, "postgres.log"), FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.SetLength(16 << 20);
        await log.Written.Task.WaitAsync(Bound);
        var restarted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.Restarted += (_, _) => restarted.TrySetResult();

        using (var server = Process.GetProcessById(cluster.ProcessId)) server.Kill();

        await restarted.Task.WaitAsync(Bound);
        (await ScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
    }

    [Fact]
    public async Task SecondHostOnTheSameDirectory_Start_RefusedWithAdvice()
    {
        await using var cluster = await StartAsync();
        var error = await Should.ThrowAsync<StorageStartException>(() => StartAsync());
        error.Code.ShouldBe("data_directory_in_use");
        error.Message.ShouldContain("CAVRA_DATA");
    }

    [Fact]
    public async Task BrokenConfiguration_Start_ShowsTheServersLastWords()
    {
        await using (var cluster = await StartAsync())
            await File.AppendAllTextAsync(Path.Combine(cluster.Home, "pgdata", "postgresql.conf"), "no_such_setting = 1\n");
        var error = await Should.ThrowAsync<StorageStartException>(() => StartAsync());
        error.Code.ShouldBe("server_start_failed");
        error.Message.ShouldContain("no_such_setting");
    }

    [Fact]
    public async Task LongPathWithBlanks_Start_UsesAShortSocketFolder()
    {
        var deep = Path.Combine(_data, string.Concat(Enumerable.Repeat("a long folder ", 7)).Trim());
        try
        {
            await using var cluster = await StartAsync(o => o with { DataDirectory = deep });
            cluster.Home.ShouldStartWith(deep);
            cluster.SocketDirectory.ShouldStartWith("/");
            cluster.SocketDirectory.Length.ShouldBeLessThan(60);
            (await ScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(deep, NullLogger.Instance, TimeProvider.System);
        }
    }

    [RootFact("without it the server runs as the caller, to whom nothing is closed")]
    public async Task DirectoryClosedToTheServersUser_Start_ChoosesAnotherPlaceAndSaysSo()
    {
        var closed = Directory.CreateDirectory(Path.Combine(_data, "closed"), (UnixFileMode)0b111_000_000).FullName;
        try
        {
            await using (var cluster = await StartAsync(o => o with { DataDirectory = closed }))
            {
                cluster.LocationWarning.ShouldNotBeNull().ShouldContain(cluster.Home);
                cluster.Home.ShouldNotStartWith(closed);
                await ExecuteAsync(cluster, "CREATE TABLE kept (n int)");
            }
            await using var again = await StartAsync(o => o with { DataDirectory = closed });
            (await ScalarAsync(again, "SELECT count(*) FROM kept")).ShouldBe(0L);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(closed, NullLogger.Instance, TimeProvider.System);
        }
    }

    [RootFact("without it the server runs as the caller, to whom nothing is closed")]
    public async Task CopyOfADirectoryWhoseDatabaseLiesElsewhere_Start_RefusedAndTheOriginalKeepsIt()
    {
        var closed = Directory.CreateDirectory(Path.Combine(_data, "closed"), (UnixFileMode)0b111_000_000).FullName;
        var (copy, moved) = (Path.Combine(_data, "copy"), Path.Combine(_data, "moved"));
        try
        {
            await using (var cluster = await StartAsync(o => o with { DataDirectory = closed }))
                await ExecuteAsync(cluster, "CREATE TABLE kept (n int)");
            using (var cp = Process.Start("cp", ["-a", closed, copy])) await cp.WaitForExitAsync();

            var error = await Should.ThrowAsync<StorageStartException>(() => StartAsync(o => o with { DataDirectory = copy }));
            error.Code.ShouldBe("database_of_another_directory");
            error.Message.ShouldContain(closed);
            await Should.ThrowAsync<StorageStartException>(
                () => PrivatePostgresCluster.StopAndDeleteAsync(copy, NullLogger.Instance, TimeProvider.System));

            Directory.Move(closed, moved);
            await using var again = await StartAsync(o => o with { DataDirectory = moved });
            (await ScalarAsync(again, "SELECT count(*) FROM kept")).ShouldBe(0L);
        }
        finally
        {
            await PrivatePostgresCluster.StopAndDeleteAsync(moved, NullLogger.Instance, TimeProvider.System);
        }
    }

    [Fact]
    public async Task DirectoryReachedByALink_StartAndStop_Work()
    {
        var link = Path.Combine(_data, "link");
        Directory.CreateSymbolicLink(link, Directory.CreateDirectory(Path.Combine(_data, "real")).FullName);
        File.SetUnixFileMode(Path.Combine(_data, "real"), (UnixFileMode)0b111_001_001);
        await using (var cluster = await StartAsync(o => o with { DataDirectory = link }))
            (await ScalarAsync(cluster, "SELECT 1")).ShouldBe(1);
        // Check the PID file, because the process exits slightly after removing it.
        PostmasterPidFile.ReadIfRunning(Path.Combine(link, "postgres", "pgdata")).ShouldBeNull();
    }

    [Fact]
    public async Task FilesOfTheDatabaseAreGone_Start_RefusedAndNothingIsMade()
    {
        await using (await StartAsync())
        {
            // Start and stop once to create the database.
        }
        Directory.Move(Path.Combine(_data, "postgres"), Path.Combine(_data, "elsewhere"));
        var error = await Should.ThrowAsync<StorageStartException>(() => StartAsync());
        error.Code.ShouldBe("database_files_missing");
        error.Message.ShouldContain(Path.Combine(_data, "postgres"));
        Directory.Exists(Path.Combine(_data, "postgres")).ShouldBeFalse();
        Directory.Move(Path.Combine(_data, "elsewhere"), Path.Combine(_data, "postgres"));
        await using var again = await StartAsync();
    }

    private Task<PrivatePostgresCluster> StartAsync(Func<PrivatePostgresOptions, PrivatePostgresOptions>? change = null, ILogger? log = null)
    {
        var options = new PrivatePostgresOptions { DataDirectory = _data };
        return PrivatePostgresCluster.StartAsync(change?.Invoke(options) ?? options, log ?? NullLogger.Instance, TimeProvider.System);
    }

    private static async Task ExecuteAsync(PrivatePostgresCluster cluster, string sql) => await ScalarAsync(cluster, sql);

    private static async Task<object?> ScalarAsync(PrivatePostgresCluster cluster, string sql)
    {
        await using var connection = new NpgsqlConnection(cluster.OwnerConnectionString + ";Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static int OwnerOf(int processId)
    {
        var line = File.ReadLines($"/proc/{processId}/status").First(l => l.StartsWith("Uid:", StringComparison.Ordinal));
        return int.Parse(line.Split('\t')[1]);
    }

    /// <summary>A logger that signals when a message containing the given text is logged.</summary>
    private sealed class AwaitedLine(string text) : ILogger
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
