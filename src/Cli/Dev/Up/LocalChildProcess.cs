using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Describes how to start a process of the local instance.</summary>
/// <param name="Name">The display name, such as <c>API</c> or <c>worker local-1</c>.</param>
/// <param name="Argv">The executable and its arguments.</param>
/// <param name="ErrorFile">The file that receives standard error. The process writes its own log files separately.</param>
internal sealed record ChildProgramStartInfo(string Name, IReadOnlyList<string> Argv, string ErrorFile)
{
    /// <summary>Environment variables to set in addition to the inherited ones.</summary>
    internal Dictionary<string, string> Variables { get; init; } = [];
}

/// <summary>A running child process of the local instance.</summary>
internal sealed class LocalChildProcess : IDisposable
{
    // `setsid` ensures that Ctrl-C reaches only the supervisor, which then stops its children in order. Output goes to a file instead of a
    // pipe so that children do not block if the supervisor is killed.
    private const string LaunchScript = "exec setsid \"$@\" >/dev/null 2>>\"$0\" </dev/null";
    private readonly Process _process;
    private readonly long _earlierErrorBytes;

    private LocalChildProcess(ChildProgramStartInfo program, Process process, long earlierErrorBytes)
    {
        _earlierErrorBytes = earlierErrorBytes;
        Program = program;
        _process = process;
        Id = process.Id;
    }

    internal ChildProgramStartInfo Program { get; }

    /// <summary>
    /// The process ID. It stays readable after disposal, because the PID file may be written while this process is being restarted.
    /// </summary>
    internal int Id { get; }

    internal bool HasExited => _process.HasExited;

    internal int ExitCode => _process.ExitCode;

    internal static LocalChildProcess Start(ChildProgramStartInfo program)
    {
        var startInfo = new ProcessStartInfo("/bin/sh", ["-c", LaunchScript, program.ErrorFile, .. program.Argv]) { UseShellExecute = false };
        foreach (var (name, value) in program.Variables) startInfo.Environment[name] = value;
        var earlierErrorBytes = new FileInfo(program.ErrorFile) is { Exists: true } errors ? errors.Length : 0;
        return new(program, Process.Start(startInfo) ?? throw new InvalidOperationException("the shell did not start"), earlierErrorBytes);
    }

    internal Task WaitForExitAsync(CancellationToken cancellationToken) => _process.WaitForExitAsync(cancellationToken);

    /// <summary>
    /// Sends SIGTERM and waits for the process to exit. Sends a second SIGTERM after half of the timeout, which tells a worker to abandon
    /// its remaining work, and SIGKILL when the timeout expires.
    /// </summary>
    /// <returns>True if the process exited without being killed.</returns>
    internal async Task<bool> StopAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (_process.HasExited) return true;
        for (var attempt = 0; attempt < 2; attempt++)
        {
            PosixProcessHelper.SendSignal(Id, PosixProcessHelper.SigTerm);
            if (await TryWaitForExitAsync(timeout / 2, cancellationToken)) return true;
        }
        PosixProcessHelper.SendSignal(Id, PosixProcessHelper.SigKill);
        await _process.WaitForExitAsync(CancellationToken.None);
        return false;
    }

    /// <summary>Returns the last lines that this process wrote to standard error, omitting stack trace lines.</summary>
    internal IReadOnlyList<string> ReadStderrTail(int lines = 12)
    {
        try
        {
            using var errors = File.OpenText(Program.ErrorFile);
            errors.BaseStream.Position = _earlierErrorBytes;
            return [.. ReadLines(errors).Where(line => !line.StartsWith("   at ", StringComparison.Ordinal)).TakeLast(lines)];
        }
        catch (IOException)
        {
            return [];
        }

        static IEnumerable<string> ReadLines(TextReader reader)
        {
            while (reader.ReadLine() is { } line) yield return line;
        }
    }

    private async Task<bool> TryWaitForExitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutSource.CancelAfter(timeout);
        try
        {
            await _process.WaitForExitAsync(timeoutSource.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _process.Dispose();
}
