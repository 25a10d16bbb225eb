using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Presets;

/// <summary>Tests which shell state of a Markdown runbook is known before the run, so that one approval covers the blocks that use it.</summary>
public sealed class KnownShellStateTests
{
    [Theory]
    [InlineData("cd /srv/app", "cd '/srv/app' || exit")]
    [InlineData("cd /srv || exit 1\ncd old/../app && ls", "cd '/srv/app' || exit")]
    [InlineData("mkdir -p /srv/app && cd /srv/app", "cd '/srv/app' || exit")]
    [InlineData("ROOT=/srv\nexport APP=$ROOT/app\ncd \"$APP\"\n(cd /tmp; ls)", "cd '/srv/app' || exit\nexport APP='/srv/app'")]
    [InlineData("cd /srv/app\ncat >notes <<EOF\ncd /tmp\nEOF\nstamp=$(date)", "cd '/srv/app' || exit")]
    [InlineData("cd ~/app", "cd ~/'app' || exit")]
    [InlineData("cd app", "cd 'app' || exit")]
    public void KnownState_BecomesPartOfTheLaterBlock_UnderOneApproval(string first, string state)
    {
        var plan = TeamPlanFixture.Compile(CreateRequest(first, "rm *.tmp", "touch done"));

        var deletion = plan.Steps[1];
        ScriptInputFormatter.RemoveHeader(deletion.Command.Argv[0]).ShouldBe($"{state}\nrm *.tmp");
        deletion.HostChange!.Probe!.EstimatedCalls.ShouldBeEmpty();
        (deletion.Terminal, deletion.SavesChanges).ShouldBe((null, true));
        plan.Gates.Count(gate => !gate.Automatic).ShouldBe(1);
    }

    [Theory]
    [InlineData("cd \"$(cat /srv/current)\"")]
    [InlineData("cd /srv/app || true")]
    [InlineData("test -d /srv/app && cd /srv/app\nls")]
    [InlineData("if test -d /srv/app; then cd /srv/app; fi")]
    [InlineData("test -d /srv/app || exit 0\ncd /srv/app")]
    [InlineData("cd /srv/app-*")]
    [InlineData("# on_failure: continue\ncd /srv/app")]
    [InlineData("# become: root\ncd ~/app")]
    public void UncertainDirectory_IsReceivedAtRunTime_AndTheBlockIsStillHeldToItsList(string first)
    {
        var deletion = TeamPlanFixture.Compile(CreateRequest(first, "rm *.tmp")).Steps[1];

        deletion.Terminal!.Sources.ShouldBe([1]);
        deletion.HostChange!.Probe.ShouldNotBeNull();
    }

    [Fact]
    public void ComputedPath_PromisesNoUndo() =>
        TeamPlanFixture.Compile(CreateRequest("cd \"$(cat /srv/current)\"", "touch done")).Steps[1].SavesChanges.ShouldBeFalse();

    [Theory]
    [InlineData("DB_PASSWORD=$(cat /srv/password)\nURL=db:$DB_PASSWORD", "touch \"/srv/$URL\"")]
    [InlineData("UP=..\nNAME=$UP/etc", "touch \"/srv/$NAME\"")]
    [InlineData("NAME=a", "touch \"/srv/$NAME\"\nunset NAME")]
    [InlineData("cd /srv", "# on_failure: continue\ncd app")]
    public void StateThatNeedsItsRuntimeChecks_IsNotWrittenIntoTheBlock(string first, string second) =>
        PlanCompiler.Compile(CreateRequest(first, second)).Plan!.Steps[1].Terminal!.Sources.ShouldBe([1]);

    [Fact]
    public void Input_ReachesALaterBlock_WhoseOwnInputsStayReadable()
    {
        const string Inputs = ", inputs: [{name: app, default: shop}, {name: stem, default: old}]";
        var request = CreatePageRequest(Inputs, ["cd /srv/<app>", "rm ./<stem>*.tmp"]);

        var shown = ScriptInputFormatter.ShowValues(TeamPlanFixture.Compile(request).Steps[1].Command.Argv[0]);

        shown.ShouldContain("cd '/srv/shop' || exit\n");
        shown.ShouldNotContain("cavra_input");
    }

    [Theory]
    [InlineData("rm /srv/*.tmp")]
    [InlineData("sed -i s/a/b/ /srv/a.conf")]
    public void DefaultRollback_CanBeRefusedByAHost_UnlessThePolicyNeedsIt(string block)
    {
        var request = CreateRequest(block);

        TeamPlanFixture.Compile(request).Steps[0].HostChange!.IsUndoOptional.ShouldBeTrue();
        TeamPlanFixture.Compile(request with { WasSavedAsWritten = false }).Steps[0].HostChange!.IsUndoOptional.ShouldBeFalse();
    }

    [Fact]
    public void StandingApproval_KeepsItsPlan()
    {
        var request = CreateRequest("cd /srv/app", "rm *.tmp") with { OmitsDefaultProtection = true };

        TeamPlanFixture.Compile(request).Steps[1].Terminal!.Sources.ShouldBe([1]);
    }

    [Fact]
    public void ParentPath_GetsARollback_ExceptUnderAStandingApproval()
    {
        var request = CreateRequest("cd /srv/app && sed -i s/a/b/ ../a.conf");

        TeamPlanFixture.Compile(request).Steps[0].Rollback.ShouldNotBeNull();
        TeamPlanFixture.Compile(request with { OmitsDefaultProtection = true }).Steps[0].Rollback.ShouldBeNull();
    }

    private static CompileRequest CreateRequest(params string[] blocks) => CreatePageRequest("", blocks);

    private static CompileRequest CreatePageRequest(string fields, string[] blocks)
    {
        var code = string.Concat(blocks.Select(block => $"```sh\n{block}\n```\n\n"));
        var loaded = RunbookLoader.Load($"---\nrunbook: {{id: rb-test, hosts: web-1{fields}}}\n---\n# Page\n\n{code}");
        loaded.Problems.ShouldBeEmpty();
        return TeamPlanFixture.CreateRequest(["{command: [df]}"]) with
        {
            Runbook = loaded.Runbook! with { Intent = RunIntent.ForMarkdown },
            Policy = PolicyData.Load("preset: team", out _)!,
            WasSavedAsWritten = true,
            InspectsChanges = true,
        };
    }
}
