using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cavra.Actors.Installation.Processes;

/// <summary>
/// Runs short-lived programs to their end, without a shell. Secrets go through standard input or the environment, never arguments.
/// </summary>
/// <param name="CancellationToken">Kills the running program and its children.</param>
/// <param name="Timeout">The time after which they are killed, or null for programs whose duration depends on the data.</param>
public sealed record ProgramRunner(CancellationToken CancellationToken, TimeSpan? Timeout = null)
{
    private const int BufferBytes = 16 * 1024;
    private static readonly TimeSpan ErrorDrainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KillTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The directory of this process by default.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>Selects by name the environment variables of this process that programs receive. All by default.</summary>
    public Func<string, bool> ShouldInherit { get; init; } = _ => true;

    /// <summary>Environment variables to set, or to remove if the value is null.</summary>
    public IReadOnlyDictionary<string, string?> Variables { get; init; } = ImmutableDictionary<string, string?>.Empty;

    /// <summary>A program that writes more to standard output is killed.</summary>
    public int MaxOutputBytes { get; init; } = 16 << 20;

    /// <summary>The rest of standard error is discarded.</summary>
    public int MaxErrorBytes { get; init; } = 1 << 20;

    /// <summary>Whether programs write directly to the standard error of this process.</summary>
    public bool ShouldShowErrors { get; init; }

    /// <summary>
    /// Whether SIGTERM or SIGINT to this process also kills the program. Use it for long commands that run before Cavra installs its signal
    /// handlers.
    /// </summary>
    public bool ShouldKillOnSignal { get; init; }

    /// <param name="variables">Additions to <see cref="Variables"/> for this program.</param>
    public Task<ProgramResult> RunAsync(IReadOnlyList<string> command, string input = "", IReadOnlyDictionary<string, string?>? variables = null) =>
        RunProcessAsync(CreateStartInfo(command, variables), [Encoding.UTF8.GetBytes(input)]);

    /// <param name="input">The parts of standard input. They are not copied, so a secret stays in its locked memory.</param>
    public Task<ProgramResult> RunWithBytesAsync(IReadOnlyList<string> command, ReadOnlyMemory<byte>[] input) =>
        RunProcessAsync(CreateStartInfo(command, variables: null), input);

    private ProcessStartInfo CreateStartInfo(IReadOnlyList<string> command, IReadOnlyDictionary<string, string?>? variables)
    {
        var start = new ProcessStartInfo(command[0], command.Skip(1))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = !ShouldShowErrors,
            WorkingDirectory = WorkingDirectory,
        };
        var hiddenNames = start.Environment.Keys.Where(name => !ShouldInherit(name)).ToList();
        foreach (var name in hiddenNames) start.Environment.Remove(name);
        foreach (var (name, value) in Variables.Concat(variables ?? ImmutableDictionary<string, string?>.Empty))
        {
            if (value is null) start.Environment.Remove(name);
            else start.Environment[name] = value;
        }

        return start;
    }

    private async Task<ProgramResult> RunProcessAsync(ProcessStartInfo start, ReadOnlyMemory<byte>[] input)
    {
        CancellationToken.ThrowIfCancellationRequested();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(CancellationToken);
        if (Timeout is { } timeout) deadline.CancelAfter(timeout);
        using var process = new Process { StartInfo = start };
        try
        {
            process.Start();
        }
        catch (Win32Exception error)
        {
            return ProgramResult.ForStartFailure(error.Message);
        }

        using var onTerminate = RegisterKill(PosixSignal.SIGTERM, process);
        using var onInterrupt = RegisterKill(PosixSignal.SIGINT, process);
        var writing = WriteInputAsync(process, input, deadline.Token);
        try
        {
            return await ReadResultAsync(process, deadline);
        }
        catch (OperationCanceledException)
        {
            CancellationToken.ThrowIfCancellationRequested();
            return ProgramResult.ForTimeout();
        }
        finally
        {
            await StopAsync(process);
            await deadline.CancelAsync();
            // The caller may free the input as soon as this method returns.
            await writing;
        }
    }

    private async Task<ProgramResult> ReadResultAsync(Process process, CancellationTokenSource deadline)
    {
        var readingError = ReadErrorAsync(process, deadline.Token);
        // On Windows, a pending read of a pipe may ignore its token.
        var output = await ReadOutputAsync(process, deadline.Token).WaitAsync(deadline.Token);
        if (output is null) return ProgramResult.ForOutputLimit(MaxOutputBytes);
        await process.WaitForExitAsync(deadline.Token);
        if (process.ExitCode == 0)
        {
            // A daemon that the program started, such as an SSH control master, may keep standard error open.
            deadline.CancelAfter(ErrorDrainTimeout);
            return new(ProgramOutcome.Exited, 0, output, await readingError);
        }

        var error = await readingError;
        // Ctrl-C also reaches the program, which may exit first.
        CancellationToken.ThrowIfCancellationRequested();
        return new(ProgramOutcome.Exited, process.ExitCode, output, error);
    }

    /// <summary>Returns null as soon as the output exceeds its limit.</summary>
    private async Task<byte[]?> ReadOutputAsync(Process process, CancellationToken cancellationToken)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[BufferBytes];
        while (await process.StandardOutput.BaseStream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            if (bytes.Length + count > MaxOutputBytes) return null;
            await bytes.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        return bytes.ToArray();
    }

    private async Task<string> ReadErrorAsync(Process process, CancellationToken cancellationToken)
    {
        if (ShouldShowErrors) return "";
        var pipe = process.StandardError.BaseStream;
        using var bytes = new MemoryStream();
        var buffer = new byte[BufferBytes];
        try
        {
            while (await pipe.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                var keptCount = (int)Math.Min(count, MaxErrorBytes - bytes.Length);
                await bytes.WriteAsync(buffer.AsMemory(0, keptCount), CancellationToken.None);
            }
        }
        catch (OperationCanceledException)
        {
            // The pipe is still open. Return what has arrived.
        }

        return Encoding.UTF8.GetString(bytes.ToArray()).Trim();
    }

    private static async Task WriteInputAsync(Process process, ReadOnlyMemory<byte>[] input, CancellationToken cancellationToken)
    {
        var pipe = process.StandardInput.BaseStream;
        try
        {
            foreach (var part in input) await pipe.WriteAsync(part, cancellationToken);
            // Close the pipe only after the last byte, so that a program never mistakes part of a script for all of it.
            await pipe.DisposeAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The program did not read its input. Its result tells why.
        }
    }

    private PosixSignalRegistration? RegisterKill(PosixSignal signal, Process process) =>
        ShouldKillOnSignal ? PosixSignalRegistration.Create(signal, _ => KillProcessTree(process)) : null;

    // Waits for the exit, because callers then remove the files that the program was writing.
    private static async Task StopAsync(Process process)
    {
        if (process.HasExited) return;
        KillProcessTree(process);
        using var deadline = new CancellationTokenSource(KillTimeout);
        await process.WaitForExitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void KillProcessTree(Process process)
    {
        try
        {
            process.Kill(entireProcessTree: true);
        }
        catch (Exception error) when (error is InvalidOperationException or Win32Exception or AggregateException)
        {
            // The process has already exited, or belongs to another user.
        }
    }
}
