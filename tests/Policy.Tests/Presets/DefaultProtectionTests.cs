using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>Tests the preview and the undo that a step on hosts gets without asking for them.</summary>
public sealed class DefaultProtectionTests
{
    private const string Edit = "{hosts: web-1, command: sed -i s/a/b/ /srv/a.conf}";

    [Theory]
    [InlineData(Edit)]
    [InlineData("{hosts: web-1, command: 'rm /srv/*.tmp'}")]
    [InlineData("{hosts: web-1, cwd: /srv/app, command: sed -i s/a/b/ ../a.conf}")]
    [InlineData("{hosts: web-1, command: 'rm /srv/app/../*.tmp'}")]
    [InlineData("{hosts: web-1, command: 'cd /srv/app; cd ..; rm -- *.tmp'}")]
    [InlineData("{hosts: web-1, become: root, command: 'chmod 600 /srv/*.key'}")]
    public void RunbookStep_IsBoundAndSaved_WithTheSameApproversAndFailure(string step)
    {
        var request = CreateRequest(step);
        var plain = TeamPlanFixture.Compile(request with { InspectsChanges = false });

        var plan = TeamPlanFixture.Compile(request);

        var planned = plan.Steps.ShouldHaveSingleItem();
        planned.Inspection.ShouldNotBeNull().IsBinding.ShouldBeTrue();
        Describe(planned).ShouldBe(Reversal.Exact);
        (planned.Rollback, planned.OnFailure, planned.Irreversible).ShouldBe((null, OnFailure.Pause, true));
        TeamPlanFixture.DescribeApprovals(plan).ShouldBe(TeamPlanFixture.DescribeApprovals(plain));
    }

    [Theory]
    [InlineData(EnvironmentProfile.DevFlex)]
    [InlineData(EnvironmentProfile.StagingStandard)]
    public void Command_OutsideProd_IsSavedWithoutARollback(EnvironmentProfile profile)
    {
        var runbook = AdHocRunbookBuilder.BuildRunbook(new("touch /srv/a") { Hosts = ["web-1"] }, out _)!;

        var request = TeamPlanFixture.CreateRequest([Edit], profile) with { Runbook = runbook, InspectsChanges = true };
        var step = TeamPlanFixture.Compile(request).Steps[0];

        (step.OfferedUndo is not null, step.Rollback, step.OnFailure).ShouldBe((true, null, OnFailure.Fail));
    }

    [Theory]
    [InlineData("{hosts: web-1, command: sed -i s/a/b/ /srv/a.conf, irreversible: true}")]
    [InlineData("{hosts: web-1, command: sed -i s/a/b/ /srv/a.conf, rollback: {command: sed -i s/b/a/ /srv/a.conf}}")]
    public void DeclinedOrWrittenUndo_IsBoundButNotSaved(string step)
    {
        var planned = TeamPlanFixture.Compile(CreateRequest(step)).Steps[0];

        (planned.SavesChanges, planned.Inspection!.IsBinding).ShouldBe((false, true));
    }

    [Fact]
    public void DeclinedPreview_BindsNothing_AndApproversSeeThat()
    {
        var compiled = PlanCompiler.Compile(CreateRequest("{hosts: web-1, command: 'rm /srv/*.tmp', preview: none}"));

        var step = compiled.Plan!.Steps.ShouldHaveSingleItem();
        (step.Inspection!.IsBinding, step.HostChange!.Probe, compiled.Estimates.Length).ShouldBe((false, null, 0));
        PlannedStepFields.GetDisplayValues(step).Single(field => field.Name == "preview").Value.ShouldStartWith("none");
        Describe(step).ShouldBe(Reversal.Partial);
    }

