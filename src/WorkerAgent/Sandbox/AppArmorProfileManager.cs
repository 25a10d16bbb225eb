using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// Manages the AppArmor profiles for mandatory access control. bwrap starts under <see cref="SandboxProfileName"/>, which permits sandbox
/// setup. Every program that it starts is also confined by <see cref="StepProfileName"/>, stacked on top, which no-new-privileges allows. The
/// <c>mac_label</c> probe verifies this from inside the sandbox.
/// </summary>
internal static class AppArmorProfileManager
{
    internal const string SandboxProfileName = "cavra_sandbox";
    internal const string StepProfileName = "cavra_step";
    private const string EnabledFlagPath = "/sys/module/apparmor/parameters/enabled";
    private const string LoadedProfilesPath = "/sys/kernel/security/apparmor/profiles";
    private const string UserNsRestrictionPath = "/proc/sys/kernel/apparmor_restrict_unprivileged_userns";
    private const string ProfilePath = "/etc/apparmor.d/cavra";
    private static readonly TimeSpan ParserTimeout = TimeSpan.FromSeconds(20);
    private static readonly string[] LabelFiles = ["/proc/thread-self/attr/apparmor/exec", "/proc/thread-self/attr/exec"];

    /// <summary>The path of <c>apparmor_parser</c>, or null if it is not installed.</summary>
    internal static string? ParserPath => MachineSandboxSupport.FindProgram("apparmor_parser", Environment.GetEnvironmentVariable("PATH"));

    /// <summary>The command with which an ordinary user loads the profiles, now and at every boot.</summary>
    internal static string LoadCommand =>
        (ParserPath is null ? "sudo apt-get install apparmor && " : "")
        + WorkerExecutable.ShellCommand
        + $" --apparmor-profile | sudo tee {ProfilePath} >/dev/null && sudo apparmor_parser -r {ProfilePath}";

    /// <summary>Whether the kernel supports AppArmor and has it enabled.</summary>
    internal static bool IsEnabled => File.Exists(EnabledFlagPath) && File.ReadAllText(EnabledFlagPath).StartsWith('Y');

    /// <summary>
    /// Returns both profiles in the syntax that <c>apparmor_parser</c> accepts or, if it is not installed, that the kernel requires.
    /// </summary>
    /// <param name="parser">The path of <c>apparmor_parser</c>, or null to search for it.</param>
    internal static string BuildProfileText(string? parser = null) =>
        FormatProfiles(withNamespaces: (parser ?? ParserPath) is { } program
            ? CanParseProfile(program, FormatProfiles(withNamespaces: true))
            : File.Exists(UserNsRestrictionPath));

    /// <summary>Returns whether <c>apparmor_parser</c> accepts the profile text, without loading it.</summary>
    internal static bool CanParseProfile(string parser, string text) => TryRunParser(parser, text, "--skip-kernel-load", "--skip-cache");

    /// <summary>
    /// Returns advice for kernels that deny user namespaces to programs without an AppArmor profile, such as that of Ubuntu 24.04.
    /// </summary>
    /// <param name="settingPath">The path of the kernel setting.</param>
    /// <returns>An empty string if the kernel has no such restriction.</returns>
    internal static string GetUserNamespaceAdvice(string settingPath = UserNsRestrictionPath) =>
        File.Exists(settingPath) && File.ReadAllText(settingPath).Trim() != "0"
            ? $"; this kernel allows user namespaces only for programs that have an AppArmor profile"
            : "";

    /// <summary>
    /// Formats both profiles for <c>apparmor_parser</c>. The step profile is stacked with <c>cix</c>, which inherits the current profile.
    /// <c>px</c> would require each program to have its own profile, and nothing would start.
    /// </summary>
    /// <param name="withNamespaces">
    /// Whether to include the <c>userns</c> rule. Parsers before version 4 reject it, and kernels of that age do not mediate user
    /// namespaces.
    /// </param>
    private static string FormatProfiles(bool withNamespaces)
    {
        using var reader = new StreamReader(typeof(AppArmorProfileManager).Assembly.GetManifestResourceStream("cavra.apparmor")!);
        var text = reader.ReadToEnd();
        return withNamespaces ? text : text.Replace("  userns,\n", "", StringComparison.Ordinal);
    }

    /// <summary>Loads the profiles if the kernel has AppArmor, or checks whether an administrator has loaded them.</summary>
    /// <returns>Whether steps can be confined, with an explanation.</returns>
    internal static (bool Ok, string Detail) EnsureProfilesLoaded()
    {
        if (!IsEnabled)
            return (false, "the kernel does not support AppArmor");
        var isLoaded = LibC.GetEffectiveUserId() == 0 && ParserPath is { } parser
            && (TryLoadProfiles(parser, FormatProfiles(withNamespaces: true)) || TryLoadProfiles(parser, FormatProfiles(withNamespaces: false)));
        return isLoaded || IsStepProfileLoaded()
            ? (true, $"AppArmor, profile {StepProfileName}")
            : (false, $"AppArmor is enabled but the profile {StepProfileName} is not loaded");
    }

    /// <summary>
    /// Sets the AppArmor profile for the program that is started within the identity scope. Must be called on the thread that starts it.
    /// </summary>
    internal static void SetExecProfile(ThreadIdentityScope scope, string profile)
    {
        var file = LabelFiles.First(File.Exists);
        scope.WithSurroundingWrites(FileDescriptorHelper.OpenFile(file, LibC.OpenReadWrite), "exec " + profile,
            FileDescriptorHelper.OpenFile(file, LibC.OpenReadWrite), "exec unconfined");
    }

    private static bool TryLoadProfiles(string parser, string text) => TryRunParser(parser, text, "--replace", "--skip-cache");

    /// <summary>Pipes the text to <c>apparmor_parser</c> and returns whether it succeeded.</summary>
    private static bool TryRunParser(string parser, string text, params string[] options)
    {
        var startInfo = new ProcessStartInfo(parser, options)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(startInfo)!;
        try
        {
            process.StandardInput.Write(text);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The parser exited before reading all input. Its exit code reports the failure.
        }

        if (process.WaitForExit(ParserTimeout))
            return process.ExitCode == 0;
        process.Kill();
        return false;
    }

    private static bool IsStepProfileLoaded()
    {
        try
        {
            return File.ReadLines(LoadedProfilesPath).Any(line => line == $"{StepProfileName} (enforce)");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CanSwitchToSandboxProfile();
        }
    }

    /// <summary>
    /// Checks that the sandbox profile exists by requesting a transition to it. Only root can list the profiles, and containers
    /// have no securityfs to list them in.
    /// </summary>
    private static bool CanSwitchToSandboxProfile()
    {
        try
        {
            var file = LabelFiles.First(File.Exists);
            File.WriteAllText(file, "exec " + SandboxProfileName);
            File.WriteAllText(file, "exec unconfined");
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
