using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>The folder and environment in which a row's programs run. They see none of the machine's logins or settings.</summary>
internal sealed record FeatureWorkspace(FeatureLab Lab, string Folder, int Size)
{
    /// <summary>The functions of setups, checks and plain tools.</summary>
    internal const string Functions = """
        ssh() { command ssh -F "$SSH_CONFIG" "$@"; }
        scp() { command scp -F "$SSH_CONFIG" "$@"; }
        as_admin() { CAVRA_TOKEN=$ADMIN_TOKEN "$@"; }
        as_colleague() { CAVRA_TOKEN=$COLLEAGUE_TOKEN "$@"; }
        postgres_admin() { psql -XqAt -v ON_ERROR_STOP=1 -U owner "$@"; }
        mariadb_admin() { MYSQL_PWD= mariadb --no-defaults -h localhost --protocol socket -S "$MARIADB_SOCKET" -u app --local-infile -N shop "$@"; }
        has_tokens() { grep -aoE 'item[0-9]+x[0-9]{6}' | awk '!seen[$0]++' | cmp - tokens; }

        """;

    private const int MaxQuotedLength = 1000;
    private static readonly TimeSpan ScriptTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A command that goes before each program that <see cref="Start"/> starts for Cavra.</summary>
    internal string[] Launcher { get; init; } = [];

    internal string Read(string name) => File.ReadAllText(Path.Combine(Folder, name));

    /// <summary>Returns the end of a file, for an error message.</summary>
    internal string ReadEnd(string name) => KeepEnd(Read(name));

    internal void WriteOutput(string text) => File.WriteAllText(Path.Combine(Folder, "out"), text);

    /// <summary>Starts a program with pipes for its input, output and errors.</summary>
    /// <param name="hasKeys">Whether it gets the targets' keys. Cavra's clients get none, so a call that bypasses Cavra fails.</param>
    internal Process Start(bool hasKeys, params string[] command)
    {
        // Unlike Process.Start, env searches the new PATH.
        var startInfo = new ProcessStartInfo("/usr/bin/env", hasKeys ? command : [.. Launcher, .. command])
        {
            WorkingDirectory = Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        startInfo.Environment.Clear();
        startInfo.Environment["DOTNET_ROOT"] = Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory());
        startInfo.Environment["N"] = Size.ToString(CultureInfo.InvariantCulture);
        foreach (var (name, value) in hasKeys ? Lab.Variables.Concat(Lab.Keys) : Lab.Variables)
            startInfo.Environment[name] = value;
        return Process.Start(startInfo)!;
    }

    /// <summary>Runs a script that is not timed, and throws if it fails.</summary>
    internal async Task RunAsync(string purpose, string script, CancellationToken cancellationToken)
    {
        var (isSuccess, log) = await TryRunAsync(script, cancellationToken);
        if (!isSuccess)
            throw new InvalidOperationException($"the {purpose} failed: {log}");
    }

    internal async Task<(bool IsSuccess, string Log)> TryRunAsync(string script, CancellationToken cancellationToken)
    {
        using var shell = Start(hasKeys: true, "bash", "-euo", "pipefail", "-c", $"exec 2>&1 </dev/null\n{Functions}{script}");
        try
        {
            var log = await shell.StandardOutput.ReadToEndAsync(cancellationToken).WaitAsync(ScriptTimeout, cancellationToken);
            await shell.WaitForExitAsync(cancellationToken);
            return (shell.ExitCode == 0, KeepEnd(log));
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    private static string KeepEnd(string text) => text[Math.Max(0, text.Length - MaxQuotedLength)..].Trim();
}
