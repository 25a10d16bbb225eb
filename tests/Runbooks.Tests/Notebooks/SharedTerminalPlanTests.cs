using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Runbooks.Tests.Notebooks;

/// <summary>Tests that policy evaluates a notebook's block together with the state that earlier blocks left.</summary>
public sealed class SharedTerminalPlanTests
{
    private static readonly ShellVariable Preload = new("LD_PRELOAD") { Value = "/work/a.so", Exported = true };

    [Fact]
    public void Plan_PlainCommandWithoutState_NeedsNoShell()
    {
        var plan = Compile("df -h", [new() { Variables = [new("UNUSED") { Value = "1" }] }]).Plan!;

        plan.Steps[0].Command.Shell.ShouldBeFalse();
        plan.Steps[0].Terminal!.State[0].Variables.ShouldBeEmpty();
        plan.Gates.ShouldAllBe(g => g.Automatic);
    }

    [Theory]
    [InlineData("zone=fra; cd /srv", true)]
    [InlineData("zone=$(reboot)", false)]
    [InlineData("export LD_PRELOAD=/work/a.so", false)]
    [InlineData("echo now switch the DNS record", false)]
    public void Plan_BlockThatOnlySetsVariables_NeedsNoApproval(string command, bool isAutomatic) =>
        Compile(command, []).Plan!.Gates.All(g => g.Automatic).ShouldBe(isAutomatic);

    [Fact]
    public void Plan_DangerousVariableFromEarlierBlock_RequiresTwoApprovalsAndChangesDigest()
    {
        var step = Compile("df -h", [new() { Variables = [Preload] }]).Plan!.Steps[0];

        step.Decision.TwoKey.ShouldBeTrue();
        step.Digest.ShouldNotBe(Compile("df -h", [new() { Variables = [Preload with { Value = "/work/b.so" }] }]).Plan!.Steps[0].Digest);
    }

    [Fact]
    public void Plan_DangerousVariableOnSecondHostOnly_IsRefused() =>
        Compile("df -h", [new() { Hosts = ["web-2"], Variables = [Preload] }], "web-1", "web-2").Problems.ShouldHaveSingleItem()
            .Detail.ShouldContain("Run the block on each host separately");

    [Fact]
    public void Plan_OnHosts_ReceivesOwnStateAndOnlyNamedVariablesOfWorker()
    {
        ShellState[] states =
        [
            new() { Variables = [Preload, new("PWD") { Value = "/work/a" }, new("unit") { Value = "web" }] },
            new() { Hosts = ["web-2"], Variables = [new("PWD") { Value = "/srv" }] },
        ];

        var compiled = Compile("systemctl status $unit", [.. states], "web-1", "web-2");

        compiled.Problems.ShouldBeEmpty();
        compiled.Plan!.Steps[0].Terminal!.State.Select(s => $"{s.Hosts[0]}: {string.Join(' ', s.Variables.Select(v => v.Value))}")
            .ShouldBe(["web-1: web", "web-2: /srv web"]);
    }

    [Theory]
    [InlineData("echo $big", false)]
    [InlineData("big=1", true)]
    [InlineData("uptime", true)]
    public void Plan_UnavailableVariable_BlocksOnlyItsReaders(string command, bool canStart) =>
        Compile(command, [new() { Variables = [new("big") { Problem = "its value is too large" }] }]).Problems.IsEmpty.ShouldBe(canStart);

    [Theory]
    [InlineData("cat <file> out", false)]
    [InlineData("grep '<none>' pods.txt", true)]
    public void Build_PlaceholderLeftAsWritten_IsRefusedUnlessQuoted(string text, bool isAccepted) =>
        (AdHocRunbookBuilder.BuildRunbook(new(text) { Block = new("a-1", "bash", new("scope")) }, out _) is not null).ShouldBe(isAccepted);

    [Theory]
    [InlineData("uptime", "web-1", "")]
    [InlineData("ls $dir", "web-1", "ann")]
    [InlineData("ls $dir", "web-2", "bob cy")]
    [InlineData("cd -", "web-1", "dan")]
    public void Plan_VariablesOfSeveralPeople_ListsOnlyThoseWhoseValuesItReceives(string command, string host, string people)
    {
        ShellState[] states =
        [
            new() { Variables = [new("dir") { Value = "/a", SetBy = ["ann"] }] },
            new() { Hosts = ["web-1"], Variables = [new("OLDPWD") { Value = "/", Exported = true, SetBy = ["dan"] }] },
            new() { Hosts = ["web-2"], Variables = [new("PWD") { Value = "/srv", SetBy = ["bob"] }, new("dir") { Value = "/b", SetBy = ["cy"] }] },
        ];

        string.Join(' ', Compile(command, [.. states], host).Plan!.GetValueSuppliers([1]).Select(s => s.Person)).ShouldBe(people);
    }

    private static CompiledPlan Compile(string text, ImmutableArray<ShellState> states, params string[] hosts)
    {
        var terminal = new SharedTerminal("investigation/1") { States = states };
        return PlanCompiler.Compile(new()
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(new(text) { Hosts = [.. hosts], Block = new("a-1", "bash", terminal) }, out _)!,
            Version = 1,
            RunbookDigest = "digest",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            SharedTerminal = terminal,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
    }
}
