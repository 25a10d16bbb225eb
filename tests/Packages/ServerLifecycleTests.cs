using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>Installs, upgrades and restores a server with a real systemd, using the scripts in <c>lifecycle</c>.</summary>
[Collection(BuiltPackagesFixture.Name)]
public sealed class ServerLifecycleTests(BuiltPackagesFixture packages)
{
    private const string LatestRelease = "4a6ae1a3f";
    private const int MaxCommands = 5;

    // One of these is the consent to work as a team of two. It loosens the policy, so it cannot be a default.
    private const int MaxActions = 13;
    private static readonly string Scripts = Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages");

    [ProgramsFact("debootstrap", "python3", "npm")]
    public async Task NewServer_OnDebian13_MakesApprovedProdChangeThroughRemoteWorkerAndRestores()
    {
        var output = await RunAsync("new-server", $"MACHINE_SUITE=trixie '{Scripts}/lifecycle/two-machines' .");

        output.Split('\n').Count(line => line.StartsWith("$ ", StringComparison.Ordinal)).ShouldBeInRange(1, MaxCommands, output);
        output.ShouldContain("changed by user 4242");
        output.ShouldContain("the run: completed in prod-standard");
        output.ShouldContain("runs after the restore: 1\n");
        output.ShouldContain("server done");
        output.ShouldContain("worker done");
    }

    [ProgramsFact("debootstrap", "python3", "npm")]
    public async Task NewServer_WithoutProvider_MakesApprovedProdChangeInThirteenActionsAndRestores()
    {
        var output = await RunAsync("built-in-accounts", $"'{Scripts}/lifecycle/two-machines' . built-in-accounts target");

        output.ShouldContain("changed by user 4242");
        var untilTheChange = output[..output.IndexOf("changed by user", StringComparison.Ordinal)];
        untilTheChange.AsSpan().Count("action: ").ShouldBeInRange(1, MaxActions, output);
        output.ShouldContain("the run: completed in prod-standard");
        output.ShouldContain("invitations in the audit log: 2\n");
        output.ShouldContain("restored and signed in again");
        output.ShouldContain("linked to erin@example.com");
    }

    [ProgramsFact("debootstrap", "python3", "npm")]
    public async Task NewServer_OneAdminConfirmsWorkingAlone_CreatesSinglePersonInstallation()
    {
        var output = await RunAsync("single-person", $"'{Scripts}/machine' . '. /mnt/single-person'");

        output.ShouldContain("the owner: erin@example.com");
    }

    [ProgramsFact("debootstrap", "python3", "npm")]
    public Task SecondServer_WithPostgresMembership_JoinsAndSurvivesKills() => AssertClusterAsync("postgres");

    [ProgramsFact("debootstrap", "python3", "npm")]
    public Task SecondServer_WithRedisMembership_JoinsAndSurvivesKills() => AssertClusterAsync("redis");

    [ProgramsFact("debootstrap", "python3", "npm")]
    public async Task OutageGuide_OnTwoServersInTwoNetworks_WorksAsWritten()
    {
        var output = await RunAsync("outages", $"""
            cp '{DeployFiles.RepositoryRoot}/docs/guides/availability.md' .
            MACHINE_SECONDS=1200 MACHINE_PACKAGES=nginx,libnginx-mod-stream '{Scripts}/lifecycle/two-machines' . outage-first outage-second
            """);

        output.AsSpan().Count("sites: site-a A site-b B\n").ShouldBe(3, output);
        output.ShouldContain("No single worker can reach");
        output.ShouldContain("by hand: good");
        output.ShouldContain("192.0.2.3 instead of 192.0.2.1");
        output.ShouldContain("servers after the restore: 2\n");
        output.ShouldContain("after the move: A\n");
        output.ShouldContain("trial: active, workers: 0\n");
    }

    [ProgramsFact("debootstrap", "python3", "npm", "git")]
    public async Task LatestRelease_UpgradedUnattendedThenRestored_RunsWaitingStepOnce()
    {
        var history = await new IsolatedShell(packages.Folder).RunCommandAsync($"git -C '{Scripts}' cat-file -e {LatestRelease}");
        Assert.SkipUnless(history.Code == 0, "needs the Git history of the latest release");

        var output = await RunAsync("upgraded-server", $$"""
            bin=$('{{DeployFiles.RepositoryRoot}}/.ci/former' {{LatestRelease}})
            mkdir programs dotnet
            cp -R "$bin"/Cli/release/. "$bin"/ApiHost/release/. programs/
            ln -s Cavra.Actors.Cli programs/cavra
            cp -R "$(dirname "$(readlink -f "$(command -v dotnet)")")"/{dotnet,host,shared} dotnet/
            '{{Scripts}}/assemble' {{LatestRelease}} 1.3.0 programs former.deb
            '{{Scripts}}/machine' . '. /mnt/upgrade'
            """);

        output.ShouldContain("upgraded: active active, 3 runs");
        output.ShouldContain("downgraded: 1 run");
        output.ShouldContain("all done");
    }

    private async Task AssertClusterAsync(string membership)
    {
        var output = await RunAsync($"cluster-{membership}", $"""
            touch use-{membership}
            cp '{DeployFiles.RepositoryRoot}/docs/guides/availability.md' .
            MACHINE_PACKAGES=nginx,redis-server '{Scripts}/lifecycle/two-machines' . cluster-first cluster-second
            """);

        output.ShouldContain("root_required");
        output.ShouldContain("version_mismatch");
        output.ShouldContain("joins in the audit log: 1\n");
        output.ShouldContain("changes: 1 2 3 4 5\n");
        output.AsSpan().Count("the anchor files confirm all").ShouldBe(5, output);
        output.ShouldContain("the membership store and all active silos respond");
    }

    /// <summary>Runs a script in a new folder that has the Debian package, the provider and the machines' scripts.</summary>
    private async Task<string> RunAsync(string name, string script)
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, name)).FullName;
        var shell = new IsolatedShell(folder, TimeSpan.FromMinutes(23)) { Variables = { ["HOME"] = Environment.GetEnvironmentVariable("HOME")! } };

        var (code, output) = await shell.RunCommandAsync($"""
            set -e
            ln ../cavra_*.deb .
            cp '{Scripts}'/lifecycle/* .
            cp -R '{DeployFiles.RepositoryRoot}/tests/Testing/Issuers/Provider' provider
            (cd provider && npm ci --ignore-scripts --loglevel=error >/dev/null)
            {script}
            """);

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        code.ShouldBe(0, output);
        return output;
    }
}
