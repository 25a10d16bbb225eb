using System.Diagnostics;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>The sandbox controls that this machine supports, detected once at startup.</summary>
internal sealed record MachineControls(ImmutableDictionary<string, (bool Ok, string Detail)> Found)
{
    private static readonly string[] SystemFolders = ["/usr/bin", "/usr/sbin", "/bin", "/usr/local/bin"];

    /// <summary>Returns each of the profile's controls, with whether it is available and whether it is required.</summary>
    internal ImmutableArray<ControlCheck> Check(SandboxProfile profile) =>
    [
        .. profile.Required.Select(name => Look(name, required: true)),
        .. profile.Wanted.Select(name => Look(name, required: false)),
    ];

    /// <summary>Returns the first required control that is unavailable, or null if the machine supports the profile.</summary>
    internal ControlCheck? Missing(SandboxProfile profile) => Check(profile).FirstOrDefault(check => check is { Required: true, Ok: false });

    /// <summary>The names of the profiles that this machine supports, as sent in the worker's registration.</summary>
    internal ImmutableArray<string> Provided =>
        [.. SandboxProfile.Names.Where(name => Missing(SandboxProfile.Find(name)!) is null)];

    private ControlCheck Look(string name, bool required)
    {
        var (ok, detail) = Found.GetValueOrDefault(name, (true, "enabled in every sandbox"));
        return new ControlCheck(name, ok, required, detail);
    }

    /// <summary>Detects the machine's sandbox support and runs one test sandbox.</summary>
    /// <param name="mac">Whether steps can be confined, as returned by <see cref="AppArmor.Prepare"/>.</param>
    /// <param name="macAssumed">
    /// Whether the operator has declared that mandatory access control is in place (<c>CAVRA_SANDBOX__MAC=available</c>).
    /// </param>
    /// <param name="label">Labels the test sandbox, so that the next worker can clean it up if this one is killed.</param>
    internal static async Task<MachineControls> Probe(
        ISandboxLauncher launcher,
        string cgroupDetail,
        bool hasCgroups,
        (bool Ok, string Detail) mac,
        bool macAssumed,
        string workFolder,
        string label
    )
    {
        var (started, detail) = await TryStart(launcher, workFolder, label);
        var found = ImmutableDictionary.CreateBuilder<string, (bool, string)>(StringComparer.Ordinal);
        found[SandboxControls.Namespaces] = (started, detail);
        found[SandboxControls.UidMapping] = LookAtUser(launcher.User);
        found[SandboxControls.Seccomp] = LookAtSeccomp();
        found[SandboxControls.Cgroup] = (hasCgroups, cgroupDetail);
        found[SandboxControls.Mac] = LookAtMac(mac, macAssumed);
        return new MachineControls(found.ToImmutable());
    }

    /// <summary>Returns the path of a program, or null if it is not installed. System folders are searched before <c>PATH</c>.</summary>
    internal static string? FindProgram(string name, string? path) =>
        SystemFolders.Concat((path ?? "").Split(':').Where(folder => folder.StartsWith('/')))
            .Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    private static async Task<(bool Ok, string Detail)> TryStart(ISandboxLauncher launcher, string workFolder, string label)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            var trial = new SandboxRequest
            {
                Profile = SandboxProfile.Find("prod-standard")!,
                Argv = ["true"],
                WorkFolder = workFolder,
                Label = label,
            };
            var process = await launcher.Start(trial, CancellationToken.None);
            if (process.HostPid is not null)
                process.Release();
            using var error = new StreamReader(process.Error);
            var said = await error.ReadToEndAsync();
            await process.Output.DisposeAsync();
            var exit = await process.Completion;
            return exit.ExitCode == 0
                ? (true, $"{launcher.Description}, test took {watch.ElapsedMilliseconds} ms")
                : (false, $"the test sandbox did not start: {said.Trim()}{AppArmor.NamespaceAdvice()}");
        }
        catch (SandboxException error)
        {
            return (false, error.Message + AppArmor.NamespaceAdvice());
        }
    }

    private static (bool Ok, string Detail) LookAtUser(StepUser? user)
    {
        if (user is null)
            return LibC.EffectiveUser() == 0
                ? (false, "the worker is running as root and no user is configured for its steps")
                : (true, "steps run as the worker's own user, which is not root");
        return StepUser.IsTaken(user.Id)
            ? (
                false,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"user {user.Id} is an existing account on this machine. Set CAVRA_SANDBOX__UID to an unused ID"
                )
            )
            : (true, string.Create(CultureInfo.InvariantCulture, $"steps run as user {user.Id}"));
    }

    private static (bool Ok, string Detail) LookAtSeccomp()
    {
        const string actions = "/proc/sys/kernel/seccomp/actions_avail";
        if (!SeccompFilter.IsSupported)
            return (false, "the seccomp filter supports only x86-64 and arm64");
        return File.Exists(actions) && File.ReadAllText(actions).Contains("kill_process", StringComparison.Ordinal)
            ? (true, "kernel filter")
            : (false, "the kernel does not support seccomp filters");
    }

    private static (bool Ok, string Detail) LookAtMac((bool Ok, string Detail) mac, bool assumed) => mac.Ok || !assumed
        ? (mac.Ok, mac.Ok ? mac.Detail : mac.Detail + " (to allow this, set CAVRA_SANDBOX__MAC=available)")
        : (true, mac.Detail + "; accepted because CAVRA_SANDBOX__MAC=available");
}
