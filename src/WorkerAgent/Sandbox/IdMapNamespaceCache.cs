using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Creates and caches user namespaces that map a file owner to the step's user, for ID-mapped mounts. bwrap creates each one, because it
/// maps exactly one ID. The open descriptor keeps the namespace alive after its only process exits.
/// </summary>
/// <param name="label">Labels the helper processes, so that the next worker can clean them up if this one is killed.</param>
internal sealed class IdMapNamespaceCache(string bubblewrap, StepUser user, string label)
{
    private const int StatusDescriptor = 3;
    private const int BarrierDescriptor = 4;
    private static readonly TimeSpan HelperTimeout = TimeSpan.FromSeconds(10);
    private readonly Lock _lock = new();
    private readonly Dictionary<(int User, int Group), Task<SafeFileHandle>> _namespaces = [];

    /// <summary>Returns the user namespace for a file owner, creating it on first use.</summary>
    internal Task<SafeFileHandle> GetOrCreateNamespaceAsync(int owner, int group)
    {
        lock (_lock)
        {
            if (_namespaces.TryGetValue((owner, group), out var cached) && !cached.IsFaulted && !cached.IsCanceled)
                return cached;
            return _namespaces[(owner, group)] = CreateNamespaceAsync(owner, group);
        }
    }

    private static bool HasIdMaps(int pid) =>
        File.ReadAllText($"/proc/{pid}/uid_map").Length > 0 && File.ReadAllText($"/proc/{pid}/gid_map").Length > 0;

    private static async Task<string> ReadErrorAsync(SafeFileHandle pipe, CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(new FileStream(pipe, FileAccess.Read));
        return await reader.ReadLineAsync(cancellationToken) ?? "it gave no reason";
    }

    private async Task<SafeFileHandle> CreateNamespaceAsync(int owner, int group)
    {
        using var devNull = FileDescriptorHelper.OpenFile("/dev/null", LibC.OpenReadWrite);
        using var barrier = FileDescriptorHelper.CreateBarrierPipe();
        var (read, write) = FileDescriptorHelper.CreatePipe();
        var (errorRead, errorWrite) = FileDescriptorHelper.CreatePipe();
        using var errors = errorRead;
        var argv = BuildHelperArguments(owner, group);
        ProcessFdHandle monitor;
        using (write)
        using (errorWrite)
        {
            var pid = await ProcessSpawnerThread.Shared.SpawnProcessAsync(
                bubblewrap, argv, [], [devNull, devNull, errorWrite, write, barrier], user);
            monitor = ProcessFdHandle.OpenIfExists(pid) ?? throw new SandboxException("files", "bwrap exited immediately");
        }

        using var status = new SandboxStatusReader(read);
        try
        {
            using var timeoutCts = new CancellationTokenSource(HelperTimeout);
            var childPid = await status.ReadChildPidAsync(timeoutCts.Token)
                ?? throw new SandboxException("files", $"bwrap did not create a user namespace: {await ReadErrorAsync(errors, timeoutCts.Token)}");
            // bwrap reports the PID before it writes the ID maps, and the namespace is useless without them.
            while (!HasIdMaps(childPid))
            {
                timeoutCts.Token.ThrowIfCancellationRequested();
                await Task.Delay(1, timeoutCts.Token);
            }

            return FileDescriptorHelper.OpenFile($"/proc/{childPid}/ns/user", 0);
        }
        finally
        {
            // Release the barrier so that both processes exit. Killing only the monitor would leave its child blocked forever, because the
            // child has not set its parent-death signal yet.
            FileDescriptorHelper.WriteAllBytes(barrier, "x"u8);
            if (!monitor.WaitForExit(HelperTimeout))
            {
                monitor.Kill();
                monitor.WaitForExit(HelperTimeout);
            }

            monitor.ReapIfExited();
            monitor.Dispose();
        }
    }

    private string[] BuildHelperArguments(int owner, int group) =>
    [
        label,
        "--unshare-user",
        "--uid",
        owner.ToString(CultureInfo.InvariantCulture),
        "--gid",
        group.ToString(CultureInfo.InvariantCulture),
        "--die-with-parent",
        "--json-status-fd",
        $"{StatusDescriptor}",
        "--block-fd",
        $"{BarrierDescriptor}",
        "--ro-bind",
        "/usr",
        "/usr",
        "--",
        "/usr/bin/true",
    ];
}
