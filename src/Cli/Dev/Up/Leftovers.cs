using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>
/// Stops processes left running by a killed supervisor. A PID from the PID file is used only if that process belongs to this data
/// directory.
/// </summary>
internal static class Leftovers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Stops all orphaned processes and deletes the PID and connection files. The caller must hold the instance lock, which guarantees that
    /// no supervisor is running.
    /// </summary>
    /// <returns>The number of processes stopped.</returns>
    internal static async Task<int> StopAsync(CliContext context, DataDirectory data)
    {
        var stopped = 0;
        if (PidsFile.Read(data.PidsFile) is { } pids)
        {
            foreach (var worker in pids.Workers)
                stopped += await EndAsync("worker", worker, "Cavra.Actors.WorkerAgent");
            foreach (var host in pids.Hosts)
                stopped += await EndAsync("host", host, "Cavra.Actors.ApiHost");
            stopped += await EndAsync("API", pids.Api, "Cavra.Actors.ApiHost");
            // API servers stop first because they call the silos. The database server is listed after the silos.
            foreach (var silo in pids.Hosts)
                stopped += await EndAsync("silo", silo, "Cavra.Actors.Silo");
            stopped += await EndAsync("Redis", pids.Redis, "redis-server");
            if (OwnProcesses.HasServer(data, pids.Postgres))
                stopped += await StopAsync(context, "PostgreSQL", pids.Postgres, "postgres", Signals.Interrupt);
        }
        // If `up` was killed during startup, PostgreSQL may have started after the PID file was written and outlived the server that
        // launched it.
        if (OwnProcesses.Postmaster(data) is > 0 and var postmaster)
            stopped += await StopAsync(context, "PostgreSQL", postmaster, "postgres", Signals.Interrupt);
        File.Delete(data.PidsFile);
        foreach (var file in data.DevFiles) File.Delete(file);
        return stopped;

        async Task<int> EndAsync(string name, int pid, string inCommandLine) =>
            OwnProcesses.Has(data, pid, inCommandLine) ? await StopAsync(context, name, pid, inCommandLine, Signals.Terminate) : 0;
    }

    private static async Task<int> StopAsync(CliContext context, string name, int pid, string inCommandLine, int signal)
    {
        await context.Out.WriteLineAsync($"cavra: stopping {name} (process {pid}), left over from an `up` that was killed");
        Signals.Send(pid, signal);
        if (!await Signals.EndedAsync(pid, inCommandLine, Patience, context))
        {
            Signals.Send(pid, Signals.Kill);
            await Signals.EndedAsync(pid, inCommandLine, Patience, context);
        }
        return 1;
    }
}
