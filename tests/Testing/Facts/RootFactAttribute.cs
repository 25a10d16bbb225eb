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
    /// <param name="what">Why the test needs root. Included in the skip message.</param>
    /// <param name="mounts">Whether the test mounts file systems, which requires <c>CAP_SYS_ADMIN</c>.</param>
    public RootFactAttribute(string what, bool mounts = false)
    {
        (What, Mounts) = (what, mounts);
        if (!Environment.IsPrivilegedProcess) Skip = $"needs root: {what}";
        else if (mounts && !MayMount()) Skip = $"root may not mount here (no CAP_SYS_ADMIN): {what}";
    }

    /// <summary>Why the test needs root.</summary>
    public string What { get; }

    public bool Mounts { get; }

    private static bool MayMount()
    {
        using var probe = Process.Start(
            new ProcessStartInfo("unshare", ["--mount", "true"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        probe.WaitForExit();
        return probe.ExitCode == 0;
    }
}
