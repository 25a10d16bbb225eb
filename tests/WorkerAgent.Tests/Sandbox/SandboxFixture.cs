using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Provides a sandbox launcher that uses the machine's real bwrap and a temporary data folder.</summary>
public sealed class SandboxFixture : IAsyncLifetime
{
    internal static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);
    private CgroupHierarchy? _cgroups;

    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-sandbox-").FullName;

    internal BubblewrapSandboxLauncher Launcher { get; private set; } = null!;

    internal MachineSandboxSupport Machine { get; private set; } = null!;

    internal SandboxVerifier Proofs { get; private set; } = null!;

    internal bool HasCgroups => _cgroups is not null;

    public async ValueTask InitializeAsync()
    {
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
        Machine = await MachineSandboxSupport.DetectControlsAsync(Launcher, detail, _cgroups is not null, mac, macAssumed: true, NewWorkFolder(), "cavra-trial");
        Proofs = new SandboxVerifier(
            Launcher,
            NewWorkFolder(),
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

    internal string NewWorkFolder() => Directory.CreateDirectory(Path.Combine(Folder, "work-" + Guid.NewGuid().ToString("N"))).FullName;

    internal SandboxRequest Request(string profile, params string[] argv) => new()
    {
        Profile = SandboxProfile.FindByName(profile)!,
        Argv = [.. argv],
        WorkFolder = NewWorkFolder(),
        Label = "cavra-test",
    };

    /// <summary>Creates a step executor that uses this fixture's launcher.</summary>
    /// <param name="allow">Networks that a step may list although the default egress policy denies them.</param>
    internal SandboxStepExecutor Executor(string allow = "", MachineSandboxSupport? machine = null, TimeProvider? time = null) =>
        new(
            new StepCommandRunner(Launcher, new NetworkTargetResolver(EgressAddressPolicy.Parse(allow)!), time ?? TimeProvider.System, "cavra-test"),
            machine ?? Machine,
            Proofs,
            TimeProvider.System);

    internal Task<Ran> Run(string profile, params string[] argv) => Run(Request(profile, argv));

    internal Task<Ran> Run(SandboxRequest request) => Run(Launcher, request);

    internal static async Task<Ran> Run(BubblewrapSandboxLauncher launcher, SandboxRequest request)
    {
        var process = await launcher.StartSandboxAsync(request, CancellationToken.None);
        if (process.InitPid is not null)
            process.Release();
        using var output = new StreamReader(process.Output);
        using var error = new StreamReader(process.Error);
        var texts = await Task.WhenAll(output.ReadToEndAsync(), error.ReadToEndAsync()).WaitAsync(Generous);
        var exit = await process.Completion.WaitAsync(Generous);
        exit.AllProcessesExited.ShouldBeTrue();
        return new Ran(exit.ExitCode, texts[0], texts[1]);
    }

    internal sealed record Ran(int? ExitCode, string Output, string Error);
}
