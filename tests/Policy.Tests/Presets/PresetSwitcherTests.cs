using Cavra.Actors.Plans;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>Switching to a preset keeps what a team added, and reports everything else that changes.</summary>
public sealed class PresetSwitcherTests
{
    private const string Additions = """

        reading_asks_nobody: [prod-critical]
        tools: [{program: ceph, reads: [status, "osd tree ..."], options: [--format=]}]
        requirements:
          - id: friday
            when: |
              environment == "prod" &&
              now.weekday == 'friday'
            deny: "No: see C:\\ops, #1 😀"
        emergencies: [{id: fire, on_call: ops, when: "environment == 'prod'", hosts: 2}]
        """;

    private static readonly PolicyData Team = Load("preset: team\n");

    [Theory]
    [InlineData("preset: strict # ours\ndenied_hosts: [a]\n")]
    [InlineData("preset: strict\r\nsettings:\r\n    # ours\r\n    missing_ticket: refuse\r\n")]
    [InlineData("settings: {missing_ticket: refuse} # ours\npreset: strict\n")]
    public void Switch_ToTeamAndBack_RestoresTheText(string text)
    {
        var team = PresetSwitcher.Switch(Load(text), "team").Policy!;

        team.Settings.CanApproveUnknownChangesAlone.ShouldBeTrue();
        team.OnlyTightensPreset.ShouldBeTrue();
        PresetSwitcher.Switch(team, "strict").Policy!.Text.ShouldBe(text);
    }

    [Fact]
    public void Switch_ToStrict_RemovesTheSettingsThatEarlierReleasesWrote() =>
        PresetSwitcher.Switch(Load(WrittenPresetSettings.TeamPolicyText), "strict").Policy!.Text.ShouldBe("preset: strict\n");

    [Fact]
    public void Switch_DefaultPolicy_HasOnlyThePreset()
    {
        var change = PresetSwitcher.Switch(PolicyData.Default, "team");

        change.Policy!.Text.ShouldBe("preset: team\n");
        change.Warnings.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("# our team\npreset: team # team\ndenied_hosts: [team]\n", "# our team\npreset: strict # team\ndenied_hosts: [team]\n")]
    [InlineData("{denied_hosts: [team], preset: 'team'}", "{denied_hosts: [team], preset: 'strict'}")]
    [InlineData("denied_hosts: [team]\r\npreset:\r\n  team\r\n", "denied_hosts: [team]\r\npreset:\r\n  strict\r\n")]
    public void Switch_PolicyWithPreset_ChangesOnlyTheName(string before, string after) =>
        PresetSwitcher.Switch(Load(before), "strict").Policy!.Text.ShouldBe(after);

    [Fact]
    public void Switch_OwnSettings_WarnsThatTheyStay() =>
        PresetSwitcher.Switch(Load("preset: team\nsettings: {reads: automatic}"), "strict").Warnings.Single().ShouldContain("reads: automatic");

    [Fact]
    public void Switch_CustomizedCopy_KeepsEveryAddition()
    {
        var copy = Load(PolicyData.Default.Text
            .Replace("\nrules:\n", "\nrules:\n  - {id: own, effect: deny, reason: 'yes', programs: [zfs, \"true\"]}\n", StringComparison.Ordinal)
            .Replace("  high: 100\n", "  high: 30\n", StringComparison.Ordinal) + Additions);

        var change = PresetSwitcher.Switch(copy, "team");

        var policy = change.Policy.ShouldNotBeNull(change.Problem);
        policy.Text.Split('\n').Length.ShouldBeLessThan(18);
        var rule = policy.Rules.Single(r => !r.IsFromPreset);
        (rule.Id, rule.Reason, string.Join(' ', rule.Programs)).ShouldBe(("own", "yes", "zfs true"));
        (policy.Requirements.Single().When.Text, policy.Requirements.Single().Reason)
            .ShouldBe((copy.Requirements.Single().When.Text, copy.Requirements.Single().Reason));
        (policy.Emergencies.Length, policy.Tools.Length, policy.BlastThresholds!.High).ShouldBe((1, copy.Tools.Length, 30));
        policy.ReadAutoApprovalProfiles.ShouldBe([EnvironmentProfile.ProdCritical]);
        change.Warnings.Single().ShouldContain("becomes additions");
    }

