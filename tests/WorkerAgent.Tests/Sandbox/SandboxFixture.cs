using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts;
using Cavra.Actors.WorkerAgent.Kubernetes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Provides a sandbox launcher that uses the machine's real bwrap and a temporary data folder.</summary>
public sealed class SandboxFixture : IAsyncLifetime
{
    internal static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private CgroupHierarchy? _cgroups;

    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-sandbox-").FullName;

    internal BubblewrapSandboxLauncher Launcher { get; private set; } = null!;

    internal MachineSandboxSupport MachineSupport { get; private set; } = null!;

    internal SandboxVerifier Verifier { get; private set; } = null!;

    internal bool HasCgroups => _cgroups is not null;

    internal bool SupportsOverlays => HasCgroups && File.ReadAllBytes(Launcher.ProgramPath).AsSpan().IndexOf("--tmp-overlay"u8) >= 0;

    public async ValueTask InitializeAsync()
    {
        TestPrerequisites.RequireSandbox();
        (_cgroups, var detail) = CgroupHierarchy.CreateIfSupported(CgroupHierarchy.GetFolderName(Environment.ProcessId) + "-" + Guid.NewGuid().ToString("N")[..8]);
        var bubblewrap = MachineSandboxSupport.FindProgram("bwrap", Environment.GetEnvironmentVariable("PATH"));
        bubblewrap.ShouldNotBeNull("these tests need bubblewrap: apt-get install bubblewrap");
        var mac = AppArmorProfileManager.EnsureProfilesLoaded();
        Launcher = new BubblewrapSandboxLauncher(
            bubblewrap,
            Folder,
            _cgroups,
            StepUser.CreateIfRoot(StepUser.DefaultId),
            [Path.Combine(Folder, "private")],
            mac.Ok ? AppArmorProfileManager.SandboxProfileName : null
        );
        MachineSupport = await MachineSandboxSupport.DetectControlsAsync(
            Launcher, detail, _cgroups is not null, mac, macAssumed: true, CreateWorkFolder(), "cavra-trial");
        Verifier = new SandboxVerifier(
            Launcher,
            CreateWorkFolder(),
            "cavra-probe",
            AppArmorProfileManager.IsEnabled,
            HasCgroups,
            SandboxVerifier.DefaultMaxAge,
            TimeProvider.System
        );
    }

    public ValueTask DisposeAsync()
    {
        _cgroups?.RemoveFolders();
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    internal string CreateWorkFolder() => Directory.CreateDirectory(Path.Combine(Folder, "work-" + Guid.NewGuid().ToString("N"))).FullName;

    internal SandboxRequest CreateRequest(string profile, params string[] argv) => new()
    {
        Profile = SandboxProfile.FindByName(profile)!,
        Argv = [.. argv],
        WorkFolder = CreateWorkFolder(),
        Label = "cavra-test",
    };

    /// <summary>Creates a step executor that uses this fixture's launcher.</summary>
    /// <param name="allowedNetworks">Networks that a step may list although the default egress policy denies them.</param>
    internal SandboxStepExecutor CreateExecutor(string allowedNetworks = "", MachineSandboxSupport? machine = null, TimeProvider? time = null)
    {
        time ??= TimeProvider.System;
        var targets = new NetworkTargetResolver(EgressAddressPolicy.Parse(allowedNetworks)!);
        var commands = new StepCommandRunner(Launcher, targets, time, "cavra-test");
        var kubernetes = new KubernetesChangeHandler(commands, Launcher, targets, time)
        {
            ClientSearchPath = Testing.Kubernetes.KubernetesPrograms.Folder,
        };
        var hosts = new HostChangeHandler(commands, Launcher, time, "cavra-test");
        return new(commands, [kubernetes, hosts], machine ?? MachineSupport, Verifier, TimeProvider.System);
    }

    internal Task<SandboxTestResult> RunInSandboxAsync(string profile, params string[] argv) => RunInSandboxAsync(CreateRequest(profile, argv));

    internal Task<SandboxTestResult> RunInSandboxAsync(SandboxRequest request) => RunInSandboxAsync(Launcher, request);

    internal static async Task<SandboxTestResult> RunInSandboxAsync(BubblewrapSandboxLauncher launcher, SandboxRequest request)
    {
        var process = await launcher.StartSandboxAsync(request, CancellationToken.None);
        if (process.InitPid is not null)
            process.Release();
        using var output = new StreamReader(process.Output);
        using var error = new StreamReader(process.Error);
        var texts = await Task.WhenAll(output.ReadToEndAsync(), error.ReadToEndAsync()).WaitAsync(WaitTimeout);
        var exit = await process.Completion.WaitAsync(WaitTimeout);
        exit.AllProcessesExited.ShouldBeTrue();
        return new SandboxTestResult(exit.ExitCode, texts[0], texts[1]);
    }

    internal sealed record SandboxTestResult(int? ExitCode, string Output, string Error);
}
