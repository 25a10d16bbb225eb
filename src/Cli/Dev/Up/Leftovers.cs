using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>What a supervisor that was killed left running. Ids in the file only count when the process works for this data directory.</summary>
internal static class Leftovers
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <summary>Stops it all and removes the files; the caller holds the lock, so nobody else supervises them.</summary>
    /// <returns>How many processes were stopped.</returns>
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
            // API hosts stop first because they call the silos. The process that holds the database is listed after the silos.
            foreach (var silo in pids.Hosts)
                stopped += await EndAsync("silo", silo, "Cavra.Actors.Silo");
            stopped += await EndAsync("Redis", pids.Redis, "redis-server");
            if (OwnProcesses.HasServer(data, pids.Postgres))
                stopped += await StopAsync(context, "PostgreSQL", pids.Postgres, "postgres", Signals.Interrupt);
        }
        // Of an `up` that was killed while it started: the server came after the file was written, and its host ended before it could stop it.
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
