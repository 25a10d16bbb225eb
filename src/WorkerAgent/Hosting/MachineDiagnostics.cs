using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>Explains the detected sandbox controls, with a command that fixes each missing one.</summary>
internal static class MachineDiagnostics
{
    // The kernel settings that disable user namespaces when they are 0, each with a value that enables them.
    private static readonly (string Name, string Value)[] NamespaceSettings =
        [("user.max_user_namespaces", "16384"), ("kernel.unprivileged_userns_clone", "1")];

    /// <summary>Returns the failed check for a worker that cannot start because bubblewrap is missing or too old.</summary>
    internal static DiagnosticCheck DescribeBubblewrapProblem(string problem) =>
        new(WorkerReport.BubblewrapCheck, DiagnosticStatus.Failed, problem, "sudo apt-get update && sudo apt-get install bubblewrap");

    /// <summary>Returns one check per control. A missing control is a failure if it leaves one of the environments without a profile.</summary>
    /// <param name="settingsFolder">The folder of the kernel's settings.</param>
    internal static ImmutableArray<DiagnosticCheck> DescribeControls(
        MachineSandboxSupport machine, ImmutableArray<TargetEnvironment> environments, string settingsFolder = "/proc/sys")
    {
        var sandbox = machine.DetectedControls[SandboxControlNames.Namespaces];
        var namespaces = sandbox.Ok ? DiagnosticCheck.ForSuccess("user_namespaces", "available") : DescribeUserNamespaces(settingsFolder);
        var hasContainerLimits = machine.DetectedControls.ContainsKey(SandboxControlNames.ContainerLimits);
        DiagnosticCheck Describe(string name, string control, string? fix = null)
        {
            var (isAvailable, detail) = machine.DetectedControls[control];
            var blocked = SandboxProfile.Names.Where(profile => SandboxProfile.FindByName(profile)!.Required.Contains(control)).ToList();
            if (isAvailable)
                return DiagnosticCheck.ForSuccess(name, detail);
            var isFatal = environments.Any(environment => WorkerSandboxRules.ListProfiles(environment).All(blocked.Contains));
            var effect = blocked.Count == SandboxProfile.Names.Length ? "No step can run" : $"Steps cannot run under {string.Join(", ", blocked)}";
            return new(name, isFatal ? DiagnosticStatus.Failed : DiagnosticStatus.Warning, $"{GetCause(detail)}. {effect}",
                fix ?? SandboxFixCatalog.GetFix(control, detail));
        }

        return
        [
            DiagnosticCheck.ForSuccess(WorkerReport.BubblewrapCheck, "a supported version is installed"),
            Describe(WorkerReport.SandboxCheck, SandboxControlNames.Namespaces, namespaces.Fix),
            namespaces,
            Describe("step_user", SandboxControlNames.UidMapping),
            Describe("seccomp", SandboxControlNames.Seccomp),
            Describe("cgroups", hasContainerLimits ? SandboxControlNames.ContainerLimits : SandboxControlNames.Cgroup),
            Describe("apparmor", SandboxControlNames.Mac),
        ];
    }

    /// <summary>Returns a failed check for each profile that has all of its controls but did not pass its escape probes.</summary>
    internal static IEnumerable<DiagnosticCheck> DescribeProbes(
        MachineSandboxSupport machine, IReadOnlyDictionary<string, SandboxProbeResult> failures)
    {
        foreach (var profile in machine.SupportedProfiles)
            if (failures.TryGetValue(profile, out var probe))
                yield return new("escape_probes", DiagnosticStatus.Failed, $"{GetCause(probe)}. Steps cannot run under {profile}",
                    SandboxFixCatalog.GetFix(probe.Control, probe.Failure!));
    }

    internal static string GetCause(SandboxProbeResult probe) => $"probe {probe.Name} failed: {GetCause(probe.Failure!)}";

    internal static string GetCause(string detail) => detail.TrimEnd('.');

    private static DiagnosticCheck DescribeUserNamespaces(string settingsFolder)
    {
        const string name = "user_namespaces";
        foreach (var (setting, value) in NamespaceSettings)
        {
            var path = Path.Combine(settingsFolder, setting.Replace('.', '/'));
            if (File.Exists(path) && File.ReadAllText(path).Trim() == "0")
                return new(name, DiagnosticStatus.Failed, $"the kernel disables user namespaces ({setting} is 0)",
                    $"echo {setting}={value} | sudo tee -a /etc/sysctl.d/60-cavra.conf && sudo sysctl -p /etc/sysctl.d/60-cavra.conf");
        }

        var restriction = Path.Combine(settingsFolder, "kernel/apparmor_restrict_unprivileged_userns");
        return AppArmorProfileManager.GetUserNamespaceAdvice(restriction).Length > 0 && !AppArmorProfileManager.EnsureProfilesLoaded().Ok
            ? new(name, DiagnosticStatus.Failed, "the kernel allows user namespaces only for programs that have an AppArmor profile",
                AppArmorProfileManager.LoadCommand)
            : new(name, DiagnosticStatus.Skipped, "no kernel setting disables them, but the sandbox did not start");
    }
}
