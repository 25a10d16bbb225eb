using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// Starts a process with <c>posix_spawn</c>. Entry n of the descriptor list becomes the child's descriptor n, and all others are closed.
/// Signals are reset to their defaults, and the child leads its own process group. glibc uses <c>vfork</c>, so the cost does not grow with
/// the heap size.
/// </summary>
internal static unsafe class PosixSpawnInvoker
{
    // The buffer size for glibc's opaque spawn types. It exceeds their size on every architecture (80, 336 and 128 bytes on x86-64).
    private const int OpaqueBytes = 1024;
    private const short SetProcessGroupFlag = 0x02;
    private const short SetSignalDefaultsFlag = 0x04;
    private const short SetSignalMaskFlag = 0x08;

    /// <summary>Starts a program and returns its process ID.</summary>
    /// <param name="scope">The user and namespaces to start it with. The caller disposes the scope.</param>
    internal static int SpawnProcess(
        string path,
        IReadOnlyList<string> argv,
        IReadOnlyList<string> environment,
        IReadOnlyList<SafeFileHandle> descriptors,
        ThreadIdentityScope scope
    )
    {
        using var arguments = new NativeStringArray(argv);
        using var variables = new NativeStringArray(environment);
        var actions = stackalloc byte[OpaqueBytes];
        var attributes = stackalloc byte[OpaqueBytes];
        ThrowIfError(LibC.InitSpawnFileActions(actions), "posix_spawn_file_actions_init");
        ThrowIfError(LibC.InitSpawnAttributes(attributes), "posix_spawnattr_init");
        var duplicates = new List<SafeFileHandle>(descriptors.Count);
        try
        {
            AddDescriptorActions(actions, descriptors, duplicates);
            ConfigureSpawnAttributes(attributes);
            int pid;
            scope.AddCall(
                $"posix_spawn {path}",
                ThreadIdentityScope.PosixSpawnCallNumber,
                [(nint)(&pid), scope.AllocateCString(path), (nint)actions, (nint)attributes, (nint)arguments.Pointer, (nint)variables.Pointer]
            );
            scope.ExecuteCalls();
            return pid;
        }
        finally
        {
            foreach (var handle in duplicates)
                handle.Dispose();
            _ = LibC.DestroySpawnFileActions(actions);
            _ = LibC.DestroySpawnAttributes(attributes);
        }
    }

    private static void AddDescriptorActions(byte* actions, IReadOnlyList<SafeFileHandle> descriptors, List<SafeFileHandle> duplicates)
    {
        for (var target = 0; target < descriptors.Count; target++)
        {
            // An earlier `dup2` could overwrite a source descriptor in the target range, so use a duplicate above that range.
            var source = descriptors[target];
            if ((int)source.DangerousGetHandle() < descriptors.Count)
                duplicates.Add(source = DuplicateAbove(source, descriptors.Count));
            ThrowIfError(LibC.AddSpawnDup2Action(actions, (int)source.DangerousGetHandle(), target), "adddup2");
        }

        ThrowIfError(LibC.AddSpawnCloseFromAction(actions, descriptors.Count), "addclosefrom");
    }

    private static SafeFileHandle DuplicateAbove(SafeFileHandle source, int minDescriptor)
    {
        const int duplicateCloseOnExec = 1030;
        var fd = LibC.Fcntl((int)source.DangerousGetHandle(), duplicateCloseOnExec, minDescriptor);
        return fd >= 0 ? new SafeFileHandle(fd, ownsHandle: true) : throw FileDescriptorHelper.CreateErrnoException("fcntl");
    }

    private static void ConfigureSpawnAttributes(byte* attributes)
    {
        var signals = stackalloc byte[OpaqueBytes];
        _ = LibC.FillSignalSet(signals);
        ThrowIfError(LibC.SetSpawnDefaultSignals(attributes, signals), "setsigdefault");
        _ = LibC.ClearSignalSet(signals);
        ThrowIfError(LibC.SetSpawnSignalMask(attributes, signals), "setsigmask");
        ThrowIfError(LibC.SetSpawnProcessGroup(attributes, 0), "setpgroup");
        ThrowIfError(LibC.SetSpawnFlags(attributes, SetProcessGroupFlag | SetSignalDefaultsFlag | SetSignalMaskFlag), "setflags");
    }

    private static void ThrowIfError(int error, string operation)
    {
        if (error != 0)
            throw new Win32Exception(error, $"{operation}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>A null-terminated array of C strings.</summary>
    private sealed class NativeStringArray : IDisposable
    {
        private readonly nint _block;

        internal NativeStringArray(IReadOnlyList<string> values)
        {
            var tableBytes = (values.Count + 1) * sizeof(nint);
            var bytes = tableBytes;
            foreach (var value in values)
            {
                // Reject NUL, because it would truncate the value and the kernel would see something other than what was checked and
                // approved.
                if (value.Contains('\0', StringComparison.Ordinal))
                    throw new ArgumentException("an argument or variable contains a NUL byte", nameof(values));
                bytes += Encoding.UTF8.GetByteCount(value) + 1;
            }

            _block = Marshal.AllocHGlobal(bytes);
            var table = (byte**)_block;
            var next = (byte*)_block + tableBytes;
            var end = (byte*)_block + bytes;
            for (var i = 0; i < values.Count; i++)
            {
                table[i] = next;
                next += Encoding.UTF8.GetBytes(values[i], new Span<byte>(next, (int)(end - next)));
                *next++ = 0;
            }

            table[values.Count] = null;
        }

        internal byte** Pointer => (byte**)_block;

        public void Dispose() => Marshal.FreeHGlobal(_block);
    }
}
