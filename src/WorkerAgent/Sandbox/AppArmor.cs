using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Mandatory access control. bwrap starts under <see cref="SandboxProfile"/>, which lets it do its work; every program that it starts is confined by
/// <see cref="StepProfile"/> on top (stacked, which no-new-privileges allows). Whether that holds is not believed but looked at inside: probe
/// <c>mac_label</c>.
/// </summary>
internal static class AppArmor
{
    internal const string SandboxProfile = "cavra_sandbox";
    internal const string StepProfile = "cavra_step";
    private const string Enabled = "/sys/module/apparmor/parameters/enabled";
    private const string Loaded = "/sys/kernel/security/apparmor/profiles";
    private const string Restriction = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";
    private const string LoadIt = "as root, run worker --apparmor-profile | apparmor_parser -r";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);
    private static readonly string[] LabelFiles = ["/proc/thread-self/attr/apparmor/exec", "/proc/thread-self/attr/exec"];

    /// <summary>This machine's apparmor_parser, where it has one.</summary>
    internal static string? Parser => MachineControls.FindProgram("apparmor_parser", Environment.GetEnvironmentVariable("PATH"));

    /// <summary>The kernel has it and it is on.</summary>
    internal static bool IsActive => File.Exists(Enabled) && File.ReadAllText(Enabled).StartsWith('Y');

    /// <summary>The two profiles as this machine's apparmor_parser reads them; where there is none, as the kernel needs them.</summary>
    /// <param name="parser">Path of apparmor_parser; this machine's when null.</param>
    internal static string Text(string? parser = null) =>
        Text(withNamespaces: (parser ?? Parser) is { } program ? Reads(program, Text(withNamespaces: true)) : File.Exists(Restriction));

    /// <summary>Whether apparmor_parser understands a text. Nothing is loaded.</summary>
    internal static bool Reads(string parser, string text) => Take(parser, text, "--skip-kernel-load", "--skip-cache");

    /// <summary>What to do when the kernel keeps user namespaces from programs without a profile, as that of Ubuntu 24.04 does.</summary>
    /// <param name="restriction">The kernel's setting.</param>
    /// <returns>Nothing where that is not so.</returns>
    internal static string NamespaceAdvice(string restriction = Restriction) =>
        File.Exists(restriction) && File.ReadAllText(restriction).Trim() != "0"
            ? $"; this kernel allows user namespaces only for programs that have an AppArmor profile: {LoadIt}"
            : "";

    /// <summary>
    /// The two profiles as text for apparmor_parser. The step's is stacked on the one that a program would get anyhow: with <c>cix</c> that is the
    /// present one; with <c>px</c> it would be one of the program's own, and without that nothing starts.
    /// </summary>
    /// <param name="withNamespaces">Name user namespaces, which parsers before version 4 do not know and kernels of that time do not mediate.</param>
    private static string Text(bool withNamespaces) => $$"""
        profile {{SandboxProfile}} flags=(attach_disconnected,mediate_deleted) {
          capability,
          network,
          unix,
          signal,
          ptrace,
          mount,
          remount,
          umount,
          pivot_root,
        {{(withNamespaces ? "  userns,\n" : "")}}  file rwlkm /{**,},
          cix /** -> &{{StepProfile}},
        }

        profile {{StepProfile}} flags=(attach_disconnected,mediate_deleted) {
          network inet stream,
          network inet6 stream,
          network inet dgram,
          network inet6 dgram,
          network netlink raw,
          unix,
          signal,
          ptrace peer={{SandboxProfile}}//&{{StepProfile}},
          deny ptrace peer={{SandboxProfile}},
          file rwlkm /{**,},
          ix /**,
          deny /proc/sys/** w,
          deny /proc/sysrq-trigger rw,
          deny /proc/kcore rw,
          deny /proc/*/mem w,
          deny /sys/** w,
        }

        """;

    /// <summary>Loads the profiles where the kernel has AppArmor, or looks whether an administrator has.</summary>
    /// <returns>Whether steps can be confined, and why not.</returns>
    internal static (bool Ok, string Detail) Prepare()
    {
        if (!IsActive)
            return (false, "the kernel does not support AppArmor");
        var isLoaded = LibC.EffectiveUser() == 0 && Parser is { } parser
            && (Load(parser, Text(withNamespaces: true)) || Load(parser, Text(withNamespaces: false)));
        return isLoaded || IsLoaded()
            ? (true, $"AppArmor, profile {StepProfile}")
            : (false, $"AppArmor is enabled but the profile {StepProfile} is not loaded: {LoadIt}");
    }

    /// <summary>What the program that is started on this trip is confined by. To be called by the thread that makes it.</summary>
    internal static void LabelStart(ThreadIdentityScope trip, string profile)
    {
        var file = LabelFiles.First(File.Exists);
        trip.Around(OwnedFd.Open(file, LibC.OpenReadWrite), "exec " + profile, OwnedFd.Open(file, LibC.OpenReadWrite), "exec unconfined");
    }

    private static bool Load(string parser, string text) => Take(parser, text, "--replace", "--skip-cache");

    /// <summary>Gives a text to apparmor_parser.</summary>
    /// <returns>Whether it took it.</returns>
    private static bool Take(string parser, string text, params string[] options)
    {
        var start = new ProcessStartInfo(parser, options)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(start)!;
        try
        {
            process.StandardInput.Write(text);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It has ended before it had read all; its exit code says why.
        }

        if (process.WaitForExit(Limit))
            return process.ExitCode == 0;
        process.Kill();
        return false;
    }

    private static bool IsLoaded()
    {
        try
        {
            return File.ReadLines(Loaded).Any(line => line == $"{StepProfile} (enforce)");
        }
        catch (UnauthorizedAccessException)
        {
            return IsKnown();
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Only root may read the list of profiles; to others the kernel says whether a profile exists when they ask for it.</summary>
    private static bool IsKnown()
    {
        try
        {
            var file = LabelFiles.First(File.Exists);
            File.WriteAllText(file, "exec " + SandboxProfile);
            File.WriteAllText(file, "exec unconfined");
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
