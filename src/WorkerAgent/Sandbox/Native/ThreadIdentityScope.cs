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
    internal const nint PosixSpawnCallNumber = -1;

    private static readonly LibCFunctionPointers Functions = LibCFunctionPointers.Load();
    private readonly List<RawSystemCall> _enterCalls = [];
    private readonly List<(string Name, RawSystemCall Call)> _workCalls = [];
    private readonly List<RawSystemCall> _restoreCalls = [];
    private readonly List<nint> _allocations = [];
    private readonly List<SafeFileHandle> _handles = [];

    /// <summary>Makes the calls run as the step's user. The process's supplementary groups are dropped for the duration.</summary>
    internal ThreadIdentityScope WithUser(StepUser? user)
    {
        if (user is null)
            return this;
        var (count, groups) = GetCurrentGroups();
        var userGroups = AllocateZeroed(Math.Max(1, user.Groups.Length) * sizeof(int));
        for (var i = 0; i < user.Groups.Length; i++)
            ((int*)userGroups)[i] = user.Groups[i];
        _enterCalls.Add(CreateCall(SystemCallNumbers.Setgroups, user.Groups.Length, userGroups));
        _enterCalls.Add(CreateCall(SystemCallNumbers.Setresgid, user.Id, user.Id, 0));
        _enterCalls.Add(CreateCall(SystemCallNumbers.Setresuid, user.Id, user.Id, 0));
        // Insert at the front, because the switches are undone in reverse order.
        _restoreCalls.InsertRange(
            0,
            [CreateCall(SystemCallNumbers.Setresuid, 0, 0, 0), CreateCall(SystemCallNumbers.Setresgid, 0, 0, 0),
                CreateCall(SystemCallNumbers.Setgroups, count, groups)]
        );
        return this;
    }

    /// <summary>
    /// Makes the calls run in another mount namespace. Use it only on the spawner thread, because a thread that shares its file system
    /// attributes cannot switch.
    /// </summary>
    /// <param name="target">The namespace to enter, or null to stay in the process's own.</param>
    internal ThreadIdentityScope WithMountNamespace(MountNamespaceHandles? target)
    {
        if (target is null)
            return this;
        _enterCalls.AddRange(CreateEnterNamespaceCalls(target));
        RestoreMountNamespaceTo(MountNamespaceHandles.ForCurrentProcess());
        return this;
    }

    /// <summary>
    /// Makes the thread return to the given mount namespace afterward. Use it when the calls themselves leave the current one.
    /// </summary>
    internal ThreadIdentityScope RestoreMountNamespaceTo(MountNamespaceHandles original)
    {
        _restoreCalls.InsertRange(0, CreateEnterNamespaceCalls(original));
        return this;
    }

    /// <summary>Makes the calls run in another network namespace.</summary>
    internal ThreadIdentityScope WithNetworkNamespace(SafeFileHandle network)
    {
        var original = TakeOwnership(FileDescriptorHelper.OpenFile("/proc/thread-self/ns/net", 0));
        _enterCalls.Add(CreateCall(SystemCallNumbers.Setns, GetRawDescriptor(network), LibC.CloneNewNetwork));
        _restoreCalls.Insert(0, CreateCall(SystemCallNumbers.Setns, GetRawDescriptor(original), LibC.CloneNewNetwork));
        return this;
    }

    /// <summary>Adds a write that runs before the switch and another that runs after switching back. The scope owns both handles.</summary>
    internal ThreadIdentityScope WithSurroundingWrites(SafeFileHandle enterHandle, string enterText, SafeFileHandle restoreHandle, string restoreText)
    {
        _enterCalls.Insert(0, CreateCall(SystemCallNumbers.Write, GetRawDescriptor(TakeOwnership(enterHandle)), AllocateCString(enterText),
            Encoding.UTF8.GetByteCount(enterText)));
        var restoreCall = CreateCall(SystemCallNumbers.Write, GetRawDescriptor(TakeOwnership(restoreHandle)), AllocateCString(restoreText),
            Encoding.UTF8.GetByteCount(restoreText));
        restoreCall.MayFail = 1;
        _restoreCalls.Add(restoreCall);
        return this;
    }

    /// <summary>Adds a system call and returns the index of its result.</summary>
    /// <param name="name">The name used in error messages.</param>
    internal int AddCall(string name, nint number, ReadOnlySpan<nint> arguments, bool mayFail = false)
    {
        var call = CreateCall(number, arguments);
        call.MayFail = mayFail ? 1 : 0;
        _workCalls.Add((name, call));
        return _workCalls.Count - 1;
    }

    /// <summary>Allocates a NUL-terminated UTF-8 string that is valid until the scope is disposed.</summary>
    internal nint AllocateCString(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text + "\0");
        var block = AllocateZeroed(bytes.Length);
        Marshal.Copy(bytes, 0, block, bytes.Length);
        return block;
    }

    /// <summary>Allocates zeroed native memory that is valid until the scope is disposed.</summary>
    internal nint AllocateZeroed(int bytes)
    {
        var block = (nint)NativeMemory.AllocZeroed((nuint)bytes);
        _allocations.Add(block);
        return block;
    }

    /// <summary>Switches the thread, makes the added calls and switches back.</summary>
    /// <returns>The results of the calls, in order.</returns>
    /// <exception cref="Win32Exception">A required call failed, and later calls were skipped. The thread has been restored.</exception>
    internal nint[] ExecuteCalls()
    {
        var calls = (RawSystemCall*)AllocateZeroed((_enterCalls.Count + _workCalls.Count + _restoreCalls.Count) * sizeof(RawSystemCall));
        var next = calls;
        foreach (var call in _enterCalls.Concat(_workCalls.Select(work => work.Call)).Concat(_restoreCalls))
            *next++ = call;
        var completedCount = InvokeNativeCalls(
            calls, _enterCalls.Count + _workCalls.Count, Functions.SystemCall, Functions.Spawn, Functions.ErrnoLocation);
        var restoreCalls = calls + _enterCalls.Count + _workCalls.Count;
        // The restore calls are valid however far the switch got, so a single restore path is enough.
        var restoredCount = InvokeNativeCalls(restoreCalls, _restoreCalls.Count, Functions.SystemCall, Functions.Spawn, Functions.ErrnoLocation);
        if (restoredCount < _restoreCalls.Count)
            Environment.FailFast(
                $"a thread could not restore its original user and namespace: {Marshal.GetPInvokeErrorMessage(restoreCalls[restoredCount].Error)}");
        if (completedCount < _enterCalls.Count)
            throw CreateErrnoException("switch to the sandbox's user, namespace or AppArmor profile", calls[completedCount].Error);
        if (completedCount < _enterCalls.Count + _workCalls.Count)
            throw CreateErrnoException(_workCalls[completedCount - _enterCalls.Count].Name, calls[completedCount].Error);
        var results = new nint[_workCalls.Count];
        for (var i = 0; i < results.Length; i++)
            results[i] = calls[_enterCalls.Count + i].Result;
        return results;
    }

    public void Dispose()
    {
        foreach (var block in _allocations)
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
    private static int InvokeNativeCalls(
        RawSystemCall* calls,
        int count,
        delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint> systemCall,
        delegate* unmanaged<nint, nint, nint, nint, nint, nint, int> spawn,
        delegate* unmanaged<int*> errnoLocation)
    {
        for (var i = 0; i < count; i++)
        {
            var call = calls + i;
            if (call->Number == PosixSpawnCallNumber)
            {
                call->Error = spawn(call->Arg0, call->Arg1, call->Arg2, call->Arg3, call->Arg4, call->Arg5);
                call->Result = call->Error == 0 ? 0 : -1;
            }
            else
            {
                call->Result = systemCall(call->Number, call->Arg0, call->Arg1, call->Arg2, call->Arg3, call->Arg4, call->Arg5);
                call->Error = call->Result == -1 ? *errnoLocation() : 0;
            }

            if (call->Error != 0 && call->MayFail == 0)
                return i;
        }

        return count;
    }

    private IEnumerable<RawSystemCall> CreateEnterNamespaceCalls(MountNamespaceHandles target) =>
    [
        // Unshare first: a thread cannot change its mount namespace while it shares its root and working directory, for example with a
        // thread that the runtime created since.
        CreateCall(SystemCallNumbers.Unshare, LibC.CloneFiles),
        CreateCall(SystemCallNumbers.Setns, GetRawDescriptor(target.Namespace), LibC.CloneNewMounts),
        // `setns` moves the thread to the namespace's root, which differs from the process's root after a `chroot`.
        CreateCall(SystemCallNumbers.Fchdir, GetRawDescriptor(target.Root)),
        CreateCall(SystemCallNumbers.Chroot, AllocateCString(".")),
    ];

    private (nint Count, nint Groups) GetCurrentGroups()
    {
        const int maxGroups = 65536;
        var groups = AllocateZeroed(maxGroups * sizeof(int));
        var call = CreateCall(SystemCallNumbers.Getgroups, maxGroups, groups);
        if (InvokeNativeCalls(&call, 1, Functions.SystemCall, Functions.Spawn, Functions.ErrnoLocation) != 1)
            throw CreateErrnoException("getgroups", call.Error);
        return (call.Result, groups);
    }

    private SafeFileHandle TakeOwnership(SafeFileHandle handle)
    {
        _handles.Add(handle);
        return handle;
    }

    private static nint GetRawDescriptor(SafeFileHandle handle) => handle.DangerousGetHandle();

    private static RawSystemCall CreateCall(nint number, params ReadOnlySpan<nint> arguments)
    {
        Span<nint> args = stackalloc nint[6];
        args.Clear();
        arguments.CopyTo(args);
        return new RawSystemCall { Number = number, Arg0 = args[0], Arg1 = args[1], Arg2 = args[2], Arg3 = args[3], Arg4 = args[4], Arg5 = args[5] };
    }

    private static Win32Exception CreateErrnoException(string name, int error) => new(error, $"{name}: {Marshal.GetPInvokeErrorMessage(error)}");

    /// <summary>Function pointers into libc. Regular P/Invoke stubs are avoided because they may run managed code.</summary>
    private sealed class LibCFunctionPointers
    {
        internal required delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint> SystemCall { get; init; }

        internal required delegate* unmanaged<nint, nint, nint, nint, nint, nint, int> Spawn { get; init; }

        internal required delegate* unmanaged<int*> ErrnoLocation { get; init; }

        internal static LibCFunctionPointers Load()
        {
            var library = NativeLibrary.Load("libc.so.6");
            var functions = new LibCFunctionPointers
            {
                SystemCall = (delegate* unmanaged<nint, nint, nint, nint, nint, nint, nint, nint>)NativeLibrary.GetExport(library, "syscall"),
                Spawn = (delegate* unmanaged<nint, nint, nint, nint, nint, nint, int>)NativeLibrary.GetExport(library, "posix_spawn"),
                ErrnoLocation = (delegate* unmanaged<int*>)NativeLibrary.GetExport(library, "__errno_location"),
            };
            // Warm up every path before any switch, so that the runtime's first-call work happens now: a call that succeeds, a call that
            // fails and a spawn that starts nothing.
            var calls = stackalloc RawSystemCall[3];
            calls[0] = CreateCall(SystemCallNumbers.Getpid);
            calls[1] = CreateCall(SystemCallNumbers.Write, -1, 0, 0);
            calls[1].MayFail = 1;
            // Spawn an empty path with no arguments, which always fails.
            var zeroed = stackalloc nint[2];
            calls[2] = CreateCall(PosixSpawnCallNumber, (nint)(zeroed + 1), (nint)zeroed, 0, 0, (nint)zeroed, (nint)zeroed);
            calls[2].MayFail = 1;
            _ = InvokeNativeCalls(calls, 3, functions.SystemCall, functions.Spawn, functions.ErrnoLocation);
            return functions;
        }
    }
}
