using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Credentials.Memory;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Runs git with limits on time, output size and file size. Git ignores the machine's system and user configuration, never prompts, runs no
/// hooks, and uses only HTTPS and SSH.
/// </summary>
/// <param name="homeDirectory">A directory that is dedicated to this git process.</param>
internal sealed class GitProcessRunner(string homeDirectory)
{
    private const int MaxOutputBytes = 16 << 20;
    private const int MaxStderrBytes = 4096;
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(2);

    // Git runs through a shell that reads the secret from standard input, so the secret never appears in an argument or a file. `ulimit`
    // limits files to 1 GiB.
    private const string FileSizeLimitPrefix = "ulimit -f 2097152 && ";
    private const string AnonymousScript = FileSizeLimitPrefix + "exec \"$@\" </dev/null";
    private const string TokenScript = FileSizeLimitPrefix + "IFS= read -r CAVRA_GIT_SECRET; export CAVRA_GIT_SECRET; exec \"$@\" </dev/null";

    // Kill and reap ssh-agent, which is a child of this shell and would outlive it. A server that also runs a worker inherits orphaned
    // processes but does not track them. The shell reaps any exited child while it waits for `sleep`, so the PID of ssh-agent is released.
    private const string SshKeyScript = FileSizeLimitPrefix + "ssh-add -q - && \"$@\" </dev/null; code=$?; kill \"$SSH_AGENT_PID\"; "
        + "n=0; while [ $n -lt 100 ] && kill -0 \"$SSH_AGENT_PID\" 2>/dev/null; do sleep 0.05; n=$((n + 1)); done; exit $code";

    private static readonly string[] CommonArguments =
    [
        "-c", "core.hooksPath=/dev/null", "-c", "core.fsmonitor=false", "-c", "core.autocrlf=false", "-c", "submodule.recurse=false",
        "-c", "http.followRedirects=false", "-c", "fetch.recurseSubmodules=false",
        "-c", "transfer.fsckObjects=true", "-c", "fetch.fsckObjects=true", "-c", "gc.autoDetach=false", "-c", "advice.detachedHead=false",
        "-c", "credential.helper=", "-c", $"credential.helper={CredentialHelper}",

        // Old tools wrote these harmless defects into the history of many repositories.
        "-c", "fetch.fsck.zeroPaddedFilemode=ignore", "-c", "fetch.fsck.badTimezone=ignore", "-c", "fetch.fsck.missingSpaceBeforeDate=ignore",
    ];

    // If the secret is only a token, the user name comes from CAVRA_GIT_USER.
    private const string CredentialHelper =
        "!f() { test \"$1\" = get && test -n \"$CAVRA_GIT_SECRET\" || exit 0; "
        + "case \"$CAVRA_GIT_SECRET\" in *:*) ;; *) CAVRA_GIT_SECRET=\"$CAVRA_GIT_USER:$CAVRA_GIT_SECRET\";; esac; "
        + "printf 'username=%s\\npassword=%s\\n' \"${CAVRA_GIT_SECRET%%:*}\" \"${CAVRA_GIT_SECRET#*:}\"; }; f";

    /// <summary>Runs git and returns its standard output.</summary>
    /// <param name="access">How to reach the repository, or null for a command that needs no network.</param>
    /// <exception cref="SourceException">Git failed, timed out or produced too much output.</exception>
    public Task<string> RunGitAsync(GitRemoteAccess? access, IEnumerable<string> arguments, CancellationToken cancellationToken) =>
        RunProgramAsync(access, ["git", .. CommonArguments, .. access?.ConfigArguments ?? [], .. arguments], cancellationToken);

    /// <summary>Runs a command on the repository's SSH server and returns its standard output.</summary>
    /// <exception cref="SourceException">The command failed, timed out or produced too much output.</exception>
    public Task<string> RunSshAsync(GitRemoteAccess access, string remoteCommand, CancellationToken cancellationToken)
    {
        var destination = access.Address.User is { } user ? $"{user}@{access.Address.Host}" : access.Address.Host;
        return RunProgramAsync(access, ["sh", "-c", $"exec {access.SshCommand} \"$@\"", "sh", "--", destination, remoteCommand], cancellationToken);
    }

