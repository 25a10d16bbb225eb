using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Runs a prepared list of system calls with the current thread temporarily switched to another user or namespace. A new thread inherits
/// its creator's credentials, namespaces and root (clone(2)), and .NET can create threads at any time for the pool, tiered compilation or
/// the GC. So no managed code runs and nothing is allocated during the switch. If the thread cannot switch back, the process fails fast.
/// </summary>
internal sealed unsafe class ThreadIdentityScope : IDisposable
{
    /// <summary>A pseudo system call number that selects <c>posix_spawn</c> with its six arguments.</summary>
    internal const nint SpawnProgram = -1;

    private static readonly Natives Called = Natives.Load();
    private readonly List<RawCall> _go = [];
    private readonly List<(string Name, RawCall Call)> _work = [];
    private readonly List<RawCall> _back = [];
    private readonly List<nint> _blocks = [];
    private readonly List<SafeFileHandle> _handles = [];

    /// <summary>Makes the calls run as the step's user. The process's supplementary groups are dropped for the duration.</summary>
    internal ThreadIdentityScope As(StepUser? user)
    {
        if (user is null)
            return this;
        var (count, groups) = Groups();
        var own = Memory(Math.Max(1, user.Groups.Length) * sizeof(int));
        for (var i = 0; i < user.Groups.Length; i++)
            ((int*)own)[i] = user.Groups[i];
        _go.Add(Call(SystemCallNumbers.Setgroups, user.Groups.Length, own));
        _go.Add(Call(SystemCallNumbers.Setresgid, user.Id, user.Id, 0));
        _go.Add(Call(SystemCallNumbers.Setresuid, user.Id, user.Id, 0));
        // Insert at the front, because the switches are undone in reverse order.
        _back.InsertRange(
            0,
            [Call(SystemCallNumbers.Setresuid, 0, 0, 0), Call(SystemCallNumbers.Setresgid, 0, 0, 0), Call(SystemCallNumbers.Setgroups, count, groups)]
        );
        return this;
    }

    /// <summary>
    /// Makes the calls run in another mount namespace. Use it only on the spawner thread, because a thread that shares its file system
    /// attributes cannot switch.
    /// </summary>
    /// <param name="place">The namespace to enter, or null to stay in the process's own.</param>
    internal ThreadIdentityScope In(MountPlace? place)
    {
        if (place is null)
            return this;
        _go.AddRange(Into(place));
        Return(MountPlace.Home());
        return this;
    }

    /// <summary>
    /// Makes the thread return to the given mount namespace afterward. Use it when the calls themselves leave the current one.
    /// </summary>
    internal ThreadIdentityScope Return(MountPlace home)
    {
        _back.InsertRange(0, Into(home));
        return this;
    }

    /// <summary>Makes the calls run in another network namespace.</summary>
    internal ThreadIdentityScope InNetwork(SafeFileHandle network)
    {
        var home = Keep(OwnedFd.Open("/proc/thread-self/ns/net", 0));
        _go.Add(Call(SystemCallNumbers.Setns, Number(network), LibC.NewNetwork));
        _back.Insert(0, Call(SystemCallNumbers.Setns, Number(home), LibC.NewNetwork));
        return this;
    }

    /// <summary>Adds a write that runs before the switch and another that runs after switching back. The scope owns both handles.</summary>
    internal ThreadIdentityScope Around(SafeFileHandle before, string text, SafeFileHandle after, string afterwards)
    {
        _go.Insert(0, Call(SystemCallNumbers.Write, Number(Keep(before)), Text(text), Encoding.UTF8.GetByteCount(text)));
        var last = Call(SystemCallNumbers.Write, Number(Keep(after)), Text(afterwards), Encoding.UTF8.GetByteCount(afterwards));
        last.MayFail = 1;
        _back.Add(last);
        return this;
    }

    /// <summary>Adds a system call and returns the index of its result.</summary>
    /// <param name="name">The name used in error messages.</param>
    internal int Add(string name, nint number, ReadOnlySpan<nint> arguments, bool mayFail = false)
    {
        var call = Call(number, arguments);
        call.MayFail = mayFail ? 1 : 0;
        _work.Add((name, call));
        return _work.Count - 1;
    }

