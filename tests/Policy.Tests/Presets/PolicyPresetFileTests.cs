using System.Security.Cryptography;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Cases;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class PolicyPresetFileTests
{
    private const string StandalonePolicy = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []\n";

    [Fact]
    public void Load_OneLine_HasThePresetsSettings()
    {
        var (team, strict) = (Load("preset: team"), Load("preset: strict"));

        (team.Preset, strict.Preset, PolicyData.Default.Preset).ShouldBe(("team", "strict", null));
        strict.Settings.ShouldBe(PolicySettings.Strict);
        PolicySettingCatalog.ListValues(team.Settings).Intersect(PolicySettingCatalog.ListValues(strict.Settings))
            .Select(setting => setting.Name)
            .ShouldBe(["slack_approvals", "on_call_reads"], ignoreOrder: true);
        (team.Settings.ShouldGenerateTickets, team.Settings.IsCriticalProfileExplicit).ShouldBe((true, true));
    }

    [Fact]
    public void Load_OneSettingOverridden_KeepsTheOthers() =>
        Load("preset: team\nsettings: {missing_ticket: refuse}").Settings
            .ShouldBe(Load("preset: team").Settings with { ShouldGenerateTickets = false });

    [Theory]
    [InlineData("preset: teams", "preset", "Did you mean team?")]
    [InlineData("preset:", "preset", "Must be one of team, strict")]
    [InlineData("preset: team\nsettings: {reads: never}", "settings.reads", "is not one of approval_in_prod, automatic")]
    [InlineData("preset: team\nsettings: {read: automatic}", "settings.read", "Did you mean reads?")]
    [InlineData("preset: team\ncredential_files: [/]", "credential_files[0]", "a path such as")]
    [InlineData(StandalonePolicy + "settings: {reads: automatic}", "settings", "requires a preset")]
    [InlineData("version: 1\nallow: []", "rules", "is required")]
    public void Load_InvalidFile_NamesTheField(string text, string path, string message)
    {
        PolicyData.Load(text, out var problems).ShouldBeNull();
        problems.ShouldContain(p => p.Path == path && p.Message.Contains(message, StringComparison.Ordinal));
    }

    [Fact]
    public void Revision_WithPreset_CoversShippedFilesOnlyInDecisions()
    {
        var team = Load("preset: team");

        team.Revision.ShouldBe(Convert.ToHexStringLower(SHA256.HashData("preset: team"u8)));
        Evaluate(team, "uptime").Revision.ShouldMatch($"^{team.Revision}\\+team\\.[0-9a-f]{{16}}$");
        Load(StandalonePolicy).DecisionRevision.ShouldBe(Load(StandalonePolicy).Revision);
    }

    [Fact]
    public void Evaluate_FileWithAdditions_AppliesThemAndTheShippedPolicy()
    {
        var policy = Load("""
            preset: strict
            allow:
              - {programs: [zfs], subcommands: [snapshot]}
            rules:
              - {id: no-uptime, effect: deny, reason: Never., programs: [uptime]}
            """);

        Evaluate(policy, "zfs snapshot tank@a").Verdict.ShouldBe(Verdict.Allow);
        Evaluate(policy, "df").Verdict.ShouldBe(Verdict.Allow);
        Evaluate(policy, "uptime").Reason.ShouldEndWith("See rule no-uptime in ours.yaml (line 5).");
        Evaluate(policy, "rm -r /").Reason.ShouldContain("See rule destructive.root in the strict preset (policies/data.yaml, line ");
        Evaluate(policy, "systemctl edit x").Reason.ShouldContain("add it to `allow` in ours.yaml (line 2).");
        PolicyLinter.FindContradictions(policy).ShouldBeEmpty();
        PolicySummary.FromPolicy(policy).Rules.Select(r => r.Line).Distinct().ShouldBe([5, 1]);
    }

    [Fact]
    public void Load_RuleWithShippedId_AppliesBothAndWarns()
    {
        var policy = Load("preset: team\nrules: [{id: destructive.root, effect: approval, reason: Fine., programs: [rm]}]");

        Evaluate(policy, "rm -r /").Verdict.ShouldBe(Verdict.Deny);
        PolicyLinter.FindContradictions(policy).ShouldHaveSingleItem().Line.ShouldBe(2);
    }

    [Theory]
    [InlineData("preset: team", true)]
    [InlineData("preset: team\nsettings: {root_logins: ordinary}", true)]
    [InlineData("preset: team\nsettings: {unknown_programs: deny}\ndenied_hosts: [a]\ncredential_files: [/a]", true)]
    [InlineData("preset: team\nrules: [{id: a, effect: deny, reason: R., programs: [x]}]\nrequirements: [{id: a, when: 'true', deny: R}]", true)]
    [InlineData("preset: team\nblast_radius: {medium: 5, high: 10}", true)]
    [InlineData("preset: team\nblast_radius: {medium: 5, high: 1000}", false)]
    [InlineData("preset: team\nblast_radius: {medium: 5, high: 10, profiles: [dev-flex]}", false)]
    [InlineData("preset: strict\nsettings: {reads: automatic}", false)]
    [InlineData("preset: team\nallow: [{programs: [zfs]}]", false)]
    [InlineData("preset: team\ntools: [{program: ceph, reads: [status]}]", false)]
    [InlineData("preset: team\ntrusted_folders: [/tmp]", false)]
    [InlineData("preset: team\nshell_builtins: [enable]", false)]
    [InlineData("preset: team\nreading_asks_nobody: [prod-critical]", false)]
    [InlineData("preset: team\nemergencies: [{id: a, on_call: sre, when: 'true', hosts: 1}]", false)]
    [InlineData(StandalonePolicy, false)]
    public void OnlyTightensPreset_EachAddition_IsTrueOnlyIfNothingIsLoosened(string text, bool expected) =>
        Load(text).OnlyTightensPreset.ShouldBe(expected);

    [Theory]
    [InlineData("strict", new[] { 0, 1, 2, 3 })]
    [InlineData("team", new[] { 0, 3 })]
    public void Evaluate_EveryCase_UnchangedProfilesDecideAsTheShippedPolicy(string preset, int[] columns)
    {
        var policy = Load($"preset: {preset}");
        var rows = PolicyCaseParser.Parse(File.ReadAllText(RepositoryPaths.GetPath("policies", "cases.yaml")), out _)!.Value;

        foreach (var row in rows)
            foreach (var profile in columns.Select(column => PolicyCaseParser.Columns[column]))
                Describe(row.Evaluate(profile, policy)).ShouldBe(Describe(row.Evaluate(profile, PolicyData.Default)), $"line {row.Line}: {profile}");

        static string Describe(PolicyCaseResult result) => $"{result.Verdict} {string.Join(' ', result.Decision.Rules.Select(r => r.Id).Distinct())}";
    }

    private static PolicyData Load(string text) =>
        PolicyData.Load(text, out var problems, "ours.yaml") ?? throw new InvalidOperationException(string.Join('\n', problems));

    private static PolicyDecision Evaluate(PolicyData policy, string command) => PolicyEvaluator.Evaluate(
        new PolicyQuestion { Profile = EnvironmentProfile.ProdStandard, Command = new StepCommand { Argv = [.. command.Split(' ')] } }, policy);
}
