using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Previews and runs the real apt and dpkg on a disposable host.</summary>
[Trait("Tier", "Slow")]
public sealed class AptChangeTests(SandboxFixture sandbox, PackageHost host) : IClassFixture<SandboxFixture>, IClassFixture<PackageHost>
{
    private const string Initial = "libthumb=1.1 thumbs=1.0 auto:libthumb";

    [SshHostsTheory]
    [InlineData(
        "/packages publish; echo mine >/etc/thumbs.conf",
        "sudo apt upgrade -qq && grep -x mine /etc/thumbs.conf",
        "install codec++ 1 (dependency), upgrade libthumb 1.1 -> 1.10, upgrade thumbs 1.0 -> 1:2.0~rc1",
        "codec++=1 libthumb=1.10 thumbs=1:2.0~rc1 auto:codec++ auto:libthumb")]
    [NightlyData(
        "apt-mark hold thumbs",
        "sudo DEBIAN_FRONTEND=noninteractive apt-get install --allow-change-held-packages rival foreign:s390x thumbs-",
        "remove thumbs 1.0, install foreign:s390x 1, install rival 1",
        "foreign=1 libthumb=1.1 rival=1 auto:libthumb")]
    [InlineData("", "sudo apt-get purge --autoremove thumbs && test ! -e /etc/thumbs.conf", "purge thumbs 1.0, purge libthumb 1.1", "")]
    [InlineData(
        "",
        "export DEBIAN_FRONTEND=noninteractive; sudo apt install libthumb && sudo apt-mark hold thumbs",
        "mark libthumb as manual, mark thumbs as hold",
        "libthumb=1.1 hi thumbs=1.0")]
    public async Task ApprovedPlan_Runs_AndThePrintedCommandReversesIt(string setup, string command, string listed, string after)
    {
        await using var rig = await host.CreateRigAsync(sandbox, setup);
        var before = await host.ReadStateAsync();

        await PreviewAsync(rig, command);
        string.Join(", ", rig.Matches.Lists.SelectMany(list => list.Entries).Select(entry => $"{entry.Detail} {entry.Name}")).ShouldBe(listed);
        rig.Matches.Lists[0].Notes[^1].ShouldContain("--force-confold");
        (await host.ReadStateAsync()).ShouldBe(before);
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
        (await host.ReadStateAsync()).ShouldBe(after);

        await PreviewAsync(rig, ReadReversal(rig));
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
        (await host.ReadStateAsync()).ShouldBe(before);
        (await host.RunAsync("ls /run")).ShouldNotContain("cavra-apt");
    }

    [SshHostsTheory]
    [InlineData("sudo apt upgrade", "/packages publish")]
    [InlineData("sudo apt remove thumbs", "echo \"APT::Get::Purge true;\" >/etc/apt/apt.conf.d/test")]
    public async Task Plan_ChangesAfterTheApproval_TheStepDoesNotStart(string command, string change)
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await PreviewAsync(rig, command);
        await host.RunAsync(change);

        (await rig.RunAsync(2)).Reason.ShouldBe(StepReason.DigestMismatch, rig.Output);

