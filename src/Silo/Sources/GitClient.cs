using Cavra.Actors.Application.Sources;
using Cavra.Actors.Installation.Processes;

namespace Cavra.Actors.Silo.Sources;

/// <summary>
/// Runs git with limits on time, output size and file size. Git ignores the machine's system and user configuration, never prompts, runs no
/// hooks, and uses only HTTPS and SSH.
/// </summary>
/// <param name="homeDirectory">A directory that is dedicated to this git process.</param>
internal sealed class GitClient(string homeDirectory)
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
        var script = access switch
        {
            null or { Secret: null } => AnonymousScript,
            { Address.IsSsh: true } => SshKeyScript,
            _ => TokenScript,
        };
        string[] command = ["sh", "-c", script, "sh", .. program];
        if (script == SshKeyScript) command = ["ssh-agent", .. command];
        var runner = new ProgramRunner(cancellationToken, CommandTimeout)
        {
            WorkingDirectory = homeDirectory,
            // Git inherits only the search path and this machine's CA certificate locations.
            ShouldInherit = name => name is "PATH" or "SSL_CERT_FILE" or "SSL_CERT_DIR" or "GIT_SSL_CAINFO" or "GIT_SSL_CAPATH",
            Variables = CreateVariables(access),
            MaxOutputBytes = MaxOutputBytes,
            MaxErrorBytes = MaxStderrBytes,
        };
        ReadOnlyMemory<byte>[] input = access?.Secret is { } secret ? [secret.Memory, "\n"u8.ToArray()] : [];
        var result = await runner.RunWithBytesAsync(command, input);
        if (!result.IsSuccess) throw CreateFailure(command[0], result);
        return Encoding.UTF8.GetString(result.OutputBytes);
    }

    private Dictionary<string, string?> CreateVariables(GitRemoteAccess? access) => new(StringComparer.Ordinal)
    {
        ["HOME"] = homeDirectory,
        ["GNUPGHOME"] = Path.Combine(homeDirectory, "gnupg"),
        ["LC_ALL"] = "C",
        ["GIT_CONFIG_NOSYSTEM"] = "1",
        ["GIT_CONFIG_GLOBAL"] = "/dev/null",
        ["GIT_TERMINAL_PROMPT"] = "0",
        ["GIT_LITERAL_PATHSPECS"] = "1",
        // The data directory may be inside another repository, whose configuration must not apply.
        ["GIT_CEILING_DIRECTORIES"] = Path.GetDirectoryName(homeDirectory),
        // A partial clone fetches missing objects on demand. Without checked access, it must not connect.
        ["GIT_ALLOW_PROTOCOL"] = access switch
        {
            null => "none",
            { Address.IsSsh: true } => "ssh",
            _ => "https",
        },
        ["CAVRA_GIT_USER"] = access?.TokenUser,
        ["GIT_SSH_COMMAND"] = access?.SshCommand,
    };

    private static SourceException CreateFailure(string program, ProgramResult result) => result.Outcome switch
    {
        ProgramOutcome.NotStarted => new("git_missing", $"This server cannot run {program}: {result.Error}. Install git and an OpenSSH client."),
        ProgramOutcome.TimedOut => new("repository_unreachable", $"git timed out after {CommandTimeout.TotalMinutes:0} minutes."),
        ProgramOutcome.OutputTooLarge => new("repository_too_large", "The repository has too many files. Specify a smaller folder."),
        _ => new("repository_unreachable", FormatGitError(result.Error, result.ExitCode)),
    };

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
