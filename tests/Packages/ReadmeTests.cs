using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>Types the README's commands on other systems than this one. Each test needs the whole machine.</summary>
[Collection(nameof(ReadmeTests))]
[CollectionDefinition(nameof(ReadmeTests), DisableParallelization = true)]
public sealed class ReadmeTests : IDisposable
{
    private static readonly string Scripts = Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages");
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-readme-").FullName;

    [ProgramsFact("debootstrap", "python3", "git")]
    public async Task UpAndTest_OnMinimalDebian13AsRootWithNode_Pass()
    {
        var output = await FollowReadmeAsync("root nodejs npm");

        output.ShouldMatch("console +http://");
        output.ShouldNotContain("skipping some tests");
    }

    [ProgramsFact("debootstrap", "python3", "git")]
    public async Task UpAndTest_OnMinimalDebian13WithSudoPasswordAndWithoutNode_Pass()
    {
        var output = await FollowReadmeAsync("ann");

        output.ShouldContain("password for ann");
        output.AsSpan().Count("skipping some tests").ShouldBe(1, output);
    }

    /// <summary>The virtual machine gets this checkout's build, because an emulated one would take hours.</summary>
    [KernelFact]
    public async Task Up_InLoginShellOnKernelWithCgroupV2_RunsProdStepsAsRootAndAsUser()
    {
        var output = await RunAsync($"'{Scripts}/readme/copy-build' . && '{Scripts}/kernel' trixie . '. /mnt/login-shells'");

        output.ShouldContain("ann ran a prod step");
        output.ShouldContain("root ran a prod step");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>Tests the last commit, not the working tree.</summary>
    private async Task<string> FollowReadmeAsync(string arguments)
    {
        var output = await RunAsync($"""
            git clone -q --bare --no-local --single-branch '{DeployFiles.RepositoryRoot}' repository
            '{Scripts}/minimal-debian' trixie . /mnt/newcomer {arguments}
            """);
        output.ShouldMatch(@"\d{4,} passed, 0 failed, ");
        return output;
    }

    private async Task<string> RunAsync(string script)
    {
        var shell = new IsolatedShell(_folder, TimeSpan.FromMinutes(70)) { Variables = { ["HOME"] = Environment.GetEnvironmentVariable("HOME")! } };
        var (code, output) = await shell.RunCommandAsync($"set -e; chmod 755 .; cp '{Scripts}'/readme/* .; {script}");
        TestContext.Current.TestOutputHelper!.WriteLine(output);
        code.ShouldBe(0, output);
        return output;
    }
}