    private async Task<string> RunProgramAsync(GitRemoteAccess? access, string[] program, CancellationToken cancellationToken)
    {
        var script = access?.Secret is null ? AnonymousScript : access.Address.IsSsh ? SshKeyScript : TokenScript;
        string[] command = ["sh", "-c", script, "sh", .. program];
        if (script == SshKeyScript) command = ["ssh-agent", .. command];
        var startInfo = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = homeDirectory,
        };
        SetEnvironment(startInfo, access);
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(CommandTimeout);
        using var process = StartProcess(startInfo);
        try
        {
            var stderrTask = ReadTruncatedAsync(process.StandardError.BaseStream, MaxStderrBytes, timeoutSource.Token);
            await WriteSecretToStdinAsync(process, access?.Secret, timeoutSource.Token);
            var output = await ReadOutputWithLimitAsync(process.StandardOutput.BaseStream, timeoutSource.Token);
            await process.WaitForExitAsync(timeoutSource.Token);
            return process.ExitCode == 0
                ? output
                : throw new SourceException("repository_unreachable", FormatGitError(await stderrTask, process.ExitCode));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new SourceException("repository_unreachable", $"git timed out after {CommandTimeout.TotalMinutes:0} minutes.");
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }

    private static Process StartProcess(ProcessStartInfo startInfo)
    {
        try
        {
            return Process.Start(startInfo)!;
        }
        catch (Win32Exception e)
        {
            throw new SourceException("git_missing", $"This server cannot run {startInfo.FileName}: {e.Message}. Install git and an OpenSSH client.");
        }
    }

    private void SetEnvironment(ProcessStartInfo startInfo, GitRemoteAccess? access)
    {
        // Git inherits only the search path and this machine's CA certificate locations.
        string[] inheritedNames = ["PATH", "SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO"];
        var inherited = inheritedNames.Select(name => (name, Value: startInfo.Environment.TryGetValue(name, out var value) ? value : null)).ToList();
        startInfo.Environment.Clear();
        foreach (var (name, value) in inherited)
        {
            if (value is not null) startInfo.Environment[name] = value;
        }

        startInfo.Environment["HOME"] = homeDirectory;
        startInfo.Environment["GNUPGHOME"] = Path.Combine(homeDirectory, "gnupg");
        startInfo.Environment["LC_ALL"] = "C";
        startInfo.Environment["GIT_CONFIG_NOSYSTEM"] = "1";
        startInfo.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        startInfo.Environment["GIT_TERMINAL_PROMPT"] = "0";
        startInfo.Environment["GIT_LITERAL_PATHSPECS"] = "1";
        // The data directory may be inside another repository, whose configuration must not apply.
        startInfo.Environment["GIT_CEILING_DIRECTORIES"] = Path.GetDirectoryName(homeDirectory);
        // A partial clone fetches missing objects on demand. Without checked access, it must not connect.
        startInfo.Environment["GIT_ALLOW_PROTOCOL"] = access is null ? "none" : access.Address.IsSsh ? "ssh" : "https";
        startInfo.Environment["CAVRA_GIT_USER"] = access?.TokenUser;
        if (access?.SshCommand is { } ssh) startInfo.Environment["GIT_SSH_COMMAND"] = ssh;
    }

    private static async Task WriteSecretToStdinAsync(Process process, SecretBuffer? secret, CancellationToken cancellationToken)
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

    private static async Task<string> ReadOutputWithLimitAsync(Stream stream, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            if (bytes.Length + count > MaxOutputBytes)
                throw new SourceException("repository_too_large", "The repository has too many files. Specify a smaller folder.");
            await bytes.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static async Task<string> ReadTruncatedAsync(Stream stream, int maxBytes, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[4096];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            await bytes.WriteAsync(buffer.AsMemory(0, (int)Math.Min(count, maxBytes - bytes.Length)), cancellationToken);
        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    private static string FormatGitError(string stderr, int exitCode)
    {
        const int MaxLines = 3;
        const int MaxLength = 300;
        if (stderr.Contains("Host key verification failed", StringComparison.Ordinal))
            return "The Git server's host key does not match any of the host keys configured for this repository.";
        // Drop the generic advice that git prints after the error.
        var errorText = stderr.Split("\nPlease make sure you have the correct access rights")[0];
        var lines = errorText.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(l => !l.StartsWith("warning:", StringComparison.Ordinal)).TakeLast(MaxLines);
        var text = new string([.. string.Join(' ', lines).Where(c => !char.IsControl(c)).Take(MaxLength)]);
        return text.Length == 0 ? $"git exited with code {exitCode}." : text;
    }
}
