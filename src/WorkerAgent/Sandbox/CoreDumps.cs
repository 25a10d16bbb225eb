using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Nothing that a step held in memory is left in a dump. At a limit of 1 the kernel writes none and hands none to the program that core_pattern
/// names; at 0 it still does the latter (core(5), do_coredump). Hardened machines set a hard limit of 0, which nobody but root can raise: there the
/// dump that such a program gets has no memory in it.
/// </summary>
internal static class CoreDumps
{
    /// <summary>The limit at which there is no dump at all.</summary>
    internal const ulong None = 1;

    private const int Resource = 4;
    private const string Filter = "/proc/self/coredump_filter";

    /// <summary>To be called before any child is started: all of them inherit it.</summary>
    internal static void LeaveMemoryOutWhereLimitIsZero()
    {
        if (Limits().Hard >= None) return;
        try
        {
            File.WriteAllText(Filter, "0");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The probe tells it of each profile that needs it.
        }
    }

    /// <summary>What is wrong with this process's own limits; null when no dump can tell what it held.</summary>
    internal static string? Problem()
    {
        var (soft, hard) = Limits();
        if ((soft, hard) == (None, None)) return null;
        if (hard == 0 && File.ReadAllText(Filter).Trim().Trim('0').Length == 0) return null;
        return $"the soft and hard core dump limits are {soft} and {hard}, not {None}";
    }

    /// <summary>Tries to go back to 0, where a program of the host's would get the dump.</summary>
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
