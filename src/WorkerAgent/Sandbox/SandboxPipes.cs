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
            (Input, InputWrite) = OwnedFd.Pipe();
        else
            Input = OwnedFd.Open("/dev/null", 0);
        (OutputRead, OutputWrite) = OwnedFd.Pipe();
        (ErrorRead, ErrorWrite) = OwnedFd.Pipe();
        (_statusRead, StatusWrite) = OwnedFd.Pipe();
        Gate = OwnedFd.Gate();
    }

    internal SafeFileHandle Input { get; }

    /// <summary>The worker's end of standard input, if it is a pipe.</summary>
    internal SafeFileHandle? InputWrite { get; }

    internal SafeFileHandle OutputRead { get; }

    internal SafeFileHandle OutputWrite { get; }

    internal SafeFileHandle ErrorRead { get; }

    internal SafeFileHandle ErrorWrite { get; }

    internal SafeFileHandle StatusWrite { get; }

    internal SafeFileHandle Gate { get; }

    internal SafeFileHandle TakeStatus() => _statusRead;

    internal void CloseChildEnds()
    {
        Input.Dispose();
        OutputWrite.Dispose();
        ErrorWrite.Dispose();
        StatusWrite.Dispose();
    }

    public void Dispose()
    {
        CloseChildEnds();
        InputWrite?.Dispose();
        Gate.Dispose();
        OutputRead.Dispose();
        ErrorRead.Dispose();
        _statusRead.Dispose();
    }
}
