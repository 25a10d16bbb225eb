using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Stops processes left running by a killed supervisor. A PID from the PID file is used only if that process belongs to this data
/// directory.
/// </summary>
internal static class OrphanedProcessCleaner
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Stops all orphaned processes and deletes the PID and connection files. The caller must hold the instance lock, which guarantees that
    /// no supervisor is running.
    /// </summary>
    /// <returns>The number of processes stopped.</returns>
    internal static async Task<int> StopOrphansAsync(CliContext context, DataDirectory data)
    {
        var stopped = 0;
        if (PidsFile.Read(data.PidsFilePath) is { } pids)
        {
            foreach (var worker in pids.Workers)
                stopped += await StopIfOwnedAsync("worker", worker, "Cavra.Actors.WorkerAgent");
            foreach (var server in pids.Hosts)
                stopped += await StopIfOwnedAsync("host", server, "Cavra.Actors.ApiHost");
            stopped += await StopIfOwnedAsync("API", pids.Api, "Cavra.Actors.ApiHost");
            // API servers stop first because they call the silos. The database server is listed after the silos.
            foreach (var silo in pids.Hosts)
                stopped += await StopIfOwnedAsync("silo", silo, "Cavra.Actors.Silo");
            stopped += await StopIfOwnedAsync("Redis", pids.Redis, "redis-server");
            if (ProcessOwnershipChecker.IsInstancePostgres(data, pids.Postgres))
                stopped += await StopProcessAsync(context, "PostgreSQL", pids.Postgres, "postgres", PosixProcessHelper.SigInt);
        }
        // If `up` was killed during startup, PostgreSQL may have started after the PID file was written and outlived the server that
        // launched it.
        if (ProcessOwnershipChecker.FindPostmasterPid(data) is > 0 and var postmaster)
            stopped += await StopProcessAsync(context, "PostgreSQL", postmaster, "postgres", PosixProcessHelper.SigInt);
        File.Delete(data.PidsFilePath);
        foreach (var file in data.DevFilePaths) File.Delete(file);
        return stopped;

        async Task<int> StopIfOwnedAsync(string name, int pid, string commandText) =>
            ProcessOwnershipChecker.IsInstanceProcess(data, pid, commandText)
                ? await StopProcessAsync(context, name, pid, commandText, PosixProcessHelper.SigTerm)
                : 0;
    }

    private static async Task<int> StopProcessAsync(CliContext context, string name, int pid, string commandText, int signal)
    {
        await context.Out.WriteLineAsync($"cavra: stopping {name} (process {pid}), which was left running after `cavra up` was killed");
        PosixProcessHelper.SendSignal(pid, signal);
        if (!await PosixProcessHelper.WaitForExitAsync(pid, commandText, ExitTimeout, context))
        {
            PosixProcessHelper.SendSignal(pid, PosixProcessHelper.SigKill);
            await PosixProcessHelper.WaitForExitAsync(pid, commandText, ExitTimeout, context);
        }
        return 1;
    }
}
