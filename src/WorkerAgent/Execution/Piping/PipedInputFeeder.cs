using System.ComponentModel;
using System.Security.Cryptography;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Piping;

/// <summary>Gives one command on the worker its piped input: as a file in memory if it is small, and otherwise through a pipe.</summary>
internal sealed class PipedInputFeeder : IDisposable
{
    private const UnixFileMode PipeMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const int BufferBytes = 64 * 1024;

    private StepInputFile? _input;
    private string? _pipePath;

    internal SandboxRequest AddTo(SandboxRequest request, StepExecution step)
    {
        _input = step.Files.FirstOrDefault(file => file.Input.IsPiped);
        if (_input is null)
            return request;
        if (_input.Input.Size <= PipedInput.MaxMemoryBytes)
        {
            using var source = _input.OpenContent();
            var content = new byte[_input.Input.Size];
            source.ReadExactly(content);
            return request with { PipedContent = content };
        }

        var path = Path.Combine(Path.GetDirectoryName(_input.SourcePath)!, $"pipe-{Guid.NewGuid():N}");
        if (LibC.MakeFifo(path, (uint)PipeMode) != 0)
            throw new IOException(FileDescriptorHelper.CreateErrnoException("mkfifo").Message);
        _pipePath = path;
        // The umask may have removed the permission of the step's user.
        File.SetUnixFileMode(path, PipeMode);
        return request with { ReadOnlyMounts = request.ReadOnlyMounts.Add(new(path, PipedInput.Path) { IsPipe = true }) };
    }

    /// <summary>Writes to the pipe, if there is one, once the process has opened it.</summary>
    internal void Start(ICommandProcess process)
    {
        if (_pipePath is { } path)
            new Thread(() => Feed(path, process)) { IsBackground = true, Name = "piped input" }.Start();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_pipePath is null)
            return;
        try
        {
            // A reader wakes the thread if the command never opened the pipe. Its first write then fails.
            using var reader = FileDescriptorHelper.OpenFile(_pipePath, LibC.OpenReadWrite);
            File.Delete(_pipePath);
        }
        catch (Exception error) when (error is Win32Exception or IOException)
        {
            // The assignment's folder is already gone.
        }
    }

    private void Feed(string path, ICommandProcess process)
    {
        SafeFileHandle? pipe = null;
        try
        {
            pipe = FileDescriptorHelper.OpenFile(path, LibC.OpenWriteOnly);
            if (TryCopyTo(pipe))
                return;
            // Closing the pipe now would pass a part of the input for all of it.
            process.Kill();
#pragma warning disable VSTHRD002 // This thread exists only to feed the process.
            Task.WaitAny(process.Completion);
#pragma warning restore VSTHRD002
        }
        catch (Win32Exception)
        {
            // The command has ended, or has stopped reading.
        }
        finally
        {
            pipe?.Dispose();
        }
    }

    private bool TryCopyTo(SafeFileHandle pipe)
    {
        try
        {
            using var source = _input!.OpenContent();
            var buffer = new byte[BufferBytes];
            var remaining = _input.Input.Size;
            while (source.Read(buffer) is > 0 and var count)
            {
                FileDescriptorHelper.WriteAllBytes(pipe, buffer.AsSpan(0, count));
                remaining -= count;
            }

            return remaining == 0;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return false;
        }
    }
}
