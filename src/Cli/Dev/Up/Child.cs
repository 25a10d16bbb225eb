using System.Diagnostics;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Describes how to start a process of the local instance.</summary>
/// <param name="Name">The display name, such as <c>API</c> or <c>worker local-1</c>.</param>
/// <param name="Argv">The executable and its arguments.</param>
/// <param name="ErrorFile">The file that receives standard error. The process writes its own log files separately.</param>
internal sealed record ChildProgram(string Name, IReadOnlyList<string> Argv, string ErrorFile)
{
    /// <summary>Environment variables to set in addition to the inherited ones.</summary>
    internal Dictionary<string, string> Variables { get; init; } = [];
}

/// <summary>A running child process of the local instance.</summary>
internal sealed class Child : IDisposable
{
    // `setsid` ensures that Ctrl-C reaches only the supervisor, which then stops its children in order. Output goes to a file instead of a
    // pipe so that children do not block if the supervisor is killed.
    private const string Launch = "exec setsid \"$@\" >/dev/null 2>>\"$0\" </dev/null";
    private readonly Process _process;

    private Child(ChildProgram program, Process process)
    {
        Program = program;
        _process = process;
        Id = process.Id;
    }

    internal ChildProgram Program { get; }

    /// <summary>
    /// The process ID. It stays readable after disposal, because the PID file may be written while this process is being restarted.
    /// </summary>
    internal int Id { get; }

    internal bool HasExited => _process.HasExited;

    internal int ExitCode => _process.ExitCode;

    internal static Child Start(ChildProgram program)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", Launch, program.ErrorFile, .. program.Argv]) { UseShellExecute = false };
        foreach (var (name, value) in program.Variables) start.Environment[name] = value;
        return new Child(program, Process.Start(start) ?? throw new InvalidOperationException("the shell did not start"));
    }

    internal Task ExitAsync(CancellationToken cancellationToken) => _process.WaitForExitAsync(cancellationToken);

    /// <summary>
    /// Sends SIGTERM and waits for the process to exit. Sends a second SIGTERM after half of the timeout, which tells a worker to abandon
    /// its remaining work, and SIGKILL when the timeout expires.
    /// </summary>
    /// <returns>True if the process exited without being killed.</returns>
    internal async Task<bool> StopAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        if (_process.HasExited) return true;
        for (var asked = 0; asked < 2; asked++)
        {
            Signals.Send(Id, Signals.Terminate);
            if (await EndedAsync(patience / 2, cancellationToken)) return true;
        }
        Signals.Send(Id, Signals.Kill);
        await _process.WaitForExitAsync(CancellationToken.None);
        return false;
    }

    /// <summary>Returns the last lines of standard error, omitting stack trace lines.</summary>
    internal IReadOnlyList<string> LastWords(int lines = 12)
    {
        try
        {
            return [.. File.ReadLines(Program.ErrorFile).Where(line => !line.StartsWith("   at ", StringComparison.Ordinal)).TakeLast(lines)];
        }
        catch (IOException)
        {
            return [];
        }
    }

    private async Task<bool> EndedAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bound.CancelAfter(patience);
        try
        {
            await _process.WaitForExitAsync(bound.Token);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _process.Dispose();
}
