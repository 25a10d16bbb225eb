using System.Diagnostics;
using Cavra.Actors.Cli.Dev.Demo.Machines;
using Xunit;

namespace Cavra.Actors.Testing.Ssh;

/// <summary>A test that uses <see cref="SshHosts"/>; skipped, with the reason, where they cannot be made.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SshHostsFactAttribute : FactAttribute
{
    /// <summary>Why they cannot be made here; null where they can.</summary>
    public static readonly Lazy<string?> Obstacle = new(Look);

    /// <summary>Looks whether this user may make such hosts here.</summary>
    public SshHostsFactAttribute() => Skip = Obstacle.Value;

    private static string? Look()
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

/// <summary>The same for a test with several rows.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SshHostsTheoryAttribute : TheoryAttribute
{
    /// <summary>Looks whether this user may make such hosts here.</summary>
    public SshHostsTheoryAttribute() => Skip = SshHostsFactAttribute.Obstacle.Value;
}
