using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Runs git with limits on time, output size and file size. Git ignores the machine's system and user configuration, never prompts, runs no
/// hooks, and uses only HTTPS and SSH.
/// </summary>
/// <param name="home">A directory that is dedicated to this git process.</param>
internal sealed class GitCommand(string home)
{
    private const int MaxOutput = 4 << 20;
    private const int MaxError = 4096;
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(2);

    // Git runs through a shell that reads the secret from standard input, so the secret never appears in an argument or a file. `ulimit`
    // limits files to 1 GiB.
    private const string Bounded = "ulimit -f 2097152 && ";
    private const string Plain = Bounded + "exec \"$@\" </dev/null";
    private const string WithToken = Bounded + "IFS= read -r CAVRA_GIT_SECRET; export CAVRA_GIT_SECRET; exec \"$@\" </dev/null";

    // Kill and reap ssh-agent, which is a child of this shell and would outlive it. A server that also runs a worker inherits orphaned
    // processes but does not track them. The shell reaps any exited child while it waits for `sleep`, so the PID of ssh-agent is released.
    private const string WithKey = Bounded + "ssh-add -q - && \"$@\" </dev/null; code=$?; kill \"$SSH_AGENT_PID\"; "
        + "n=0; while [ $n -lt 100 ] && kill -0 \"$SSH_AGENT_PID\" 2>/dev/null; do sleep 0.05; n=$((n + 1)); done; exit $code";

    private static readonly string[] Common =
    [
        "-c", "core.hooksPath=/dev/null", "-c", "core.fsmonitor=false", "-c", "core.autocrlf=false", "-c", "submodule.recurse=false",
        "-c", "protocol.allow=never", "-c", "protocol.https.allow=always", "-c", "protocol.ssh.allow=always", "-c", "http.followRedirects=false",
        "-c", "transfer.fsckObjects=true", "-c", "fetch.fsckObjects=true", "-c", "gc.autoDetach=false", "-c", "advice.detachedHead=false",
        "-c", "credential.helper=", "-c", $"credential.helper={Helper}",
    ];

    // If the secret is only a token, use `git` as the user name. Git servers require a name but accept any.
    private const string Helper =
        "!f() { test \"$1\" = get && test -n \"$CAVRA_GIT_SECRET\" || exit 0; "
        + "case \"$CAVRA_GIT_SECRET\" in *:*) ;; *) CAVRA_GIT_SECRET=\"git:$CAVRA_GIT_SECRET\";; esac; "
        + "printf 'username=%s\\npassword=%s\\n' \"${CAVRA_GIT_SECRET%%:*}\" \"${CAVRA_GIT_SECRET#*:}\"; }; f";

    /// <summary>Runs git and returns its standard output.</summary>
    /// <param name="access">How to reach the repository, or null for a command that needs no network.</param>
    /// <exception cref="SourceException">Git failed, timed out or produced too much output.</exception>
    public async Task<string> Run(GitAccess? access, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        var script = access?.Secret is null ? Plain : access.IsSsh ? WithKey : WithToken;
        string[] command = ["sh", "-c", script, "sh", "git", .. Common, .. access?.Settings ?? [], .. arguments];
        if (script == WithKey) command = ["ssh-agent", .. command];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = home,
        };
        SetEnvironment(start, access);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Longest);
        using var process = Start(start);
        try
        {
            var errors = ReadStart(process.StandardError.BaseStream, MaxError, limit.Token);
            await Tell(process, access?.Secret, limit.Token);
            var output = await ReadWhole(process.StandardOutput.BaseStream, limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return process.ExitCode == 0 ? output : throw new SourceException("repository_unreachable", Explain(await errors, process.ExitCode));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new SourceException("repository_unreachable", $"git timed out after {Longest.TotalMinutes:0} minutes.");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new SourceException("git_missing", $"This server cannot run {start.FileName}: {e.Message}. Install git and an OpenSSH client.");
        }
    }

    private void SetEnvironment(ProcessStartInfo start, GitAccess? access)
    {
        // Git inherits only the search path and this machine's CA certificate locations.
        string[] kept = ["PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO"];
        var own = kept.Select(name => (name, Value: start.Environment.TryGetValue(name, out var value) ? value : null)).ToList();
        start.Environment.Clear();
        foreach (var (name, value) in own)
        {
            if (value is not null) start.Environment[name] = value;
        }

        start.Environment["HOME"] = home;
        start.Environment["GNUPGHOME"] = Path.Combine(home, "gnupg");
        start.Environment["LC_ALL"] = "C";
        start.Environment["GIT_CONFIG_NOSYSTEM"] = "1";
        start.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        start.Environment["GIT_TERMINAL_PROMPT"] = "0";
        start.Environment["GIT_LITERAL_PATHSPECS"] = "1";
        if (access?.SshCommand is { } ssh) start.Environment["GIT_SSH_COMMAND"] = ssh;
    }

    private static async Task Tell(Process process, SecretBuffer? secret, CancellationToken cancellationToken)
    {
        try
        {
            if (secret is not null)
            {
                await process.StandardInput.BaseStream.WriteAsync(secret.Memory, cancellationToken);
                await process.StandardInput.BaseStream.WriteAsync("\n"u8.ToArray(), cancellationToken);
            }

            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The process exited before reading its input. Its error output explains why.
        }
    }

    private static async Task<string> ReadWhole(Stream stream, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            if (bytes.Length + count > MaxOutput)
                throw new SourceException("repository_too_large", "The repository has too many files. Specify a smaller folder.");
            await bytes.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static async Task<string> ReadStart(Stream stream, int most, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[4096];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            await bytes.WriteAsync(buffer.AsMemory(0, (int)Math.Min(count, most - bytes.Length)), cancellationToken);
        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static string Explain(string errors, int exitCode)
    {
        const int MostLines = 3;
        const int MostLetters = 300;
        if (errors.Contains("Host key verification failed", StringComparison.Ordinal))
            return "The Git server's host key does not match any of the host keys configured for this repository.";
        // Drop the generic advice that git prints after the error.
        var told = errors.Split("\nPlease make sure you have the correct access rights")[0];
        var lines = told.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(l => !l.StartsWith("warning:", StringComparison.Ordinal)).TakeLast(MostLines);
        var text = new string([.. string.Join(' ', lines).Where(c => !char.IsControl(c)).Take(MostLetters)]);
        return text.Length == 0 ? $"git exited with code {exitCode}." : text;
    }
}
