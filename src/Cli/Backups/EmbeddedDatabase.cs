using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Cli.Backups;

/// <summary>A connection to the PostgreSQL of a data directory. If it is stopped, it runs on a private socket until this is disposed.</summary>
internal sealed class EmbeddedDatabase(DatabaseClient client, Func<Task>? stop) : IAsyncDisposable
{
    private const string Owner = "cavra_owner";

    internal DatabaseClient Client => client;

    /// <summary>Returns the socket directory of the cluster in <paramref name="home"/>, or null if it is not running.</summary>
    internal static string? FindSocketDirectory(string home)
    {
        var pidFile = Path.Combine(home, "pgdata", "postmaster.pid");
        return File.Exists(pidFile) && File.ReadAllLines(pidFile) is [var pid, _, _, _, var socket, ..] && Directory.Exists($"/proc/{pid}")
            ? socket
            : null;
    }

    /// <summary>Creates an empty cluster in a new directory, with the options that the server uses.</summary>
    internal static async Task CreateAsync(ProgramRunner runner, string home, string user)
    {
        await runner.RunOrFailAsync(["install", "-d", "-m", "0700", "-o", user, home]);
        await runner.RunOrFailAsync(PostgresProgramLocator.AsUser(user, PostgresProgramLocator.Find("initdb"), "-D", Path.Combine(home, "pgdata"), "-U", Owner,
            "-E", "UTF8", "--locale=C.UTF-8", "--data-checksums", "--auth-local=peer", "--auth-host=reject"));
    }

    internal static async Task<EmbeddedDatabase> OpenAsync(ProgramRunner runner, string home)
    {
        var data = Path.Combine(home, "pgdata");
        var user = await runner.RunOrFailAsync(["stat", "-c", "%U", data]);
        // Peer authentication always accepts the cluster's own user, but accepts root only if root started the server.
        if (FindSocketDirectory(home) is { } running) return new(CreateClient(runner, running) with { SystemUser = user }, null);
        var version = (await File.ReadAllTextAsync(Path.Combine(data, "PG_VERSION"))).Trim();
        var control = PostgresProgramLocator.AsUser(user, PostgresProgramLocator.Find("pg_ctl", version), "-D", data, "-w", "-t", "600");
        // The socket directory has mode 0700, so only its owner and root can use the trusted login.
        var socket = Directory.CreateTempSubdirectory("cavra-pg-").FullName;
        await File.WriteAllTextAsync(Path.Combine(socket, "hba"), "local all all trust\n");
        var database = new EmbeddedDatabase(CreateClient(runner, socket), async () =>
        {
            await AdminPrograms.Uninterruptible.RunAsync([.. control, "-m", "fast", "stop"]);
            Directory.Delete(socket, recursive: true);
        });
        try
        {
            await runner.RunOrFailAsync(["chown", "-R", user, socket]);
            await runner.RunOrFailAsync(
                [.. control, "-l", $"{socket}/log", "-o", $"-c listen_addresses= -p 5432 -k '{socket}' -c hba_file='{socket}/hba'", "start"]);
            return database;
        }
        catch
        {
            await database.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (stop is not null) await stop();
    }

    private static DatabaseClient CreateClient(ProgramRunner runner, string socket) =>
        DatabaseClient.FromConnectionString(runner, $"Host=\"{socket}\";Database=cavra;Username={Owner}");
}
