using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>Waits for descriptors that .NET cannot await, such as pidfds and eventfds. A single thread polls all of them.</summary>
internal sealed class DescriptorPoller
{
    private readonly Lock _lock = new();
    private readonly List<PendingDescriptorWait> _newWaits = [];
    private readonly SafeFileHandle _wakeRead;
    private readonly SafeFileHandle _wakeWrite;

    private DescriptorPoller()
    {
        (_wakeRead, _wakeWrite) = FileDescriptorHelper.CreatePipe();
        new Thread(RunPollLoop) { IsBackground = true, Name = "cavra-readiness" }.Start();
    }

    private sealed record PendingDescriptorWait(SafeHandle First, SafeHandle Second, TaskCompletionSource Ready);

    internal static DescriptorPoller Shared { get; } = new();

    /// <summary>Completes when either descriptor is readable. Both are kept open until then.</summary>
    internal Task WaitUntilEitherReadableAsync(SafeHandle first, SafeHandle second)
    {
        var wait = new PendingDescriptorWait(first, second, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var addedRef = false;
        first.DangerousAddRef(ref addedRef);
        second.DangerousAddRef(ref addedRef);
        lock (_lock)
            _newWaits.Add(wait);
        FileDescriptorHelper.WriteAllBytes(_wakeWrite, "x"u8);
        return wait.Ready.Task;
    }

    private unsafe void RunPollLoop()
    {
        var waits = new List<PendingDescriptorWait>();
        var drainBuffer = stackalloc byte[256];
        while (true)
        {
            lock (_lock)
            {
                waits.AddRange(_newWaits);
                _newWaits.Clear();
            }

            var requests = new LibC.PollRequest[1 + (2 * waits.Count)];
            requests[0] = CreatePollRequest(_wakeRead);
            for (var i = 0; i < waits.Count; i++)
                (requests[1 + (2 * i)], requests[2 + (2 * i)]) = (CreatePollRequest(waits[i].First), CreatePollRequest(waits[i].Second));
            fixed (LibC.PollRequest* first = requests)
                _ = LibC.Poll(first, (nuint)requests.Length, -1);
            if (requests[0].ReturnedEvents != 0)
                _ = LibC.Read(requests[0].Fd, drainBuffer, 256);
            for (var i = waits.Count - 1; i >= 0; i--)
            {
                if (requests[1 + (2 * i)].ReturnedEvents == 0 && requests[2 + (2 * i)].ReturnedEvents == 0)
                    continue;
                var ready = waits[i];
                waits.RemoveAt(i);
                ready.First.DangerousRelease();
                ready.Second.DangerousRelease();
                ready.Ready.SetResult();
            }
        }
    }

    private static LibC.PollRequest CreatePollRequest(SafeHandle handle) => new() { Fd = (int)handle.DangerousGetHandle(), Events = LibC.PollIn };
}
