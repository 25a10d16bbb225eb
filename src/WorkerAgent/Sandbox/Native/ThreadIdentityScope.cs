using System.ComponentModel;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// System calls that a thread makes as someone else or somewhere else, and nothing but those. A new thread begins with its maker's credentials,
/// namespaces and root (clone(2)), and .NET makes threads where one least thinks of it: for the pool, for the compiler's second tier, for the
/// collector. So between going and being back no managed method is called and nothing is allocated; everything is laid out in memory before. A thread
/// that cannot come back ends the process.
/// </summary>
internal sealed unsafe class ThreadIdentityScope : IDisposable
{
    /// <summary>In place of a system call's number: posix_spawn, with its six arguments.</summary>
    internal const nint SpawnProgram = -1;

    private static readonly Natives Called = Natives.Load();
    private readonly List<RawCall> _go = [];
    private readonly List<(string Name, RawCall Call)> _work = [];
    private readonly List<RawCall> _back = [];
    private readonly List<nint> _blocks = [];
    private readonly List<SafeFileHandle> _handles = [];

    /// <summary>What it does there is done as the step's user. The process's own groups are given up for the time.</summary>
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
        // What comes first here is done last.
        _back.InsertRange(
            0,
            [Call(SystemCallNumbers.Setresuid, 0, 0, 0), Call(SystemCallNumbers.Setresgid, 0, 0, 0), Call(SystemCallNumbers.Setgroups, count, groups)]
        );
        return this;
    }

    /// <summary>It is done in another mount namespace. Only on the spawner's thread: a thread that has its folders with others may not go.</summary>
    /// <param name="place">Null: where the process is.</param>
    internal ThreadIdentityScope In(MountPlace? place)
    {
        if (place is null)
            return this;
        _go.AddRange(Into(place));
        Return(MountPlace.Home());
        return this;
    }

    /// <summary>What is done there leaves this mount namespace, and the thread comes back to where the process is.</summary>
    internal ThreadIdentityScope Return(MountPlace home)
    {
        _back.InsertRange(0, Into(home));
        return this;
    }

    /// <summary>It is done in another network namespace.</summary>
    internal ThreadIdentityScope InNetwork(SafeFileHandle network)
    {
        var home = Keep(OwnedFd.Open("/proc/thread-self/ns/net", 0));
        _go.Add(Call(SystemCallNumbers.Setns, Number(network), LibC.NewNetwork));
        _back.Insert(0, Call(SystemCallNumbers.Setns, Number(home), LibC.NewNetwork));
        return this;
    }

    /// <summary>Something to write before all else, and something after.</summary>
    internal ThreadIdentityScope Around(SafeFileHandle before, string text, SafeFileHandle after, string afterwards)
    {
        _go.Insert(0, Call(SystemCallNumbers.Write, Number(Keep(before)), Text(text), Encoding.UTF8.GetByteCount(text)));
        var last = Call(SystemCallNumbers.Write, Number(Keep(after)), Text(afterwards), Encoding.UTF8.GetByteCount(afterwards));
        last.MayFail = 1;
        _back.Add(last);
        return this;
    }

    /// <summary>Adds a call.</summary>
    /// <param name="name">For the error's text.</param>
    /// <returns>Its place among the results.</returns>
    internal int Add(string name, nint number, ReadOnlySpan<nint> arguments, bool mayFail = false)
    {
        var call = Call(number, arguments);
        call.MayFail = mayFail ? 1 : 0;
        _work.Add((name, call));
        return _work.Count - 1;
    }

    /// <summary>A text as C wants it, until this is disposed.</summary>
    internal nint Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text + "\0");
        var block = Memory(bytes.Length);
        Marshal.Copy(bytes, 0, block, bytes.Length);
        return block;
    }

    /// <summary>Zeroed memory, until this is disposed.</summary>
    internal nint Memory(int bytes)
    {
        var block = (nint)NativeMemory.AllocZeroed((nuint)bytes);
        _blocks.Add(block);
        return block;
    }

    /// <summary>Goes, does what was added, and comes back.</summary>
    /// <returns>The calls' results in their order.</returns>
    /// <exception cref="Win32Exception">One failed that may not; those after it were not made. The thread is back.</exception>
    internal nint[] Run()
    {
        var calls = (RawCall*)Memory((_go.Count + _work.Count + _back.Count) * sizeof(RawCall));
        var next = calls;
        foreach (var call in _go.Concat(_work.Select(work => work.Call)).Concat(_back))
            *next++ = call;
        var there = Travel(calls, _go.Count + _work.Count, Called.SystemCall, Called.Spawn, Called.Error);
        var back = calls + _go.Count + _work.Count;
        // Each of these may be made from anywhere on the way, so that there is one way back.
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
    /// Makes the calls one after the other. Compiled once and for good, so that the runtime never thinks of compiling it anew, and it calls nothing
    /// but C.
    /// </summary>
    /// <returns>How many were made; less than all when one failed.</returns>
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
        // A thread that shares its root and folder with another may not change its namespace; one that the runtime made meanwhile would share it.
        Call(SystemCallNumbers.Unshare, LibC.CloneFiles),
        Call(SystemCallNumbers.Setns, Number(place.Namespace), LibC.CloneNewMounts),
        // The kernel puts the thread at the namespace's own root, which is not the process's where that was changed.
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

    /// <summary>C functions by address: what the compiler makes of an import by name may call managed methods.</summary>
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
            // Whatever the runtime makes at a first call it makes now, at home: one call that succeeds, one that does not, one that starts nothing.
            var calls = stackalloc RawCall[3];
            calls[0] = Call(SystemCallNumbers.Getpid);
            calls[1] = Call(SystemCallNumbers.Write, -1, 0, 0);
            calls[1].MayFail = 1;
            // A program without a name, with no arguments.
            var nothing = stackalloc nint[2];
            calls[2] = Call(SpawnProgram, (nint)(nothing + 1), (nint)nothing, 0, 0, (nint)nothing, (nint)nothing);
            calls[2].MayFail = 1;
            _ = Travel(calls, 3, natives.SystemCall, natives.Spawn, natives.Error);
            return natives;
        }
    }
}