    [Theory]
    [InlineData("6e0db432")]
    [InlineData("bbfbe69c")]
    [InlineData("cba4f6c1")]
    [InlineData("5cbca014")]
    public void Switch_CopyOfEarlierRelease_KeepsEveryRule(string release)
    {
        var copy = Load(File.ReadAllText(Path.Combine(RepositoryPaths.Root, "tests", "Stored", "policies", release, "data.yaml")));

        var policy = PresetSwitcher.Switch(copy, "strict").Policy.ShouldNotBeNull();

        static string Describe(CommandRule r) => $"{r.Id} {r.Effect} {r.Reason} {string.Join(' ', [.. r.Programs, .. r.Arguments, .. r.Options])}";
        copy.Rules.Select(Describe).ShouldBeSubsetOf(policy.Rules.Select(Describe));
    }

    [Fact]
    public void Switch_UnchangedCopyOfLatestRelease_HasNoAdditions() =>
        PresetSwitcher.Switch(Load(File.ReadAllText(RepositoryPaths.GetPath("tests", "Stored", "policies", "cba4f6c1", "data.yaml"))), "team")
            .Policy!.Text.ShouldBe("preset: team\n");

    [Fact]
    public void Switch_NarrowPolicy_ReportsWhatComesBack()
    {
        var narrow = Load("version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\nblast_radius: {medium: 2, high: 3}");

        var change = PresetSwitcher.Switch(narrow, "team");

        change.Warnings.ShouldContain(w => w.StartsWith("Default allow-list entries", StringComparison.Ordinal));
        change.Warnings.ShouldContain(w => w.Contains("/usr/bin", StringComparison.Ordinal));
        change.Policy!.BlastThresholds!.Profiles.ShouldContain(EnvironmentProfile.DevFlex);
    }

    [Fact]
    public void DescribeOtherEffects_ProposalDropsRequirement_NamesIt() =>
        PresetSwitcher.DescribeOtherEffects(Load(PolicyData.Default.Text + Additions), Team)
            .ShouldContain("These rules and requirements are removed: requirement.friday.");

    [Fact]
    public void Switch_UnreadablePolicy_IsRefused() =>
        PresetSwitcher.Switch(PolicyData.CreateDenyAll("version: 99", "unreadable"), "team").Problem!.ShouldContain("cavra policy propose");

    [Fact]
    public void FormatEffective_PresetWithAdditions_ListsEveryRuleThatApplies()
    {
        var policy = Load("preset: team\nrules: [{id: own, effect: deny, reason: No., programs: [zfs]}]" + Additions);

        var listed = Load(EffectivePolicyFormatter.Format(policy));

        listed.Rules.Where(r => !r.IsFromPreset).Select(r => (r.Id, r.Effect, r.Profiles.Length))
            .ShouldBe(policy.Rules.Select(r => (r.Id, r.Effect, r.Profiles.Length)));
        listed.AllowList.Count(e => !e.IsFromPreset).ShouldBe(policy.AllowList.Length);
        (listed.Settings, listed.Requirements.Length).ShouldBe((policy.Settings, 1));
    }

    [Theory]
    [InlineData("preset: team", EnvironmentProfile.ProdStandard, true)]
    [InlineData("preset: team", EnvironmentProfile.DevFlex, false)]
    [InlineData("preset: team", EnvironmentProfile.ProdCritical, false)]
    [InlineData("preset: strict", EnvironmentProfile.ProdStandard, false)]
    [InlineData("preset: strict\nsettings: {reads: automatic}", EnvironmentProfile.StagingStandard, true)]
    public void Compile_RelaxedApprovals_RequiresAcceptingWorker(string policy, EnvironmentProfile profile, bool isRequired) =>
        PlanFixture.CompilePlan(PlanFixture.CreateRequest(profile) with { Policy = Load(policy) })
            .Requirements.Capabilities.Contains(WorkerPresetRules.Capability).ShouldBe(isRequired);

    [Theory]
    [InlineData("[uptime]", PolicyTrialEffect.Nobody, PolicyTrialEffect.MorePeople)]
    [InlineData("[systemctl, restart, nginx]", PolicyTrialEffect.OneApproval, PolicyTrialEffect.MoreApprovals)]
    public void Simulate_SwitchOfPreset_ShowsEffectInBothDirections(string command, PolicyTrialEffect toTeam, PolicyTrialEffect toStrict)
    {
        PolicyTrialEffect Simulate(PolicyData active, PolicyData candidate)
        {
            var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard, command: command) with { Policy = active });
            var trial = new PolicyTrialComparer(active, candidate);
            trial.AddSession(new(new(1), "INC-1", "bob", null, default, plan.Digest, null), plan);
            return trial.BuildReport(default, isComplete: true).Changes.Single().Effect;
        }

        (Simulate(PolicyData.Default, Team), Simulate(Team, PolicyData.Default)).ShouldBe((toTeam, toStrict));
    }

    private static PolicyData Load(string text) =>
        PolicyData.Load(text, out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems));
}
