using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Creates and caches user namespaces that map a file owner to the step's user, for ID-mapped mounts. bwrap creates each one, because it
/// maps exactly one ID. The open descriptor keeps the namespace alive after its only process exits.
/// </summary>
/// <param name="label">Labels the helper processes, so that the next worker can clean them up if this one is killed.</param>
internal sealed class OwnerMaps(string bubblewrap, StepUser user, string label)
{
    private const int StatusDescriptor = 3;
    private const int GateDescriptor = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private readonly Lock _lock = new();
    private readonly Dictionary<(int User, int Group), Task<SafeFileHandle>> _made = [];

    /// <summary>Returns the user namespace for a file owner, creating it on first use.</summary>
    internal Task<SafeFileHandle> Of(int owner, int group)
    {
        lock (_lock)
        {
            if (_made.TryGetValue((owner, group), out var made) && !made.IsFaulted && !made.IsCanceled)
                return made;
            return _made[(owner, group)] = Make(owner, group);
        }
    }

    private static bool IsMapped(int pid) =>
        File.ReadAllText($"/proc/{pid}/uid_map").Length > 0 && File.ReadAllText($"/proc/{pid}/gid_map").Length > 0;

    private async Task<SafeFileHandle> Make(int owner, int group)
    {
        using var nothing = OwnedFd.Open("/dev/null", LibC.OpenReadWrite);
        using var gate = OwnedFd.Gate();
        var (read, write) = OwnedFd.Pipe();
        string[] argv =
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
            $"{GateDescriptor}",
            "--ro-bind",
            "/usr",
            "/usr",
            "--",
            "/usr/bin/true",
        ];
        ProcessWatch monitor;
        using (write)
        {
            var pid = await Spawner.Shared.Start(bubblewrap, argv, [], [nothing, nothing, nothing, write, gate], user);
            monitor = ProcessWatch.TryOpen(pid) ?? throw new SandboxException("files", "bwrap exited immediately");
        }

        using var status = new SandboxStatusReader(read);
        try
        {
            using var limit = new CancellationTokenSource(Limit);
            var child = await status.ReadChild(limit.Token)
                ?? throw new SandboxException("files", "bwrap did not create a user namespace for a file owner");
            // bwrap reports the PID before it writes the ID maps, and the namespace is useless without them.
            while (!IsMapped(child))
            {
                limit.Token.ThrowIfCancellationRequested();
                await Task.Delay(1, limit.Token);
            }

            return OwnedFd.Open($"/proc/{child}/ns/user", 0);
        }
        finally
        {
            // Release the barrier so that both processes exit. Killing only the monitor would leave its child blocked forever, because the
            // child has not set its parent-death signal yet.
            OwnedFd.Write(gate, "x"u8);
            if (!monitor.WaitGone(Limit))
            {
                monitor.Kill();
                monitor.WaitGone(Limit);
            }

            monitor.Reap();
            monitor.Dispose();
        }
    }
}