    [Theory]
    [InlineData("{hosts: web-1, command: /srv/prepare, irreversible: true}", false)]
    [InlineData("{hosts: web-2, command: /srv/prepare, irreversible: true}", true)]
    [InlineData(Edit, true)]
    [InlineData("{hosts: web-1, command: sed -i s/x/y/ /srv/a.conf, on_failure: continue}", false)]
    [InlineData("{hosts: web-1, for_each: [x, y], command: 'sed -i s/{{item}}/z/ /srv/a.conf'}", false)]
    public void EarlierStep_LeavesAnEstimate_OnlyIfItsEffectOnTheFileIsUnknown(string first, bool isBinding) =>
        TeamPlanFixture.Compile(CreateRequest(first, Edit)).Steps[1].Inspection!.IsBinding.ShouldBe(isBinding);

    [Fact]
    public void Wildcard_AfterAStepThatChangesItsList_IsUndoneOnlyInPart()
    {
        var request = CreateRequest("{hosts: web-1, command: /srv/prepare, irreversible: true}", "{hosts: web-1, command: 'rm /srv/*.tmp'}");

        Describe(TeamPlanFixture.Compile(request).Steps[1]).ShouldBe(Reversal.Partial);
    }

    [Theory]
    [InlineData("{hosts: web-1, command: 'rm /srv/*.tmp'}", Reversal.Partial)]
    [InlineData("{hosts: web-1, for_each: [a], command: 'rm /srv/{{item}}/*.tmp'}", Reversal.Partial)]
    [InlineData(Edit, Reversal.Exact)]
    public void IncompletePreview_LeavesAPartialUndo_OnlyOfAWildcard(string step, Reversal reversal) =>
        StepEffectAnalyzer.Describe(TeamPlanFixture.Compile(CreateRequest(step)).Steps[0], PreviewCoverage.Incomplete).Reversal.ShouldBe(reversal);

    [Theory]
    [InlineData("command: 'rm /srv/*.tmp', rollback: auto", Reversal.Exact)]
    [InlineData("command: 'rm /srv/*.tmp', rollback: auto, preview: none", Reversal.Partial)]
    [InlineData("command: 'sed -i s/a/b/ /srv/*.conf'", Reversal.Exact)]
    [InlineData("command: 'sed -i s/a/b/ /etc/a /srv/*.conf'", Reversal.Partial)]
    [InlineData("command: 'chmod 600 /srv/a /srv/*.key'", Reversal.Partial)]
    [InlineData("command: 'chmod -R go= /srv/app'", Reversal.Partial)]
    public void Undo_IsExact_OnlyIfTheCommandCannotReachALateFile(string fields, Reversal reversal)
    {
        var step = TeamPlanFixture.Compile(CreateRequest($"{{hosts: web-1, {fields}}}")).Steps[0];

        Describe(step).ShouldBe(reversal);
        var restored = PlannedStepFields.GetDisplayValues(step).Single(field => field.Name == "restores").Value;
        restored.Contains("is not saved", StringComparison.Ordinal).ShouldBe(reversal == Reversal.Partial);
    }

    [Theory]
    [InlineData("sed -i s/a/b/ /srv/a.conf", false)]
    [InlineData("cp /etc/a.conf /srv", false)]
    [InlineData("cd /srv; df >report; chmod 600 *.key; mv *.log old", false)]
    [InlineData("sed -i.tmp s/a/b/ /srv/a.conf", true)]
    [InlineData("cp /etc/a.* /srv", true)]
    [InlineData("cd /srv; df >report.tmp", true)]
    [InlineData("touch a.conf", true)]
    [InlineData("sed -i s/a/b/ a.conf", false)]
    [InlineData("sed -i s/a/b/ a.tmp", true)]
    [InlineData("touch /srv/app/../a.conf", false)]
    [InlineData("touch /opt/../srv/a.tmp", true)]
    [InlineData("gzip /srv/a.conf", true)]
    public void EarlierStep_MakesAListAnEstimate_OnlyIfItCanChangeAMatch(string first, bool isEstimate)
    {
        var request = CreateRequest(TeamPlanFixture.FormatScriptStep(first), "{hosts: web-1, cwd: /srv, command: 'rm *.tmp'}");

        TeamPlanFixture.Compile(request).Steps[1].HostChange!.Probe!.EstimatedCalls.IsEmpty.ShouldBe(!isEstimate);
    }

