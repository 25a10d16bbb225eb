using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Presets;

/// <summary>Plans lists of matches. None of the commands runs.</summary>
public sealed class HostProbePlanTests
{
    private static readonly PolicyData Chosen = PolicyData.Load(WrittenPresetSettings.TeamPolicyText, out _)!;

    [Theory]
    [InlineData("rm ~/old/*.{gz,xz}", "Limited")]
    [InlineData("sudo kill -9 $(cat /run/app.pid)", "Limited")]
    [InlineData("pkill -f worker; sleep 2; killall -KILL worker", "Limited Limited")]
    [InlineData("poolctl drain; kill 4312; rm /srv/a/*", "Limited Estimate")]
    [InlineData("sudo chown -R app: /srv/a && sudo chmod -R -w /srv/a", "Compared Compared")]
    [InlineData("tar czf /backup/a.tgz /srv/a && rm -r /srv/a", "Estimate Limited")]
    [InlineData("unzip -q /tmp/a.zip -d /srv/a; chmod -R a+r /srv/a", "Compared Estimate")]
    [InlineData("systemctl stop app; rm -r /srv/a/*", "Estimate")]
    [InlineData("systemctl stop app; rm /srv/a/journal*", "Estimate")]
    [InlineData("find /srv -name '*.tmp' | xargs rm", "Estimate")]
    [InlineData("find /srv -exec poolctl {} \\; -delete", "Estimate")]
    [InlineData("sudo sh -c 'rm /srv/a/*; echo done'", "Estimate")]
    [InlineData("systemctl stop app; find /srv/a -mtime +7 -delete; find /srv/a -type f -delete", "Limited Estimate")]
    [InlineData("set -f; rm /srv/a/*", "Estimate")]
    [InlineData("rm -r /srv/$(poolctl)", "")]
    [InlineData("find * -type f -delete", "")]
    [InlineData("find /srv -name * -delete", "")]
    [InlineData("find /srv -fprint /srv/poolctl -delete", "")]
    [InlineData("tar -I poolctl -xf a.tar", "")]
    [InlineData("TAR_OPTIONS=-P tar xf a.tar", "")]
    [InlineData("sed -i 'e poolctl' /srv/*", "")]
    [InlineData("test -d /srv/a && cd /srv/a; rm ./*", "")]
    [InlineData("for n in 1 2; do rm /srv/a/*; done", "")]
    [InlineData("kill -9 -4312", "")]
    public void Analyze_Command_EnforcesOnlyWhatItKnowsAndPassesOnNoCode(string text, string expected)
    {
        var calls = HostCommandAnalyzer.ReadMatches(CreateRequest(Chosen, text).Runbook.Steps[0].Command).Calls;

        string.Join(' ', calls.Select(call => call.Enforcement)).ShouldBe(expected);
        string.Concat(calls.SelectMany(call => call.Arguments).Select(word => word.Code)).ShouldNotContain("poolctl");
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void Runbook_PrivilegedList_RunsUnaskedOnlyWithTheSetting(bool hasSetting, int approvals)
    {
        var request = TeamPlanFixture.CreateRequest(
            ["{name: S, hosts: web-1, become: root, command: 'rm /srv/a/*.gz', preview: auto, irreversible: true}"]);

        var plan = TeamPlanFixture.Compile(request with { Policy = hasSetting ? Chosen : TeamPlanFixture.Team });

        plan.Gates.Count(gate => !gate.Automatic).ShouldBe(approvals);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        WorkerPolicyChecker.FindPlanDenialReason(plan, WorkerPresetRules.GetShippedPolicy(plan.Requirements)).ShouldBeNull();
    }

    [Fact]
    public async Task Queue_WithUnknownProgram_KeepsThePreviewsThatCostNoApproval()
    {
        var request = CreateRequest(
            TeamPlanFixture.Team, "sed -i s/4/8/ /srv/a.conf", "sudo kill 4312", "poolctl drain", "sed -i s/4/8/ /srv/b.conf", "rm /srv/c/*");

        var plan = await TeamPlanFixture.CompileWithPreviewStepsAsync(request);

        plan.Steps.Where(step => !step.IsDryRun).Select(step => step.Preview is not null).ShouldBe([true, false, false, true, true]);
        plan.Gates.Count(gate => !gate.Automatic).ShouldBe(1);
        plan.Steps.Take(2).Select(diff => diff.Outputs[0].Ignore.IsEmpty).ShouldBe([true, false]);
        plan.Steps[^1].HostChange!.Probe!.EstimatedCalls.ShouldHaveSingleItem();
    }

    private static CompileRequest CreateRequest(PolicyData policy, params string[] texts)
    {
        var commands = texts.Select(text => new AdHocCommand(text) { Hosts = ["web-1"] }).ToImmutableArray();
        return TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(commands[0] with { Then = commands[1..] }, out _)!,
            Policy = policy,
        };
    }
}
