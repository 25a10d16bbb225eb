using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Tests;

public sealed class HostProgramTests
{
    /// <summary>Released workers read these commands in the same way, so a row must not change.</summary>
    [Theory]
    [InlineData("cp /a /b", "diff undo")]
    [InlineData("cp a /b", "undo matches")]
    [InlineData("cp -r /a /b", "undo matches")]
    [InlineData("cp -u /a/* /b", "matches")]
    [InlineData("cp -l /a/* /b", "")]
    [InlineData("rm -f /a", "diff undo matches")]
    [InlineData("rm -r /a", "matches")]
    [InlineData("chown -R web /a", "undo matches")]
    [InlineData("chown -R --quiet web /a", "matches")]
    [InlineData("chmod -w /a/*", "undo matches")]
    [InlineData("sed -i s/a/b/ /a/*", "undo matches")]
    [InlineData("sed -i 'w /b' /a/*", "")]
    [InlineData("tar xf /a.tar -C /b", "undo matches")]
    [InlineData("tar xfC /a.tar /b", "undo")]
    [InlineData("tar xf /a.tar --acls", "undo")]
    [InlineData("tar xf /a.tar --overwrite", "matches")]
    [InlineData("unzip -j /a.zip", "undo")]
    [InlineData("sudo systemctl restart web", "diff undo")]
    [InlineData("sudo DEBIAN_FRONTEND=noninteractive rm /a", "matches")]
    [InlineData("docker compose up -d", "undo matches")]
    [InlineData("docker compose down -v", "matches")]
    [InlineData("docker restart web", "undo")]
    [InlineData("/opt/rm /a", "")]
    public void Read_Command_SupportsOnlyTheUsesOfItsOptions(string text, string expected)
    {
        var step = CreateStep(text);

        var effects = HostCommandAnalyzer.AnalyzeWithTrees(step);
        var matches = HostCommandAnalyzer.ReadMatches(step.Command);

        (string Name, bool IsSupported)[] uses =
            [("diff", effects.PreviewProblem is null), ("undo", effects.Problem is null), ("matches", !matches.Calls.IsEmpty)];
        string.Join(' ', uses.Where(use => use.IsSupported).Select(use => use.Name)).ShouldBe(expected);
    }

    [Fact]
    public void Read_SameTextAsAnotherUserOrElsewhere_GetsItsOwnOperations()
    {
        var step = CreateStep("touch a ~/b");

        var first = HostCommandAnalyzer.ListKnownOperations(step with { WorkingDirectory = "/srv" });
        var second = HostCommandAnalyzer.ListKnownOperations(step with { WorkingDirectory = "/opt", Become = "web" });

        first.Select(operation => operation.Target).ShouldBe(["/srv/a", "~/b"]);
        second.Select(operation => operation.Target).ShouldBe(["/opt/a", "~web/b"]);
    }

    [Fact]
    public void Read_CopyOfAnEarlierCommand_IsNotReadAgain()
    {
        var first = HostCommandAnalyzer.ReadMatches(CreateStep("rm /once/*").Command);

        HostCommandAnalyzer.ReadMatches(CreateStep("rm /once/*").Command).ShouldBeSameAs(first);
    }

    [Fact]
    public void Cache_BeyondItsWeight_DropsTheOldestValues()
    {
        var cache = new RecentValueCache<int, string>(maxWeight: 2);

        foreach (var key in Enumerable.Range(1, 5))
            cache.Add(key, "light", weight: 1);
        cache.Add(6, "heavy", weight: 3);

        Enumerable.Range(1, 6).Where(key => cache.Find(key) is not null).ShouldBe([3, 4, 5]);
    }

    [Theory]
    [InlineData("sudo systemctl stop web.service", true)]
    [InlineData("systemctl disable --now web", true)]
    [InlineData("sudo sh -c 'service web stop'", true)]
    [InlineData("systemctl stop --no-block web", true)]
    [InlineData("sudo /etc/init.d/web stop", true)]
    [InlineData("systemctl stop db && systemctl restart web", false)]
    [InlineData("echo stop web; ./deploy", false)]
    public void MayStop_Command_FindsOnlyStopsOfTheService(string text, bool expected) =>
        ServiceStopAnalyzer.MayStop(CreateStep(text), "web").ShouldBe(expected);

    private static PlannedStep CreateStep(string text) => new()
    {
        Number = 1,
        Name = "",
        Phase = StepPhase.Main,
        Command = new() { Argv = [text], Shell = true },
        Connector = "ssh",
        Hosts = [new() { Name = "web", Address = "web", User = "deploy", KeyCredential = "", HostKeys = [] }],
        WorkingDirectory = "/work",
        SandboxProfile = "",
        Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
        Digest = "",
    };
}