    [Theory]
    [InlineData("{for_each: [x, y], hosts: web-1, steps: [{command: [touch, '/srv/{{item}}']}, {command: [chmod, go=, '/srv/{{item}}']}]}")]
    [InlineData("{for_each: [x, y], hosts: web-1, cwd: '/etc/{{item}}', command: [touch, sshd_config]}")]
    public void Loop_IsSaved(string loop) => TeamPlanFixture.Compile(CreateRequest(loop)).Steps.ShouldAllBe(step => step.SavesChanges);

    [Theory]
    [InlineData("{for_each: [x, y], hosts: web-1, steps: [{command: [touch, /srv/a]}, {command: [touch, /srv/a, '/srv/{{item}}']}]}")]
    [InlineData("{for_each: [app, ssh], hosts: web-1, cwd: '/etc/{{item}}', command: [touch, sshd_config]}")]
    public void Loop_ThatCannotBeUndoneItemByItem_RunsUnsaved(string loop) =>
        TeamPlanFixture.Compile(CreateRequest(loop)).Steps.ShouldAllBe(step => !step.SavesChanges);

    [Theory]
    [InlineData("helm upgrade web /work/chart --set size=2")]
    [InlineData("helm rollback web 3")]
    [InlineData("helm uninstall web")]
    public void HelmChange_IsSaved_ThroughEveryDoor(string command)
    {
        var yaml = CreateRequest($"{{cluster: prod-eu, command: {command}}}");
        Runbook[] runbooks =
        [
            yaml.Runbook,
            yaml.Runbook with { Intent = RunIntent.ForMarkdown },
            AdHocRunbookBuilder.BuildRunbook(new(command) { Cluster = "prod-eu" }, out _)!,
        ];

        runbooks.Select(runbook => TeamPlanFixture.Compile(yaml with { Runbook = runbook }).Steps[^1].SavesChanges).ShouldBe([true, true, true]);
    }

    [Fact]
    public void PreapprovedRun_GetsNeither()
    {
        var request = CreateRequest(Edit);

        var plan = TeamPlanFixture.Compile(request with { OmitsDefaultProtection = true });

        plan.Digest.ShouldBe(TeamPlanFixture.Compile(request with { InspectsChanges = false }).Digest);
    }

    [Theory]
    [InlineData(EnvironmentProfile.ProdStandard)]
    [InlineData(EnvironmentProfile.DevFlex)]
    public void ScheduledRun_GetsBoth_OnlyIfItWaitsForAPerson(EnvironmentProfile profile)
    {
        var request = CreateRequest(profile, "{hosts: web-1, command: [touch, /srv/a], confidence_score: 0.99}") with { IsUnattended = true };

        var plan = TeamPlanFixture.Compile(request);

        var waits = profile == EnvironmentProfile.ProdStandard;
        plan.Gates.Any(gate => !gate.Automatic).ShouldBe(waits);
        (plan.Steps[0].SavesChanges, plan.Steps[0].Inspection is not null).ShouldBe((waits, waits));
    }

    private static Reversal Describe(PlannedStep step) => StepEffectAnalyzer.Describe(step, PreviewCoverage.None).Reversal;

    private static CompileRequest CreateRequest(params string[] steps) => CreateRequest(EnvironmentProfile.ProdStandard, steps);

    private static CompileRequest CreateRequest(EnvironmentProfile profile, params string[] steps) =>
        TeamPlanFixture.CreateRequest(steps, profile) with
        {
            Policy = PolicyData.Load("preset: team", out _)!,
            WasSavedAsWritten = true,
            InspectsChanges = true,
        };
}
