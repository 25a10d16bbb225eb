using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Policy;

public sealed class PolicySuggesterTests
{
    [Theory]
    [InlineData("zfs mount -a; zfs share tank", "{programs: [zfs], arguments: [[mount, \"-a\"], [share, tank]], profiles: [prod-standard]}")]
    [InlineData("ceph osd set noout; ls", "{programs: [ceph], arguments: [[osd, set, noout]], profiles: [prod-standard]}")]
    [InlineData("sed -i s/a/b/ /etc/app.conf", "{programs: [sed], arguments: [[\"-i\", \"s/a/b/\", \"/etc/app.conf\"]], profiles: [prod-standard]}")]
    [InlineData("backup.sh", "{programs: [\"backup.sh\"], arguments: [[]], profiles: [prod-standard]}")]
    [InlineData("for n in 1 2; do ceph osd out \"osd.$n\"; done", "{programs: [ceph], arguments: [[osd, out, \"osd.*\"]], profiles: [prod-standard]}")]
    public void Suggest_UnlistedCommand_AddsOnlyTheNarrowestEntry(string script, string expected)
    {
        var suggestion = Suggest(PolicyData.Default, script);

        suggestion.Addition.ShouldBe($"allow:\n  - {expected}\n");
        suggestion.Denials.ShouldBeEmpty();
        suggestion.OpenEntries.ShouldBeEmpty();
        suggestion.AlsoAllows[^1].ShouldContain("every runbook and ad hoc command in prod-standard");
        suggestion.Policy!.Text.Replace($"  - {expected}\n", "", StringComparison.Ordinal).ShouldBe(PolicyData.Default.Text);
    }

    [Theory]
    [InlineData("ps aux | awk '{print $2 > \"pids\"}'", "awk 'BEGIN {system(\"python3 x.py\")}'")]
    [InlineData("git -C /srv/app pull", "git -C /srv/app push --force")]
    [InlineData("git -C /srv/app pull", "git -C /srv/app pull --upload-pack=x")]
    [InlineData("docker system prune -f", "docker system prune -af --volumes")]
    [InlineData("kubectl get pvc $claim", "kubectl get secrets")]
    [InlineData("kubectl get pvc $claim", "claim='--raw /api/v1/secrets'; kubectl get pvc $claim")]
    [InlineData("kubectl -n $ns get pvc", "kubectl -n shop get secrets db get pvc")]
    [InlineData("wget -q \"https://repo/$file\"", "wget -q \"${url}https://repo/\"")]
    [InlineData("wget -q \"https://repo/$file\"", "wget -q https://repo/$file")]
    [InlineData("zpool scrub \"$pool\"", "zpool scrub -s")]
    [InlineData("/opt/shop/bin/clear-cache --all", "/tmp/clear-cache --all")]
    [InlineData("/opt/shop/bin/clear-cache --all", "/opt/shop/bin/ls")]
    [InlineData("/opt/shop/bin/clear-cache --all", "clear-cache --all")]
    [InlineData("./tool run", "./tool purge")]
    [InlineData("logger '' 1.50 null ~ 'a\"b\nc'", "logger other")]
    public void Suggest_Accepted_AllowsTheCommandAndNotItsNeighbor(string script, string other)
    {
        var suggestion = Suggest(PolicyData.Default, script);

        suggestion.Denials.ShouldBeEmpty();
        GetOutcome(CreateRequest(suggestion.Policy!, FormatScriptStep(script))).ShouldNotBe("policy_denied");
        PlanCompiler.Compile(CreateRequest(suggestion.Policy!, FormatScriptStep(other))).Plan!.Steps[0].Decision.Rules
            .ShouldContain(rule => rule.Id == PolicyEvaluator.AllowListRule);
    }

    [Theory]
    [InlineData("kubectl get pvc $claim", "`kubectl get pvc $*`", "Secrets")]
    [InlineData("git -C /srv/app \"$action\"", "`git -C /srv/app *`", "an option")]
    [InlineData("python3 -u - 5 <<E\nprint(1)\nE", "`python3 -u - 5`", "any program")]
    public void Suggest_UnknownArgument_NamesWhatElseIsAllowed(string script, string entry, string risk)
    {
        var suggestion = Suggest(PolicyData.Default, script);

        suggestion.OpenEntries.ShouldHaveSingleItem().ShouldContain(entry);
        suggestion.AlsoAllows[0].ShouldStartWith(entry);
        suggestion.AlsoAllows[0].ShouldContain(risk);
    }

    [Theory]
    [InlineData("ls", null)]
    [InlineData("rm -r /etc", "destructive.root")]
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
            "{name: Size, command: [poolctl, osd, pool, get, '{{steps.which.pool}}', size]}",
        ];
        var policy = LoadPolicy();

        var suggestion = PolicySuggester.Suggest(PlanCompiler.Compile(CreateRequest(policy, steps)).Plan!, policy, ["poolctl osd pool get", "cep"]);

        suggestion.Addition.ShouldBe("tools:\n  - {program: poolctl, reads: [\"osd pool get * size\"], profiles: [prod-standard]}\n");
        suggestion.Denials.ShouldMentionEach("No command ... 'cep'");
        GetOutcome(CreateRequest(suggestion.Policy!, steps)).ShouldBe("automatic");
    }

    [Theory]
    [InlineData("version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: []\nrules: []")]
    [InlineData("version: 1\r\ntrusted_folders: [/bin]\r\nshell_builtins: [echo]\r\nallow:\r\n- programs: [ls]\r\nrules: []\r\n")]
    [InlineData("version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: # ours\n    -\n      programs: [ls]\ntools: []\nrules: []\n")]
    [InlineData("""{"version": 1, "trusted_folders": ["/bin"], "shell_builtins": ["echo"], "allow": [{"programs": ["ls"]}], "rules": []}""")]
    public void Suggest_AnyYamlStyle_ProducesPolicyThatAllowsThePlan(string text)
    {
        var suggestion = Suggest(PolicyData.Load(text, out _)!, "poolctl status; zfs list", "poolctl");

        suggestion.Denials.ShouldBeEmpty();
        GetOutcome(CreateRequest(suggestion.Policy!, FormatScriptStep("poolctl status; zfs list"))).ShouldBe("approval");
    }

    [Theory]
    [InlineData("preset: team")]
    [InlineData("preset: strict\nallow:\n  - {programs: [ceph]}\n")]
    public void Suggest_OwnScriptUnderPreset_AddsOneLineToTheShortFile(string text)
    {
        const string Entry = "  - {programs: [\"/opt/shop/ls\"], arguments: [[]], profiles: [prod-standard]}\n";

        var suggestion = Suggest(PolicyData.Load(text, out _)!, "/opt/shop/ls; uptime");

        suggestion.Addition.ShouldBe("allow:\n" + Entry);
        suggestion.Denials.ShouldBeEmpty();
        suggestion.AlsoAllows.ShouldContain(use => use.StartsWith("Whatever file is at /opt/shop/ls.", StringComparison.Ordinal));
        suggestion.Policy!.Text.ShouldContain(Entry);
        suggestion.Policy.Text.Split('\n').Length.ShouldBeLessThan(7);
    }

    private static PolicySuggestion Suggest(PolicyData policy, string script, params string[] readOnly) =>
        PolicySuggester.Suggest(PlanCompiler.Compile(CreateRequest(policy, FormatScriptStep(script))).Plan!, policy, readOnly);
}
