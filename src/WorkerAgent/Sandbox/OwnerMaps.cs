using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// User namespaces in which some owner of files is the step's user outside, for idmapped mounts. bwrap makes each: it maps one id, which is all that
/// is wanted. The descriptor keeps the namespace when its only process has gone.
/// </summary>
/// <param name="label">Marks its processes on the host, so that the next worker finds what this one left when it was killed.</param>
internal sealed class OwnerMaps(string bubblewrap, StepUser user, string label)
{
    private const int StatusDescriptor = 3;
    private const int GateDescriptor = 4;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private readonly Lock _lock = new();
    private readonly Dictionary<(int User, int Group), Task<SafeFileHandle>> _made = [];

    /// <summary>The namespace for an owner.</summary>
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
            // bwrap says the number before the map is written, and without it the namespace is good for nothing.
            while (!IsMapped(child))
            {
                limit.Token.ThrowIfCancellationRequested();
                await Task.Delay(1, limit.Token);
            }

            return OwnedFd.Open($"/proc/{child}/ns/user", 0);
        }
        finally
        {
            // Through the gate both end by themselves. Killed alone, the monitor would leave its child at the gate for ever: it has not yet asked to
            // die with it.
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
