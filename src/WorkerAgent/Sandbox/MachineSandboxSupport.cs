using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The sandbox controls that this machine supports.</summary>
internal sealed class MachineSandboxSupport(ImmutableDictionary<string, (bool Ok, string Detail)> detectedControls)
{
    private static readonly string[] SystemFolders = ["/usr/bin", "/usr/sbin", "/bin", "/usr/local/bin"];

    /// <summary>The latest result for each control that depends on the machine. It is replaced when the machine is checked again.</summary>
    internal ImmutableDictionary<string, (bool Ok, string Detail)> DetectedControls { get; set; } = detectedControls;

    /// <summary>Returns each of the profile's controls, with whether it is available and whether it is required.</summary>
    internal ImmutableArray<SandboxControlCheckResult> CheckControls(SandboxProfile profile) =>
    [
        .. profile.Required.Select(name => CheckControl(FindEquivalent(profile, name), isRequired: true)),
        .. profile.Optional.Select(name => CheckControl(name, isRequired: false)),
    ];

    /// <summary>Returns the first required control that is unavailable, or null if the machine supports the profile.</summary>
    internal SandboxControlCheckResult? FindMissingControl(SandboxProfile profile) =>
        CheckControls(profile).FirstOrDefault(check => check is { IsRequired: true, IsAvailable: false });

    /// <summary>The names of the profiles that this machine supports, as sent in the worker's registration.</summary>
    internal ImmutableArray<string> SupportedProfiles =>
        [.. SandboxProfile.Names.Where(name => FindMissingControl(SandboxProfile.FindByName(name)!) is null)];

    /// <summary>Returns whether the container's limits replace the profile's control group.</summary>
    internal bool UsesContainerLimits(SandboxProfile profile) =>
        profile.AcceptsContainerLimits && DetectedControls.ContainsKey(SandboxControlNames.ContainerLimits);

    private string FindEquivalent(SandboxProfile profile, string control) =>
        control == SandboxControlNames.Cgroup && UsesContainerLimits(profile) ? SandboxControlNames.ContainerLimits : control;

    private SandboxControlCheckResult CheckControl(string name, bool isRequired)
    {
        var (ok, detail) = DetectedControls.GetValueOrDefault(name, (true, "enabled in every sandbox"));
        var instructions = !ok && NeedsAppArmorProfile(name) ? $". Run: {AppArmorProfileManager.LoadCommand}" : "";
        return new SandboxControlCheckResult(name, ok, isRequired, detail + instructions);
    }

    private static bool NeedsAppArmorProfile(string control) => control switch
    {
        SandboxControlNames.Mac => AppArmorProfileManager.IsEnabled,
        SandboxControlNames.Namespaces => AppArmorProfileManager.GetUserNamespaceAdvice().Length > 0,
        _ => false,
    };

    /// <summary>Detects the machine's sandbox support and runs one test sandbox.</summary>
    /// <param name="mac">Whether steps can be confined, as returned by <see cref="AppArmorProfileManager.EnsureProfilesLoaded"/>.</param>
    /// <param name="macAssumed">
    /// Whether the operator has declared that mandatory access control is in place (<c>CAVRA_SANDBOX__MAC=available</c>).
    /// </param>
    /// <param name="label">Labels the test sandbox, so that the next worker can clean it up if this one is killed.</param>
    /// <param name="earlierTest">The result of an earlier test sandbox that still applies, or null to run one.</param>
    /// <param name="resultOnTimeout">The result to keep if the test sandbox times out, which shows only that the machine is overloaded.</param>
    internal static async Task<MachineSandboxSupport> DetectControlsAsync(
        ISandboxLauncher launcher,
        string cgroupDetail,
        bool hasCgroups,
        (bool Ok, string Detail) mac,
        bool macAssumed,
        string workFolder,
        string label,
        (bool Ok, string Detail)? earlierTest = null,
        (bool Ok, string Detail)? resultOnTimeout = null
    )
    {
        var (started, detail) = earlierTest ?? await RunTestSandboxAsync(launcher, workFolder, label, resultOnTimeout);
        var controls = ImmutableDictionary.CreateBuilder<string, (bool, string)>(StringComparer.Ordinal);
        controls[SandboxControlNames.Namespaces] = (started, detail);
        controls[SandboxControlNames.UidMapping] = CheckStepUser(launcher.User);
        controls[SandboxControlNames.Seccomp] = CheckSeccomp();
        controls[SandboxControlNames.Cgroup] = (hasCgroups, cgroupDetail);
        controls[SandboxControlNames.Mac] = CheckMandatoryAccessControl(mac, macAssumed);
        return new MachineSandboxSupport(controls.ToImmutable());
    }