    /// <summary>Allocates a NUL-terminated UTF-8 string that is valid until the scope is disposed.</summary>
    internal nint Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text + "\0");
        var block = Memory(bytes.Length);
        Marshal.Copy(bytes, 0, block, bytes.Length);
        return block;
    }

    /// <summary>Allocates zeroed native memory that is valid until the scope is disposed.</summary>
    internal nint Memory(int bytes)
    {
        var block = (nint)NativeMemory.AllocZeroed((nuint)bytes);
        _blocks.Add(block);
        return block;
    }

    /// <summary>Switches the thread, makes the added calls and switches back.</summary>
    /// <returns>The results of the calls, in order.</returns>
    /// <exception cref="Win32Exception">A required call failed, and later calls were skipped. The thread has been restored.</exception>
    internal nint[] Run()
    {
        var calls = (RawCall*)Memory((_go.Count + _work.Count + _back.Count) * sizeof(RawCall));
        var next = calls;
        foreach (var call in _go.Concat(_work.Select(work => work.Call)).Concat(_back))
            *next++ = call;
        var there = Travel(calls, _go.Count + _work.Count, Called.SystemCall, Called.Spawn, Called.Error);
        var back = calls + _go.Count + _work.Count;
        // The restore calls are valid however far the switch got, so a single restore path is enough.
        var home = Travel(back, _back.Count, Called.SystemCall, Called.Spawn, Called.Error);
        if (home < _back.Count)
            Environment.FailFast($"a thread could not restore its original user and namespace: {Marshal.GetPInvokeErrorMessage(back[home].Error)}");
        if (there < _go.Count)
            throw Failed("switch to the sandbox's identity or location", calls[there].Error);
        if (there < _go.Count + _work.Count)
            throw Failed(_work[there - _go.Count].Name, calls[there].Error);
        var results = new nint[_work.Count];
        for (var i = 0; i < results.Length; i++)
            results[i] = calls[_go.Count + i].Result;
        return results;
    }

    public void Dispose()
    {
        foreach (var block in _blocks)
            NativeMemory.Free((void*)block);
        foreach (var handle in _handles)
            handle.Dispose();
    }

    /// <summary>
    /// Makes the calls in order. The method is fully optimized up front, so that the runtime never recompiles it, and it calls only native
    /// code.
    /// </summary>
    /// <returns>The number of calls completed, which is less than the count if one failed.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static int Travel(
        RawCall* calls,
        int count,
        delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint> systemCall,
        delegate* unmanaged<nint, nint, nint, nint, nint, nint, int> spawn,
        delegate* unmanaged<int*> error)
    {
        for (var i = 0; i < count; i++)
        {
            var call = calls + i;
            if (call->Number == SpawnProgram)
            {
                call->Error = spawn(call->A, call->B, call->C, call->D, call->E, call->F);
                call->Result = call->Error == 0 ? 0 : -1;
            }
            else
            {
                call->Result = systemCall(call->Number, call->A, call->B, call->C, call->D, call->E, call->F);
                call->Error = call->Result == -1 ? *error() : 0;
            }

            if (call->Error != 0 && call->MayFail == 0)
                return i;
        }

        return count;
    }

    private IEnumerable<RawCall> Into(MountPlace place) =>
    [
        // Unshare first: a thread cannot change its mount namespace while it shares its root and working directory, for example with a
        // thread that the runtime created since.
        Call(SystemCallNumbers.Unshare, LibC.CloneFiles),
        Call(SystemCallNumbers.Setns, Number(place.Namespace), LibC.CloneNewMounts),
        // `setns` moves the thread to the namespace's root, which differs from the process's root after a `chroot`.
        Call(SystemCallNumbers.Fchdir, Number(place.Root)),
        Call(SystemCallNumbers.Chroot, Text(".")),
    ];

    private (nint Count, nint Groups) Groups()
    {
        const int most = 65536;
        var groups = Memory(most * sizeof(int));
        var call = Call(SystemCallNumbers.Getgroups, most, groups);
        if (Travel(&call, 1, Called.SystemCall, Called.Spawn, Called.Error) != 1)
            throw Failed("getgroups", call.Error);
        return (call.Result, groups);
    }

    private SafeFileHandle Keep(SafeFileHandle handle)
    {
        _handles.Add(handle);
        return handle;
    }

    private static nint Number(SafeFileHandle handle) => handle.DangerousGetHandle();

    private static RawCall Call(nint number, params ReadOnlySpan<nint> arguments)
    {
        Span<nint> all = stackalloc nint[6];
        all.Clear();
        arguments.CopyTo(all);
        return new RawCall { Number = number, A = all[0], B = all[1], C = all[2], D = all[3], E = all[4], F = all[5] };
    }

    private static Win32Exception Failed(string name, int error) => new(error, $"{name}: {Marshal.GetPInvokeErrorMessage(error)}");

    /// <summary>Function pointers into libc. Regular P/Invoke stubs are avoided because they may run managed code.</summary>
    private sealed class Natives
    {
        internal required delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint> SystemCall { get; init; }

        internal required delegate* unmanaged<nint, nint, nint, nint, nint, nint, int> Spawn { get; init; }

        internal required delegate* unmanaged<int*> Error { get; init; }

        internal static Natives Load()
        {
            var library = NativeLibrary.Load("libc.so.6");
            var natives = new Natives
            {
                SystemCall = (delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint>)NativeLibrary.GetExport(library, "syscall"),
                Spawn = (delegate* unmanaged<nint, nint, nint, nint, nint, nint, int>)NativeLibrary.GetExport(library, "posix_spawn"),
                Error = (delegate* unmanaged<int*>)NativeLibrary.GetExport(library, "__errno_location"),
            };
            // Warm up every path before any switch, so that the runtime's first-call work happens now: a call that succeeds, a call that
            // fails and a spawn that starts nothing.
            var calls = stackalloc RawCall[3];
            calls[0] = Call(SystemCallNumbers.Getpid);
            calls[1] = Call(SystemCallNumbers.Write, -1, 0, 0);
            calls[1].MayFail = 1;
            // Spawn an empty path with no arguments, which always fails.
            var nothing = stackalloc nint[2];
            calls[2] = Call(SpawnProgram, (nint)(nothing + 1), (nint)nothing, 0, 0, (nint)nothing, (nint)nothing);
            calls[2].MayFail = 1;
            _ = Travel(calls, 3, natives.SystemCall, natives.Spawn, natives.Error);
            return natives;
        }
    }
}
