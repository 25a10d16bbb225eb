using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>Handles to a mount namespace and to the root directory to use in it.</summary>
internal sealed record MountNamespaceHandles(SafeFileHandle Namespace, SafeFileHandle Root)
{
    private static readonly Lazy<MountNamespaceHandles> ProcessNamespace = new(() =>
        new MountNamespaceHandles(FileDescriptorHelper.OpenFile("/proc/thread-self/ns/mnt", 0), FileDescriptorHelper.OpenFile("/", LibC.OpenPath))
    );

    /// <summary>Returns this process's own mount namespace. The handles stay open until the process exits.</summary>
    internal static MountNamespaceHandles ForCurrentProcess() => ProcessNamespace.Value;
}
