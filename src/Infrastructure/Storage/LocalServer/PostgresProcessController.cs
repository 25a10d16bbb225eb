using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace Cavra.Actors.Storage.LocalServer;

/// <summary>Initializes, starts, adopts and stops the server process of one PostgreSQL cluster.</summary>
internal sealed class PostgresProcessController(
    PostgresBinaries binaries, PostgresOsUser identity, PostgresFileLayout layout, PrivatePostgresOptions options, ILogger logger, TimeProvider time)
{
    private const int LogLinesShown = 12;
    private const long MaxLogFileBytes = 16 << 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan OrphanExitTimeout = TimeSpan.FromSeconds(10);

    internal PostgresFileLayout Layout => layout;

    internal int ProcessId { get; private set; }

    internal bool IsRunning => ProcessId != 0 && PostmasterPidFile.IsClusterProcess(ProcessId, layout.DataDirectory);

    /// <summary>Starts the server, or adopts it if it is already running. Returns true if it was adopted.</summary>
    internal async Task<bool> StartOrAdoptAsync(CancellationToken cancellationToken)
    {
        if (!layout.IsInitialized) await InitializeClusterAsync(cancellationToken);
        if (PostmasterPidFile.ReadIfRunning(layout.DataDirectory) is { } running)
        {
            if (await WaitUntilReadyAsync(running.ProcessId, cancellationToken))
            {
                ProcessId = running.ProcessId;
                logger.LogPostgresAdopted(ProcessId, layout.SocketDirectory);
                await ReloadConfigurationAsync(cancellationToken);
                return true;
            }
            // The server is alive but unreachable: its socket was deleted or the layout changed.
            await StopServerAsync();
        }
        await StartServerAsync(cancellationToken);
        return false;
    }

    internal async Task StartServerAsync(CancellationToken cancellationToken)
    {
        await RemoveOrphansAndLocksAsync(cancellationToken);
        PostgresConfigWriter.WriteConfigFiles(layout, options, identity);
        await identity.EnsurePrivateDirectoryAsync(layout.SocketDirectory, cancellationToken);
        var seconds = ((int)options.StartTimeout.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        // pg_ctl starts PostgreSQL in its own process session, so a Ctrl-C sent to Cavra does not also stop the database.
        var result = await PostgresTools.RunToolAsync(
            identity.BuildCommandLine(
                binaries.GetProgramPath("pg_ctl"), "start", "-w", "-t", seconds, "-s", "-D", layout.DataDirectory, "-l", layout.LogFile),
            options.StartTimeout + TimeSpan.FromSeconds(5), cancellationToken);
        var running = PostmasterPidFile.ReadIfRunning(layout.DataDirectory);
        if (!result.Succeeded || running is null)
            throw new StorageStartException(
                "server_start_failed",
                $"The built-in PostgreSQL server did not start ({result.Output.ReplaceLineEndings(" ")}). Last lines of {layout.LogFile}:\n{ReadLastLogLines()}"
            );
        ProcessId = running.ProcessId;
        logger.LogPostgresStarted(ProcessId, layout.SocketDirectory, layout.Home);
    }

    internal async Task StopServerAsync()
    {
        if (PostmasterPidFile.ReadIfRunning(layout.DataDirectory) is null) return;
        if (!await TryStopServerAsync("fast", options.StopTimeout))
        {
            logger.LogImmediateShutdown();
            await TryStopServerAsync("immediate", TimeSpan.FromSeconds(10));
        }
        if (PostmasterPidFile.ReadIfRunning(layout.DataDirectory) is { } stuck) KillProcesses([stuck.ProcessId]);
    }

    // An adopted server was configured by an earlier process. Rewrite and reload the configuration so that the current login rules apply.
    private async Task ReloadConfigurationAsync(CancellationToken cancellationToken)
    {
        PostgresConfigWriter.WriteConfigFiles(layout, options, identity);
        await PostgresTools.RunToolAsync(
            identity.BuildCommandLine(binaries.GetProgramPath("pg_ctl"), "reload", "-s", "-D", layout.DataDirectory), TimeSpan.FromSeconds(10),
            cancellationToken);
    }

    /// <summary>Rotates the server log when it reaches the size limit. One previous log file is kept.</summary>
    internal void RotateLogFileIfFull()
    {
        var log = new FileInfo(layout.LogFile);
        if (!log.Exists || log.Length < MaxLogFileBytes) return;
        File.Copy(layout.LogFile, layout.LogFile + ".1", overwrite: true);
        // PostgreSQL opens the log in append mode, so it continues at the new end of the truncated file.
        using var stream = new FileStream(layout.LogFile, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        stream.SetLength(0);
    }

    private async Task<bool> TryStopServerAsync(string mode, TimeSpan timeout)
    {
        var seconds = ((int)timeout.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        var result = await PostgresTools.RunToolAsync(
            identity.BuildCommandLine(binaries.GetProgramPath("pg_ctl"), "stop", "-w", "-s", "-m", mode, "-t", seconds, "-D", layout.DataDirectory),
            timeout + TimeSpan.FromSeconds(5));
        return result.Succeeded || PostmasterPidFile.ReadIfRunning(layout.DataDirectory) is null;
    }

    private async Task InitializeClusterAsync(CancellationToken cancellationToken)
    {
        logger.LogCreatingDatabase(binaries.MajorVersion, layout.Home);
        // Initialize in a temporary directory and rename it, so that a partial cluster is never mistaken for a complete one.
        var tempDirectory = layout.DataDirectory + ".new";
        if (Directory.Exists(tempDirectory)) Directory.Delete(tempDirectory, recursive: true);
        var result = await PostgresTools.RunToolAsync(
            identity.BuildCommandLine(
                binaries.GetProgramPath("initdb"), "-D", tempDirectory, "-U", PostgresConfigWriter.OwnerRole, "-E", "UTF8", "--locale=C.UTF-8",
                "--data-checksums", "--auth-local=peer", "--auth-host=reject"),
            options.StartTimeout, killOnSignal: true, cancellationToken);
        if (!result.Succeeded)
            throw new StorageStartException("server_init_failed", $"initdb could not create a database cluster in {layout.Home}: {result.Output}");
        Directory.Move(tempDirectory, layout.DataDirectory);
    }

    private async Task<bool> WaitUntilReadyAsync(int processId, CancellationToken cancellationToken)
    {
        var deadline = time.GetTimestamp() + (long)(options.StartTimeout.TotalSeconds * time.TimestampFrequency);
        while (time.GetTimestamp() < deadline && PostmasterPidFile.IsClusterProcess(processId, layout.DataDirectory))
        {
            if (!File.Exists(Path.Combine(layout.SocketDirectory, $".s.PGSQL.{PostgresFileLayout.Port}"))
                && PostmasterPidFile.Read(layout.DataDirectory) is { SocketDirectory.Length: > 0 }) return false;
            if (await IsAcceptingConnectionsAsync(cancellationToken)) return true;
            await Task.Delay(PollInterval, time, cancellationToken);
        }
        return false;
    }

    // Probes by logging in, because pg_isready is a client tool that is not always installed with the server.
    private async Task<bool> IsAcceptingConnectionsAsync(CancellationToken cancellationToken)
    {
        var login = new NpgsqlConnectionStringBuilder
        {
            Host = layout.SocketDirectory,
            Port = PostgresFileLayout.Port,
            Username = PostgresConfigWriter.OwnerRole,
            Database = "postgres",
            Pooling = false,
            Timeout = 5,
        };
        await using var connection = new NpgsqlConnection(login.ConnectionString);
        try
        {
            await connection.OpenAsync(cancellationToken);
            return true;
        }
        catch (Exception e) when (e is NpgsqlException or System.Net.Sockets.SocketException or TimeoutException or IOException)
        {
            // A rejected login still proves that the server is running.
            return e is PostgresException { SqlState: not PostgresErrorCodes.CannotConnectNow };
        }
    }

    /// <summary>
    /// Kills server processes that outlived their postmaster, because they hold its shared memory and block a new server. Also deletes
    /// stale lock files, because PostgreSQL would mistake a reused PID for a running server.
    /// </summary>
    private async Task RemoveOrphansAndLocksAsync(CancellationToken cancellationToken)
    {
        var deadline = time.GetTimestamp() + (long)(OrphanExitTimeout.TotalSeconds * time.TimestampFrequency);
        IReadOnlyList<int> orphans;
        while ((orphans = PostmasterPidFile.FindClusterProcessIds(layout.DataDirectory)).Count > 0)
        {
            if (time.GetTimestamp() >= deadline)
            {
                KillProcesses(orphans);
                logger.LogOrphanProcessesKilled(string.Join(", ", orphans));
                break;
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        }
        File.Delete(Path.Combine(layout.DataDirectory, PostmasterPidFile.FileName));
        File.Delete(Path.Combine(layout.SocketDirectory, $".s.PGSQL.{PostgresFileLayout.Port}.lock"));
        File.Delete(Path.Combine(layout.SocketDirectory, $".s.PGSQL.{PostgresFileLayout.Port}"));
    }

    private static void KillProcesses(IEnumerable<int> processIds)
    {
        foreach (var processId in processIds)
        {
            try
            {
                using var process = Process.GetProcessById(processId);
                process.Kill();
                process.WaitForExit(TimeSpan.FromSeconds(5));
            }
            catch (Exception e) when (e is ArgumentException or InvalidOperationException or System.ComponentModel.Win32Exception)
            {
                // The process has already exited.
            }
        }
    }

    private string ReadLastLogLines()
    {
        try
        {
            return string.Join('\n', File.ReadLines(layout.LogFile).TakeLast(LogLinesShown));
        }
        catch (IOException)
        {
            return "(no log)";
        }
    }
}
