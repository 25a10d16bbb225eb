using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>
/// C library calls that .NET does not expose. Requires Linux with glibc 2.34 or later, for the <c>closefrom</c> action of
/// <c>posix_spawn</c>.
/// </summary>
internal static partial class LibC
{
    internal const int OpenWriteOnly = 1;
    internal const int OpenReadWrite = 2;
    internal const int CloseOnExec = 0x80000;
    internal const int NonBlocking = 0x800;
    internal const int SignalInterrupt = 2;
    internal const int SignalKill = 9;
    internal const int SignalContinue = 18;
    internal const int SignalStop = 19;
    internal const int NoHang = 1;
    internal const short PollIn = 1;
    internal const int NoMemory = 12;
    internal const int TooManyFilesOnMachine = 23;
    internal const int TooManyFiles = 24;
    private const string Library = "libc";

    [LibraryImport(Library, EntryPoint = "pipe2", SetLastError = true)]
    internal static unsafe partial int Pipe2(int* ends, int flags);

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Open(string path, int flags);

    [LibraryImport(Library, EntryPoint = "mkfifo", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int MakeFifo(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "close", SetLastError = true)]
    internal static partial int Close(int fd);

    [LibraryImport(Library, EntryPoint = "fcntl", SetLastError = true)]
    internal static partial int Fcntl(int fd, int command, int argument);

    [LibraryImport(Library, EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int MemfdCreate(string name, uint flags);

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    internal static unsafe partial nint Write(int fd, byte* buffer, nint count);

    [LibraryImport(Library, EntryPoint = "read", SetLastError = true)]
    internal static unsafe partial nint Read(int fd, byte* buffer, nint count);

    [LibraryImport(Library, EntryPoint = "lseek", SetLastError = true)]
    internal static partial long Seek(int fd, long offset, int whence);

    [LibraryImport(Library, EntryPoint = "kill", SetLastError = true)]
    internal static partial int Kill(int pid, int signal);

    [LibraryImport(Library, EntryPoint = "waitpid", SetLastError = true)]
    internal static unsafe partial int WaitPid(int pid, int* status, int options);

    [LibraryImport(Library, EntryPoint = "prctl", SetLastError = true)]
    internal static partial int Prctl(int option, nuint arg2, nuint arg3, nuint arg4, nuint arg5);

    [LibraryImport(Library, EntryPoint = "prlimit64", SetLastError = true)]
    internal static unsafe partial int Prlimit(int pid, int resource, ulong* newLimit, ulong* oldLimit);

    [LibraryImport(Library, EntryPoint = "fdatasync", SetLastError = true)]
    internal static partial int FileDataSync(int fd);

    /// <summary>Preallocates file space. Returns the error number instead of setting <c>errno</c>.</summary>
    [LibraryImport(Library, EntryPoint = "posix_fallocate")]
    internal static partial int AllocateFileSpace(int fd, long offset, long length);

    [LibraryImport(Library, EntryPoint = "poll", SetLastError = true)]
    internal static unsafe partial int Poll(PollRequest* requests, nuint count, int timeoutMilliseconds);

    /// <summary>
    /// Calls <c>pidfd_open(2)</c> by number, because Debian 12's glibc has no wrapper. The number is the same on every architecture.
    /// </summary>
    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true)]
    internal static partial nint PidFdOpen(nint number, int pid, uint flags);

    /// <summary>Calls <c>pidfd_getfd(2)</c> to duplicate a file descriptor of another process.</summary>
    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true)]
    internal static partial nint PidFdGetFd(nint number, int pidFd, int targetFd, uint flags);

    /// <summary>Calls <c>pidfd_send_signal(2)</c>, which signals the intended process even if its PID has been reused.</summary>
    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true)]
    internal static partial nint PidFdSendSignal(nint number, int pidFd, int signal, nint info, uint flags);

    internal const nint PidFdOpenNumber = 434;
    internal const nint PidFdSendSignalNumber = 424;

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_init")]
    internal static unsafe partial int InitSpawnFileActions(byte* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_destroy")]
    internal static unsafe partial int DestroySpawnFileActions(byte* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_adddup2")]
    internal static unsafe partial int AddSpawnDup2Action(byte* actions, int from, int to);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_addclosefrom_np")]
    internal static unsafe partial int AddSpawnCloseFromAction(byte* actions, int from);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_init")]
    internal static unsafe partial int InitSpawnAttributes(byte* attributes);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_destroy")]
    internal static unsafe partial int DestroySpawnAttributes(byte* attributes);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setflags")]
    internal static unsafe partial int SetSpawnFlags(byte* attributes, short flags);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setpgroup")]
    internal static unsafe partial int SetSpawnProcessGroup(byte* attributes, int group);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setsigdefault")]
    internal static unsafe partial int SetSpawnDefaultSignals(byte* attributes, byte* signals);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setsigmask")]
    internal static unsafe partial int SetSpawnSignalMask(byte* attributes, byte* signals);

    [LibraryImport(Library, EntryPoint = "sigfillset")]
    internal static unsafe partial int FillSignalSet(byte* signals);

    [LibraryImport(Library, EntryPoint = "sigemptyset")]
    internal static unsafe partial int ClearSignalSet(byte* signals);

    [LibraryImport(Library, EntryPoint = "sendmsg", SetLastError = true)]
    internal static unsafe partial nint SendMessage(int fd, SocketMessageHeader* message, int flags);

    /// <summary>The native <c>struct msghdr</c>, which describes a message for <c>sendmsg</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal unsafe struct SocketMessageHeader
    {
        internal void* Name;
        internal uint NameLength;
        internal NativeIoVector* Vectors;
        internal nuint VectorCount;
        internal void* Control;
        internal nuint ControlLength;
        internal int Flags;
    }

    /// <summary>The native <c>struct iovec</c>, which describes one buffer.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal unsafe struct NativeIoVector
    {
        internal void* Start;
        internal nuint Length;
    }

    /// <summary>The native <c>struct cmsghdr</c>, followed by one file descriptor.</summary>
    [StructLayout(LayoutKind.Sequential)]
    internal struct DescriptorControlMessage
    {
        internal nuint Length;
        internal int Level;
        internal int Type;
        internal int Descriptor;
    }

    [StructLayout(LayoutKind.Sequential)]
    internal struct PollRequest
    {
        internal int Fd;
        internal short Events;
        internal short ReturnedEvents;
    }
}
