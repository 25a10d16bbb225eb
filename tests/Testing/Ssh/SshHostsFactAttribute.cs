using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Xunit;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>
/// Marks a test that uses <see cref="SshHostFixture"/>. The test is skipped, with a reason, if SSH hosts cannot be created on this machine.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SshHostsFactAttribute : FactAttribute
{
    /// <summary>Why SSH hosts cannot be created on this machine, or null if they can.</summary>
    public static readonly Lazy<string?> SkipReason = new(CheckPrerequisites);

    /// <summary>Skips the test if the current user cannot create SSH hosts.</summary>
    public SshHostsFactAttribute() => Skip = SkipReason.Value;

    private static string? CheckPrerequisites()
    {
        try
        {
            DemoHostGroup.EnsurePrerequisites();
        }
        catch (DemoHostException e)
        {
            return e.Message;
        }

        using var probe = Process.Start(new ProcessStartInfo("unshare", ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "true"])
        {
            RedirectStandardError = true,
            UseShellExecute = false,
        })!;
        probe.WaitForExit();
        return probe.ExitCode == 0 ? null : "SSH hosts need namespaces, which root may not make here (no CAP_SYS_ADMIN).";
    }
}

/// <summary>
/// Marks a theory that uses <see cref="SshHostFixture"/>. The theory is skipped, with a reason, if SSH hosts cannot be created on this machine.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SshHostsTheoryAttribute : TheoryAttribute
{
    /// <summary>Skips the theory if the current user cannot create SSH hosts.</summary>
    public SshHostsTheoryAttribute() => Skip = SshHostsFactAttribute.SkipReason.Value;
}
