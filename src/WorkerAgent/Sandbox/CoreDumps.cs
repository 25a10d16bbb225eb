using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Prevents a step's memory from ending up in a core dump. With a limit of 1, the kernel neither writes a dump nor pipes one to the
/// <c>core_pattern</c> program; with 0, it still pipes one (core(5), <c>do_coredump</c>). Hardened machines set a hard limit of 0 that only
/// root can raise, so there the dump is filtered to contain no memory.
/// </summary>
internal static class CoreDumps
{
    /// <summary>The <c>RLIMIT_CORE</c> value that disables core dumps completely.</summary>
    internal const ulong None = 1;

    private const int Resource = 4;
    private const string Filter = "/proc/self/coredump_filter";

    /// <summary>
    /// Excludes all memory from core dumps if the hard limit is 0. Call it before starting any child process, because children inherit the
    /// filter.
    /// </summary>
    internal static void LeaveMemoryOutWhereLimitIsZero()
    {
        if (Limits().Hard >= None) return;
        try
        {
            File.WriteAllText(Filter, "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The sandbox probe reports this failure for each profile that requires the control.
        }
    }

    /// <summary>Returns an error message if a core dump could expose this process's memory; otherwise null.</summary>
    internal static string? Problem()
    {
        var (soft, hard) = Limits();
        if ((soft, hard) == (None, None)) return null;
        if (hard == 0 && File.ReadAllText(Filter).Trim().Trim('0').Length == 0) return null;
        return $"the soft and hard core dump limits are {soft} and {hard}, not {None}";
    }

    /// <summary>Attempts to lower the limit to 0, at which the kernel would pipe a dump to a program outside the sandbox.</summary>
    internal static unsafe void TryZero()
    {
        var zero = stackalloc ulong[2] { 0, 0 };
        _ = LibC.Prlimit(0, Resource, zero, null);
    }

    private static unsafe (ulong Soft, ulong Hard) Limits()
    {
        var limits = stackalloc ulong[2];
        return LibC.Prlimit(0, Resource, null, limits) == 0 ? (limits[0], limits[1]) : (ulong.MaxValue, ulong.MaxValue);
    }
}
