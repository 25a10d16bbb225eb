using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Policy;

public sealed class PolicySuggesterTests
{
    [Theory]
    [InlineData("zfs list; zfs get all tank", "{programs: [zfs], subcommands: [list, get], reads: true, profiles: [prod-standard]}")]
    [InlineData("ceph osd set noout; ls", "{programs: [ceph], subcommands: [osd], profiles: [prod-standard]}")]
    [InlineData("kubectl -n shop taint nodes a b", "{programs: [kubectl], subcommands: [taint], profiles: [prod-standard]}")]
    [InlineData("sed -i s/a/b/ /etc/app.conf", "{programs: [sed], writes: [\"/etc/app.conf\"], profiles: [prod-standard]}")]
    [InlineData("backup.sh --full", "{programs: [\"backup.sh\"], profiles: [prod-standard]}")]
    public void Suggest_UnlistedCommand_AddsOnlyTheNarrowestEntry(string script, string expected)
    {
        var suggestion = Suggest(PolicyData.Default, script);

        suggestion.Addition.ShouldBe($"allow:\n  - {expected}\n");
        suggestion.Denials.ShouldBeEmpty();
        suggestion.Policy!.Text.Replace($"  - {expected}\n", "", StringComparison.Ordinal).ShouldBe(PolicyData.Default.Text);
    }

    [Theory]
    [InlineData("ls", null)]
    [InlineData("rm -r /etc", "destructive.root")]
    [InlineData("/opt/tool status", "/opt/tool status is not on the allow-list")]
    [InlineData("curl http://web:80/", "add web:80 to the step's `network`")]
    public void Suggest_NoEntryWouldHelp_AddsNothing(string script, string? denial)
    {
        var suggestion = Suggest(PolicyData.Default, script);

        (suggestion.Addition, suggestion.Policy).ShouldBe(("", null));
        if (denial is null)
            suggestion.Denials.ShouldBeEmpty();
        else
            suggestion.Denials.ShouldHaveSingleItem().ShouldContain(denial);
    }

    [Fact]
    public void Suggest_CommandDeclaredReadOnly_AddsToolThatNeedsNoRollback()
    {
        string[] steps =
        [
            "{name: Which, id: which, ask: Which pool, outputs: [{name: pool}]}",
            "{name: Size, command: [ceph, osd, pool, get, '{{steps.which.pool}}', size]}",
        ];
        var policy = LoadPolicy();

        var suggestion = PolicySuggester.Suggest(PlanCompiler.Compile(CreateRequest(policy, steps)).Plan!, policy, ["ceph osd pool get", "cep"]);

        suggestion.Addition.ShouldBe("tools:\n  - {program: ceph, reads: [\"osd pool get * size\"], profiles: [prod-standard]}\n");
        suggestion.Denials.ShouldBe(["No command in the runbook starts with 'cep'."]);
        GetOutcome(CreateRequest(suggestion.Policy!, steps)).ShouldBe("automatic");
    }

    [Theory]
    [InlineData("version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []")]
    [InlineData("version: 1\r\ntrusted_folders: [/bin]\r\nshell_builtins: [echo]\r\nallow:\r\n- programs: [ls]\r\nrules: []\r\n")]
    [InlineData("version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: # ours\n    -\n      programs: [ls]\ntools: []\nrules: []\n")]
    [InlineData("""{"version": 1, "trusted_folders": ["/bin"], "shell_builtins": ["echo"], "allow": [{"programs": ["ls"]}], "rules": []}""")]
    public void Suggest_AnyYamlStyle_ProducesPolicyThatAllowsThePlan(string text)
    {
        var suggestion = Suggest(PolicyData.Load(text, out _)!, "ceph status; zfs list", "ceph");

        suggestion.Denials.ShouldBeEmpty();
        GetOutcome(CreateRequest(suggestion.Policy!, FormatScriptStep("ceph status; zfs list"))).ShouldBe("approval");
    }

    private static PolicySuggestion Suggest(PolicyData policy, string script, params string[] readOnly) =>
        PolicySuggester.Suggest(PlanCompiler.Compile(CreateRequest(policy, FormatScriptStep(script))).Plan!, policy, readOnly);
}
