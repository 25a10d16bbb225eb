using System.Diagnostics;

namespace Cavra.Actors.Testing.Facts;

/// <summary>
/// Marks a test that requires root. The test is skipped, with a reason, for other users and for a root user without a required mount
/// permission.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class RootFactAttribute : Xunit.FactAttribute
{
    /// <summary>Skips the test unless the process has the required privileges.</summary>
    /// <param name="reason">Why the test needs root. Included in the skip message.</param>
    /// <param name="requiresMount">Whether the test mounts file systems, which requires <c>CAP_SYS_ADMIN</c>.</param>
    public RootFactAttribute(string reason, bool requiresMount = false)
    {
        (Reason, RequiresMount) = (reason, requiresMount);
        if (!Environment.IsPrivilegedProcess) Skip = $"needs root: {reason}";
        else if (requiresMount && !CanMount()) Skip = $"root may not mount here (no CAP_SYS_ADMIN): {reason}";
    }

    /// <summary>Why the test needs root.</summary>
    public string Reason { get; }

    public bool RequiresMount { get; }

    private static bool CanMount()
    {
        using var probe = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "true"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        probe.WaitForExit();
        return probe.ExitCode == 0;
    }
}
