using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>Handles to a mount namespace and to the root directory to use in it.</summary>
internal sealed record MountPlace(SafeFileHandle Namespace, SafeFileHandle Root)
{
    private static readonly Lazy<MountPlace> OfProcess = new(() =>
        new MountPlace(OwnedFd.Open("/proc/thread-self/ns/mnt", 0), OwnedFd.Open("/", LibC.OpenPath))
    );

    /// <summary>Returns this process's own mount namespace. The handles stay open until the process exits.</summary>
    internal static MountPlace Home() => OfProcess.Value;
}
