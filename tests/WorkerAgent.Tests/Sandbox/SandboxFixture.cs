using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>A launcher over the machine's real bwrap, with a data folder of its own.</summary>
public sealed class SandboxFixture : IAsyncLifetime
{
    internal static readonly TimeSpan Generous = TimeSpan.FromSeconds(30);
    private CgroupTree? _cgroups;

    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-sandbox-").FullName;

    internal SandboxLauncher Launcher { get; private set; } = null!;

    internal MachineControls Machine { get; private set; } = null!;

    internal ControlProofs Proofs { get; private set; } = null!;

    internal bool HasCgroups => _cgroups is not null;

    public async ValueTask InitializeAsync()
    {
        (_cgroups, var detail) = CgroupTree.Open(CgroupTree.LabelFor(Environment.ProcessId) + "-" + Guid.NewGuid().ToString("N")[..8]);
        var bubblewrap = MachineControls.FindProgram("bwrap", Environment.GetEnvironmentVariable("PATH"));
        bubblewrap.ShouldNotBeNull("these tests need bubblewrap: apt-get install bubblewrap");
        var mac = AppArmor.Prepare();
        Launcher = new SandboxLauncher(
            bubblewrap,
            Folder,
            _cgroups,
            StepUser.For(StepUser.DefaultId),
            [Path.Combine(Folder, "private")],
            mac.Ok ? AppArmor.SandboxProfile : null
        );
        Machine = await MachineControls.Probe(Launcher, detail, _cgroups is not null, mac, macAssumed: true, NewWorkFolder(), "cavra-trial");
        Proofs = new ControlProofs(
            Launcher,
            NewWorkFolder(),
            "cavra-probe",
            AppArmor.IsActive,
            HasCgroups,
            ControlProofs.DefaultMaxAge,
            TimeProvider.System
        );
    }

    public ValueTask DisposeAsync()
    {
        _cgroups?.Close();
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    internal string NewWorkFolder() => Directory.CreateDirectory(Path.Combine(Folder, "work-" + Guid.NewGuid().ToString("N"))).FullName;

    internal SandboxRequest Request(string profile, params string[] argv) => new()
    {
        Profile = SandboxProfile.Find(profile)!,
        Argv = [.. argv],
        WorkFolder = NewWorkFolder(),
        Label = "cavra-test",
    };

    /// <summary>An executor over this machine.</summary>
    /// <param name="allow">Addresses that listed targets may have beyond the rule.</param>
    internal SandboxStepExecutor Executor(string allow = "", MachineControls? machine = null, TimeProvider? time = null) =>
        new(
            new CommandProcess(Launcher, new TargetResolver(EgressRules.Parse(allow)!), time ?? TimeProvider.System, "cavra-test"),
            machine ?? Machine,
            Proofs,
            TimeProvider.System);

    internal Task<Ran> Run(string profile, params string[] argv) => Run(Request(profile, argv));

    internal Task<Ran> Run(SandboxRequest request) => Run(Launcher, request);

    internal static async Task<Ran> Run(SandboxLauncher launcher, SandboxRequest request)
    {
        var process = await launcher.Start(request, CancellationToken.None);
        if (process.HostPid is not null)
            process.Release();
        using var output = new StreamReader(process.Output);
        using var error = new StreamReader(process.Error);
        var texts = await Task.WhenAll(output.ReadToEndAsync(), error.ReadToEndAsync()).WaitAsync(Generous);
        var exit = await process.Completion.WaitAsync(Generous);
        exit.TreeEmpty.ShouldBeTrue();
        return new Ran(exit.ExitCode, texts[0], texts[1]);
    }

    internal sealed record Ran(int? ExitCode, string Output, string Error);
}
