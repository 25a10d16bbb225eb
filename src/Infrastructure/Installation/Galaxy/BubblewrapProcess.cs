using System.Diagnostics;
using Cavra.Actors.Installation.Runtime;

namespace Cavra.Actors.Installation.Galaxy;

/// <summary>Starts the process of a <see cref="GalaxySandbox"/> and collects its output.</summary>
internal static class BubblewrapProcess
{
    private const int MaxErrorLength = 600;

    /// <summary>Runs bubblewrap. Returns the last line of its error output if it fails; otherwise null.</summary>
    internal static async Task<string?> RunAsync(
        string program, string[] arguments, Stream output, long maxOutputBytes, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        // The sandbox can read the environment of its init process, which is a copy of bubblewrap.
        startInfo.Environment.Clear();
        var finished = new TaskCompletionSource();
        using var process = await StartOnOwnThreadAsync(startInfo, finished.Task);
        try
        {
            process.StandardInput.Close();
            var outputTask = CopyOutputAsync(process, output, maxOutputBytes, cancellationToken);
            var error = new char[16 * MaxErrorLength];
            var length = await process.StandardError.ReadBlockAsync(error, cancellationToken);
            await Task.WhenAll(outputTask, process.StandardError.BaseStream.CopyToAsync(Stream.Null, cancellationToken));
            await process.WaitForExitAsync(cancellationToken);
            var lastLine = new string(error, 0, length).TrimEnd().Split('\n')[^1];
            return process.ExitCode == 0 ? null
                : lastLine.Length == 0 ? $"The sandbox exited with code {process.ExitCode}."
                : new string([.. lastLine.Where(c => !char.IsControl(c)).Take(MaxErrorLength)]);
        }
        finally
        {
            try
            {
                if (!process.HasExited) process.Kill(entireProcessTree: true);
            }
            finally
            {
                finished.SetResult();
            }
        }
    }

    private static async Task CopyOutputAsync(Process process, Stream output, long maxBytes, CancellationToken cancellationToken)
    {
        var (buffer, total) = (new byte[64 << 10], 0L);
        try
        {
            while (await process.StandardOutput.BaseStream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                if ((total += count) > maxBytes)
                    throw new IOException($"The playbook's roles and collections exceed {maxBytes >> 20} MiB. Remove entries from requirements.yml.");
                await output.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }
        }
        catch (IOException)
        {
            // Otherwise, the process would block on the full pipe until the timeout.
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    // With --die-with-parent, the sandbox is killed when the thread that started it ends. A thread pool thread can end at any time.
    private static Task<Process> StartOnOwnThreadAsync(ProcessStartInfo startInfo, Task finished)
    {
        var started = new TaskCompletionSource<Process>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            try
            {
                BubblewrapThread.ClearAmbientCapabilities();
                BubblewrapThread.SelectAppArmorProfile();
                started.SetResult(Process.Start(startInfo)!);
#pragma warning disable VSTHRD002 // This thread exists only to outlive the process.
                finished.Wait();
#pragma warning restore VSTHRD002
            }
            catch (Exception error)
                when (error is System.ComponentModel.Win32Exception or ArgumentException or IOException or UnauthorizedAccessException)
            {
                started.SetException(new IOException($"Cannot start {startInfo.FileName}: {error.Message}", error));
            }
        })
        { IsBackground = true }.Start();
        return started.Task;
    }
}