        (await host.ReadStateAsync()).ShouldBe(Initial);
    }

    [SshHostsFact]
    public async Task Sudo_PreservesTheEnvironment_AptGetsIt()
    {
        await using var rig = await host.CreateRigAsync(sandbox);
        await host.RunAsync("""echo "DPkg::Pre-Invoke { \"printenv SSH_CONNECTION\"; };" >/etc/apt/apt.conf.d/test""");
        await PreviewAsync(rig, "sudo -E apt remove thumbs");
        rig.Matches.Lists[0].Enforcement.ShouldBe(MatchEnforcement.Limited);

        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
    }

    [SshHostsFact]
    public async Task Repository_ChangesAfterTheLastSimulation_AptStopsBeforeAnyOtherHook()
    {
        await using var rig = await host.CreateRigAsync(sandbox, "/packages race");
        await PreviewAsync(rig, "sudo apt upgrade");
        (await host.RunAsync("ls /srv")).ShouldNotContain("invoked");

        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Failed, rig.Output);

        rig.Output.ShouldContain("not approved: install libthumb 1.1 1.10");
        rig.Output.ShouldContain("/hook");
        (await host.ReadStateAsync()).ShouldBe(Initial);
        (await host.RunAsync("ls /srv")).ShouldNotContain("hooked");
    }

    [SshHostsFact]
    public async Task PackageScript_Fails_ThePrintedCommandRepairsTheHost()
    {
        await using var rig = await host.CreateRigAsync(sandbox, "echo exit 1 >/srv/postinst");
        await PreviewAsync(rig, "sudo apt install thumbs");
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Failed);
        await host.RunAsync("rm /srv/postinst");

        await PreviewAsync(rig, ReadReversal(rig));

        rig.Matches.Lists[0].Enforcement.ShouldBe(MatchEnforcement.Estimate);
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
        (await host.ReadStateAsync()).ShouldBe(Initial);
    }

    [SshHostsFact]
    public async Task Step_IsStoppedInAPackageScript_DpkgFinishesAndTheOutcomeIsUnknown()
    {
        await using var rig = await host.CreateRigAsync(sandbox, "mkfifo /srv/gate; echo \"echo >/srv/gate; cat /srv/gate\" >/srv/postinst");
        await PreviewAsync(rig, "apt-get install codec++", become: "root");
        using var stop = new CancellationTokenSource();
        rig.StopToken = stop.Token;
        var running = rig.RunAsync(2);
        await host.RunAsync("timeout 120 cat /srv/gate");

        await stop.CancelAsync();

        (await running).Outcome.ShouldBe(StepOutcome.Unknown);
        await host.RunAsync("echo | timeout 60 tee /srv/gate; apt-get -o DPkg::Lock::Timeout=60 check");
        (await host.ReadStateAsync()).ShouldBe($"codec++=1 {Initial}");
        (await host.RunAsync("ls /run")).ShouldNotContain("cavra-apt");
    }

    [SshHostsFact]
    public async Task Preview_RiskyOrUnknownPlan_SaysSo()
    {
        await using var rig = await host.CreateRigAsync(sandbox, "apt-get install -y dropbear; /packages publish libthumb_1.1");
        Plan(rig, "sudo apt remove libthumb");
        (await rig.RunAsync(1)).Detail.ShouldNotBeNull().ShouldContain("dropbear");

        await PreviewAsync(rig, "sudo apt install libthumb dropbear-");
        string.Join(' ', rig.Matches.Lists[0].Notes).ShouldMatch(@"dropbear.*libthumb=1\.1 ");
        await PreviewAsync(rig, "sudo apt install missing");
        rig.Matches.Warnings.ShouldHaveSingleItem().ShouldContain("package missing");

        await PreviewAsync(rig, "sudo NEEDRESTART_MODE=l apt-get install -y codec++");
        rig.Matches.Warnings.ShouldHaveSingleItem().ShouldContain("DEBIAN_FRONTEND");
        (await rig.RunAsync(2)).Outcome.ShouldBe(StepOutcome.Succeeded, rig.Output);
        (await host.ReadStateAsync()).ShouldStartWith("codec++=1");
    }

    [Theory]
    [InlineData("sudo apt-get -t bookworm-backports install php8* jq=1:2~a", "apt Limited")]
    [InlineData("systemctl stop app && apt upgrade", "apt Limited")]
    [InlineData("apt-get update && apt-get install -y jq", "apt Estimate")]
    [InlineData("apt-get install -yo APT::Get::Simulate=0 jq", "apt_unsupported Estimate")]
    [InlineData("apt-get install --no-simulate jq", "apt_unsupported Estimate")]
    [InlineData("apt-get install -c other.conf jq", "apt_unsupported Estimate")]
    [InlineData("apt-get install jq -t", "apt_unsupported Estimate")]
    [InlineData("apt-get install -- jq", "apt_unsupported Estimate")]
    [InlineData("apt-get install *", "apt_unsupported Estimate")]
    [InlineData("apt-get install ./jq.deb", "apt_unsupported Estimate")]
    [InlineData("APT_CONFIG=/tmp/other apt-get install jq", "apt_unsupported Estimate")]
    [InlineData("xargs apt-get install -y </srv/list", "apt_unsupported Estimate")]
    [InlineData("apt-get -s install jq; apt-get update", "")]
    public void Analyze_Command_SimulatesOnlyKnownArguments(string text, string expected)
    {
        var calls = HostCommandAnalyzer.ReadMatches(new StepCommand { Argv = [text], Shell = true }).Calls;

        string.Join(", ", calls.Select(call => $"{call.Function} {call.Enforcement}")).ShouldBe(expected);
    }

    private static string ReadReversal(HostChangeRig rig) =>
        string.Join(" &&", rig.Output.Split('\n').Where(line => line.StartsWith("  sudo ", StringComparison.Ordinal)));

    private static void Plan(HostChangeRig rig, string command, string? become = null) =>
        rig.Plan(become, $"{{command: {JsonSerializer.Serialize(command)}, preview: auto, irreversible: true}}").ShouldBeNull();

    private static async Task PreviewAsync(HostChangeRig rig, string command, string? become = null)
    {
        Plan(rig, command, become);
        (await rig.RunAsync(1)).Detail.ShouldBeNull(rig.Output);
    }
}
