using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>Waits for descriptors that .NET cannot await, such as pidfds and eventfds. A single thread polls all of them.</summary>
internal sealed class Readiness
{
    private readonly Lock _lock = new();
    private readonly List<Waiting> _added = [];
    private readonly SafeFileHandle _wakeRead;
    private readonly SafeFileHandle _wakeWrite;

    private Readiness()
    {
        (_wakeRead, _wakeWrite) = OwnedFd.Pipe();
        new Thread(Run) { IsBackground = true, Name = "cavra-readiness" }.Start();
    }

    private sealed record Waiting(SafeHandle One, SafeHandle Other, TaskCompletionSource Ready);

    internal static Readiness Shared { get; } = new();

    /// <summary>Completes when either descriptor is readable. Both are kept open until then.</summary>
    internal Task WhenAny(SafeHandle one, SafeHandle other)
    {
        var waiting = new Waiting(one, other, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var held = false;
        one.DangerousAddRef(ref held);
        other.DangerousAddRef(ref held);
        lock (_lock)
            _added.Add(waiting);
        OwnedFd.Write(_wakeWrite, "x"u8);
        return waiting.Ready.Task;
    }

    private unsafe void Run()
    {
        var all = new List<Waiting>();
        var drained = stackalloc byte[256];
        while (true)
        {
            lock (_lock)
            {
                all.AddRange(_added);
                _added.Clear();
            }

            var requests = new LibC.PollRequest[1 + (2 * all.Count)];
            requests[0] = Request(_wakeRead);
            for (var i = 0; i < all.Count; i++)
                (requests[1 + (2 * i)], requests[2 + (2 * i)]) = (Request(all[i].One), Request(all[i].Other));
            fixed (LibC.PollRequest* first = requests)
                _ = LibC.Poll(first, (nuint)requests.Length, -1);
            if (requests[0].Returned != 0)
                _ = LibC.Read(requests[0].Fd, drained, 256);
            for (var i = all.Count - 1; i >= 0; i--)
            {
                if (requests[1 + (2 * i)].Returned == 0 && requests[2 + (2 * i)].Returned == 0)
                    continue;
                var ready = all[i];
                all.RemoveAt(i);
                ready.One.DangerousRelease();
                ready.Other.DangerousRelease();
                ready.Ready.SetResult();
            }
        }
    }

    private static LibC.PollRequest Request(SafeHandle handle) => new() { Fd = (int)handle.DangerousGetHandle(), Events = LibC.PollIn };
}