    /// <summary>Returns the path of a program, or null if it is not installed. System folders are searched before <c>PATH</c>.</summary>
    internal static string? FindProgram(string name, string? path) =>
        SystemFolders.Concat((path ?? "").Split(':').Where(folder => folder.StartsWith('/')))
            .Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    private static async Task<(bool Ok, string Detail)> RunTestSandboxAsync(
        ISandboxLauncher launcher, string workFolder, string label, (bool Ok, string Detail)? resultOnTimeout)
    {
        var stopwatch = Stopwatch.StartNew();
        try
        {
            var request = new SandboxRequest
            {
                Profile = SandboxProfile.FindByName("prod-standard")!,
                Argv = ["true"],
                WorkFolder = workFolder,
                Label = label,
            };
            var process = await launcher.StartSandboxAsync(request, CancellationToken.None);
            if (process.InitPid is not null)
                process.Release();
            using var error = new StreamReader(process.Error);
            var stderrText = await error.ReadToEndAsync();
            await process.Output.DisposeAsync();
            var exit = await process.Completion;
            return exit.ExitCode == 0
                ? (true, $"{launcher.Description}, test took {stopwatch.ElapsedMilliseconds} ms")
                : (false, $"the test sandbox did not start: {stderrText.Trim()}{AppArmorProfileManager.GetUserNamespaceAdvice()}");
        }
        catch (SandboxException error) when (error.IsTimeout && resultOnTimeout is { } earlier)
        {
            return earlier;
        }
        catch (SandboxException error)
        {
            return (false, error.Message + AppArmorProfileManager.GetUserNamespaceAdvice());
        }
    }

    private static (bool Ok, string Detail) CheckStepUser(StepUser? user)
    {
        if (user is null)
            return LibC.GetEffectiveUserId() == 0
                ? (false, "the worker is running as root and no user is configured for its steps")
                : (true, "steps run as the worker's own user, which is not root");
        return StepUser.IsExistingAccountId(user.Id)
            ? (
                false,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"user {user.Id} is an existing account on this machine. Set CAVRA_SANDBOX__UID to an unused ID"
                )
            )
            : (true, string.Create(CultureInfo.InvariantCulture, $"steps run as user {user.Id}"));
    }

    private static (bool Ok, string Detail) CheckSeccomp()
    {
        const string actions = "/proc/sys/kernel/seccomp/actions_avail";
        if (!SeccompFilterBuilder.IsSupported)
            return (false, "the seccomp filter supports only x86-64 and arm64");
        return File.Exists(actions) && File.ReadAllText(actions).Contains("kill_process", StringComparison.Ordinal)
            ? (true, "kernel filter")
            : (false, "the kernel does not support seccomp filters");
    }

    private static (bool Ok, string Detail) CheckMandatoryAccessControl((bool Ok, string Detail) mac, bool assumed) => mac.Ok || !assumed
        ? (mac.Ok, mac.Ok || AppArmorProfileManager.IsEnabled ? mac.Detail : mac.Detail + " (to run steps anyway, set CAVRA_SANDBOX__MAC=available)")
        : (true, mac.Detail + "; accepted because CAVRA_SANDBOX__MAC=available");
}
