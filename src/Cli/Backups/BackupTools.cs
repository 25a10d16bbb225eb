using System.ComponentModel;
using System.Diagnostics;

namespace Cavra.Actors.Cli.Backups;

/// <summary>Runs the system and PostgreSQL programs that backups need. They have no timeout, because their duration depends on the data.</summary>
internal sealed class BackupTools(CancellationToken cancellationToken)
{
    private const string PostgresRoot = "/usr/lib/postgresql";

    /// <summary>Tools for cleanup, which must also run after Ctrl-C.</summary>
    internal static BackupTools Uninterruptible { get; } = new(CancellationToken.None);

    /// <summary>Returns the path of a PostgreSQL program of the given major version, or else of the newest installed one.</summary>
    internal static string FindPostgresProgram(string name, string? majorVersion = null)
    {
        var versions = Directory.Exists(PostgresRoot) ? Directory.GetDirectories(PostgresRoot).Select(Path.GetFileName) : [];
        return versions.OrderByDescending(version => version == majorVersion).ThenByDescending(version => version?.PadLeft(4), StringComparer.Ordinal)
            .Select(version => $"{PostgresRoot}/{version}/bin/{name}").FirstOrDefault(File.Exists) ?? name;
    }

    internal static string[] AsUser(string? user, params string[] argv) =>
        user is null || user == Environment.UserName ? argv : ["setpriv", "--reuid", user, "--regid", "65534", "--clear-groups", "--", .. argv];

    internal async Task<string> RunAsync(string[] argv, string input = "", IReadOnlyDictionary<string, string>? variables = null)
    {
        var (exitCode, output, error) = await TryRunAsync(argv, input, variables);
        var program = Path.GetFileName(Array.Find(argv, argument => argument.StartsWith(PostgresRoot, StringComparison.Ordinal)) ?? argv[0]);
        return exitCode == 0 ? output : throw new CliFailureException($"{program} failed: {error}");
    }

    internal async Task<(int ExitCode, string Output, string Error)> TryRunAsync(
        string[] argv, string input = "", IReadOnlyDictionary<string, string>? variables = null)
    {
        var start = new ProcessStartInfo(argv[0], argv.Skip(1))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        // The caller's libpq settings must not redirect a command to another database.
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("PG", StringComparison.Ordinal)).ToList())
            start.Environment.Remove(name);
        start.Environment["LC_ALL"] = "C.UTF-8";
        foreach (var (name, value) in variables ?? ImmutableDictionary<string, string>.Empty) start.Environment[name] = value;
        try
        {
            using var process = Process.Start(start)!;
            await using var registration = cancellationToken.Register(() => process.Kill());
            var output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
            var error = process.StandardError.ReadToEndAsync(CancellationToken.None);
            await WriteInputAsync(process, input);
            await process.WaitForExitAsync(CancellationToken.None);
            if (process.ExitCode != 0) cancellationToken.ThrowIfCancellationRequested();
            return (process.ExitCode, (await output).Trim(), (await error).Trim());
        }
        catch (Win32Exception)
        {
            return (127, "", $"{argv[0]} is not installed. PostgreSQL's programs are in the package postgresql-client.");
        }
    }

    private static async Task WriteInputAsync(Process process, string input)
    {
        try
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program has already exited, and its error output says why.
        }
    }
}
