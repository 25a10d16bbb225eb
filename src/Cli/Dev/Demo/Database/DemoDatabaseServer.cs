using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Backups;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Dev.Demo.Database;

/// <summary>A PostgreSQL server on a loopback port. Its contents are discarded when it stops.</summary>
internal sealed record DemoDatabaseServer(string Folder, int Port)
{
    private const string FolderPrefix = "cavra-demo-db-";

    private static readonly ProgramRunner Runner = AdminPrograms.CreateRunner(CancellationToken.None, TimeSpan.FromMinutes(2));

    // PostgreSQL refuses to run as root.
    private static string? User => Environment.IsPrivilegedProcess ? "postgres" : null;

    /// <summary>Replaces any earlier server with an empty one.</summary>
    internal static async Task<DemoDatabaseServer> StartAsync(CliContext context, DataDirectory data)
    {
        await TryStopAsync(context, data);
        var folder = Directory.CreateTempSubdirectory(FolderPrefix).FullName;
        File.CreateSymbolicLink(data.DemoDatabaseLink, folder);
        if (User is not null)
            await Runner.RunOrFailAsync(["chown", User, folder]);
        await Runner.RunOrFailAsync(CreateCommand(
            "initdb", "-D", folder, "-U", "postgres", "-E", "UTF8", "--auth-local=trust", "--auth-host=scram-sha-256", "--no-sync"));
        var port = FindFreePort();
        await Runner.RunOrFailAsync(CreateCommand(
            "pg_ctl", "start", "-D", folder, "-l", Path.Combine(folder, "log"), "-o", $"-h 127.0.0.1 -p {port} -k {ShellQuoting.Quote(folder)} -B 16MB"));
        return new(folder, port);
    }

    /// <summary>Stops the server and deletes its files. An error is printed, so that it cannot keep the instance from stopping.</summary>
    internal static async Task TryStopAsync(CliContext context, DataDirectory data)
    {
        try
        {
            if (new FileInfo(data.DemoDatabaseLink).LinkTarget is not { } folder)
                return;
            if (Path.GetFileName(folder).StartsWith(FolderPrefix, StringComparison.Ordinal) && Directory.Exists(folder))
            {
                await Runner.RunAsync(CreateCommand("pg_ctl", "stop", "-D", folder, "-m", "immediate"));
                Directory.Delete(folder, recursive: true);
            }

            File.Delete(data.DemoDatabaseLink);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            await context.Error.WriteLineAsync($"cavra: could not remove the demo database: {error.Message}");
        }
    }

    internal Task RunScriptAsync(string script) => Runner.RunOrFailAsync(
        CreateCommand("psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-h", Folder, "-p", $"{Port}", "-U", "postgres"), script);

    private static string[] CreateCommand(string program, params string[] arguments) =>
        PostgresProgramLocator.AsUser(User, [PostgresProgramLocator.Find(program), .. arguments]);

    private static int FindFreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
