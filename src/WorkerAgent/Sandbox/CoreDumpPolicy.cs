using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Prevents a step's memory from ending up in a core dump. With a limit of 1, the kernel neither writes a dump nor pipes one to the
/// <c>core_pattern</c> program; with 0, it still pipes one (core(5), <c>do_coredump</c>). Hardened machines set a hard limit of 0 that only
/// root can raise, so there the dump is filtered to contain no memory.
/// </summary>
internal static class CoreDumpPolicy
{
    /// <summary>The <c>RLIMIT_CORE</c> value that disables core dumps completely.</summary>
    internal const ulong DisabledLimit = 1;

    private const int RlimitCore = 4;
    private const string CoredumpFilterPath = "/proc/self/coredump_filter";

    /// <summary>
    /// Excludes all memory from core dumps if the hard limit is 0. Call it before starting any child process, because children inherit the
    /// filter.
    /// </summary>
    internal static void ExcludeMemoryIfHardLimitIsZero()
    {
        if (GetCoreDumpLimits().Hard >= DisabledLimit) return;
        try
        {
            File.WriteAllText(CoredumpFilterPath, "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The sandbox probe reports this failure for each profile that requires the control.
        }
    }

    /// <summary>Returns an error message if a core dump could expose this process's memory; otherwise null.</summary>
    internal static string? VerifyDumpsDisabled()
    {
        var (soft, hard) = GetCoreDumpLimits();
        if ((soft, hard) == (DisabledLimit, DisabledLimit)) return null;
        if (hard == 0 && File.ReadAllText(CoredumpFilterPath).Trim().Trim('0').Length == 0) return null;
        return $"the soft and hard core dump limits are {soft} and {hard}, not {DisabledLimit}";
    }

    /// <summary>Attempts to lower the limit to 0, at which the kernel would pipe a dump to a program outside the sandbox.</summary>
    internal static unsafe void AttemptResetLimitToZero()
    {
        var zero = stackalloc ulong[2] { 0, 0 };
        _ = LibC.Prlimit(0, RlimitCore, zero, null);
    }

    private static unsafe (ulong Soft, ulong Hard) GetCoreDumpLimits()
    {
        var limits = stackalloc ulong[2];
        return LibC.Prlimit(0, RlimitCore, null, limits) == 0 ? (limits[0], limits[1]) : (ulong.MaxValue, ulong.MaxValue);
    }
}
