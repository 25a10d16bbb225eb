using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>An SSH host with its own dpkg database and the packages of <c>apt-repository.sh</c>. It starts on first use.</summary>
public sealed class PackageHost : IAsyncDisposable
{
    private const string Name = "packages";
    private const string Sudoers = "Defaults !fqdn\nDefaults secure_path=/srv/bin:/usr/sbin:/usr/bin\nALL ALL=(ALL) NOPASSWD: ALL";
    private SshHostFixture? _hosts;

    /// <summary>Leaves <c>thumbs</c> 1.0 and its dependency <c>libthumb</c> 1.1 installed, and then runs the script.</summary>
    internal async Task<HostChangeRig> CreateRigAsync(SandboxFixture sandbox, string script = "")
    {
        TestPrograms.RequireInUsr("apt-get");
        TestPrograms.RequireInUsr("mawk");
        if (_hosts is null)
        {
            _hosts = await SshHostFixture.StartAsync(new SshHostOptions(Name) { Sudoers = Sudoers });
            var source = Path.Combine(WorkingCopy.Root, "tests/WorkerAgent.Tests/HostChanges/apt-repository.sh");
            await SetupProgramRunner.RunAsync(_hosts[Name].Root, "install", source, "packages");
            await RunAsync("/packages build");
        }

        await RunAsync($"/packages reset; apt-get install -y thumbs=1.0; {script}");
        return new(sandbox, _hosts, Name);
    }

    /// <summary>Runs a script without single quotes as root, and returns its output as one line.</summary>
    internal async Task<string> RunAsync(string script)
    {
        var result = await _hosts!.RunCommandAsync(Name, $"sudo sh -ec '{script}' </dev/null");
        result.ExitCode.ShouldBe(0, result.Output + result.Error);
        return result.Output.Trim().ReplaceLineEndings(" ");
    }

    internal Task<string> ReadStateAsync() => RunAsync("/packages state");

    public ValueTask DisposeAsync() => _hosts?.DisposeAsync() ?? default;
}
