using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The pipes between the worker and one sandbox.</summary>
internal sealed class SandboxPipes : IDisposable
{
    private readonly SafeFileHandle _statusRead;

    /// <summary>Creates the pipes.</summary>
    /// <param name="hasInput">Whether standard input is a pipe. If false, it is <c>/dev/null</c>.</param>
    internal SandboxPipes(bool hasInput = false)
    {
        if (hasInput)
            (InputRead, InputWrite) = FileDescriptorHelper.CreatePipe();
        else
            InputRead = FileDescriptorHelper.OpenFile("/dev/null", 0);
        (OutputRead, OutputWrite) = FileDescriptorHelper.CreatePipe();
        (ErrorRead, ErrorWrite) = FileDescriptorHelper.CreatePipe();
        (_statusRead, StatusWrite) = FileDescriptorHelper.CreatePipe();
        Barrier = FileDescriptorHelper.CreateBarrierPipe();
    }

    internal SafeFileHandle InputRead { get; }

    /// <summary>The worker's end of standard input, if it is a pipe.</summary>
    internal SafeFileHandle? InputWrite { get; }

    internal SafeFileHandle OutputRead { get; }

    internal SafeFileHandle OutputWrite { get; }

    internal SafeFileHandle ErrorRead { get; }

    internal SafeFileHandle ErrorWrite { get; }

    internal SafeFileHandle StatusWrite { get; }

    internal SafeFileHandle Barrier { get; }

    internal SafeFileHandle TakeStatusReadEnd() => _statusRead;

    /// <summary>Returns the error output of a bwrap that has already exited. A worker that is process 1 reaps its children immediately.</summary>
    internal async Task<string> ReadEarlyErrorAsync()
    {
        await using var stream = new FileStream(ErrorRead, FileAccess.Read, bufferSize: 0);
        var buffer = new byte[1024];
        var text = System.Text.Encoding.UTF8.GetString(buffer, 0, await stream.ReadAsync(buffer)).Trim();
        return text.Length > 0 ? text : "bubblewrap exited without an explanation";
    }

    internal void CloseChildEnds()
    {
        InputRead.Dispose();
        OutputWrite.Dispose();
        ErrorWrite.Dispose();
        StatusWrite.Dispose();
    }

    public void Dispose()
    {
        CloseChildEnds();
        InputWrite?.Dispose();
        Barrier.Dispose();
        OutputRead.Dispose();
        ErrorRead.Dispose();
        _statusRead.Dispose();
    }
}
