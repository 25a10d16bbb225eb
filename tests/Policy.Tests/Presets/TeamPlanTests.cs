using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Cases;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Presets.TeamPlanFixture;

namespace Cavra.Actors.Presets;

/// <summary>Tests where runs ask for approval under the team preset.</summary>
public sealed class TeamPlanTests
{
    private const string Read = "{name: Read, id: read, command: [hostname], outputs: [{name: value}]}";
    private const string Restart = "{name: Restart, command: [systemctl, restart, nginx], hosts: web-1, irreversible: true, confidence_score: 1}";
    private const string Check = "{name: Check, command: [systemctl, is-active, nginx], hosts: web-1}";
    private const string LateCheck = "{name: Check, command: [cat, '/srv/{{steps.read.value}}']}";
    private const string LateTest = "{name: Test, command: [test, '{{steps.read.value}}', =, web]}";
    private const string LateChange = "{name: Touch, command: [touch, '/srv/{{steps.read.value}}'], irreversible: true}";
    private const string Conditional = "{name: Touch, command: [touch, /srv/a], irreversible: true, when: steps.read.value == 'web'}";
    private const string Kube = ", cluster: prod-eu, preview: auto, rollback: auto}";
    private const string ScaleWeb = "{name: Scale, command: [kubectl, -n, shop, scale, deploy/web, --replicas=3]" + Kube;
    private const string ScaleApi = "{name: Scale, command: [kubectl, scale, -n, shop, deployment, api, --replicas, 3]" + Kube;
    private const string LabelWeb = "{name: Label, command: [kubectl, label, deployment, web, a=b]" + Kube;
    private const string Apply = "{name: Apply, command: [kubectl, apply, -f, /srv/app.yaml]" + Kube;
    private const string Upgrade = "{name: Upgrade, command: [helm, upgrade, web, /srv/chart]" + Kube;
    private const string Status = "{name: Status, command: [kubectl, rollout, status, deploy/web], cluster: prod-eu}";

    [Fact]
    public void Compile_MissingRollbackAfterAHiddenPreview_NamesTheStep()
    {
        var request = CreateRequest([ScaleWeb, "{name: Restart, command: [/srv/restart], hosts: web-1}"]);

        var refusal = PlanCompiler.Compile(request).Problems.ShouldHaveSingleItem();

        refusal.Detail.ShouldContain("step “Restart”");
    }

    [Fact]
    public void Compile_EchoInDev_AsksOnlyUnderStrict()
    {
        var request = CreateRequest(["{name: Greet, command: [echo, hello]}"], EnvironmentProfile.DevFlex);

        DescribeApprovals(Compile(request)).ShouldBeEmpty();
        DescribeApprovals(Compile(request with { Policy = PolicyData.Default })).ShouldBe("1 by 1 of approver");
    }

    [Theory]
    [InlineData("", Read, Check, LateCheck, LateTest)]
    [InlineData("2,3,4 by 1 of approver", Check, Restart, Check, Restart)]
    [InlineData("2,3,4 by 1 of approver", Read, Restart, LateCheck, LateTest)]
    [InlineData("2,3 by 1 of approver", Read, Restart, Conditional)]
    [InlineData("2,3,4 by 1 of approver", Read, LateChange, Restart, Check)]
    [InlineData("2,3,4 by 1 of approver", Read, Restart, LateChange, Check)]
    [InlineData("1,2,4 by 1 of approver; 3 by 1 of approver", Restart, Read, LateChange, Check)]
    [InlineData("2,3 by 1 of approver", ScaleWeb, Status)]
    [InlineData("2,3 by 1 of approver", Upgrade, Status)]
    [InlineData("3,4,5,6 by 1 of approver", ScaleWeb, Status, ScaleApi, Status)]
    [InlineData("2,3 by 1 of approver; 4 by 1 of approver", ScaleWeb, LabelWeb)]
    [InlineData("2,3 by 1 of approver; 4 by 1 of approver", Apply, ScaleApi)]
    [InlineData("1,2 by 2 of approver", Restart, "{name: Stop, command: [systemctl, stop, nginx], irreversible: true}")]
    public void Compile_WithoutMode_AsksOnceForAllKnownSteps(string expected, params string[] steps) =>
        DescribeApprovals(Compile(CreateRequest(steps))).ShouldBe(expected);

    [Fact]
    public void Compile_RollingUpdate_AsksOnceBeforeTheFirstHost()
    {
        var plan = Compile(CreateRequest(["""
            {name: Roll, hosts: team=web, steps: [{name: Before, command: [uptime]},
                {name: Restart, command: [systemctl, restart, nginx], irreversible: true}]}
            """.ReplaceLineEndings(" ")]));

        DescribeApprovals(plan).ShouldBe("1,2,3,4 by 1 of approver");
    }

    [Fact]
    public void Compile_ModeRequestedOrSettingOverridden_AsksForEachStep()
    {
        var request = CreateRequest([Restart, Restart]);

        DescribeApprovals(Compile(request with { Mode = ValidationMode.PerStep })).ShouldBe("1 by 1 of approver; 2 by 1 of approver");
        DescribeApprovals(Compile(request with { Policy = LoadPolicy("settings: {approvals: per_step_in_prod}") }))
            .ShouldBe("1 by 1 of approver; 2 by 1 of approver");
    }

    [Theory]
    [InlineData("zfs snapshot tank@a", "rollback: {command: [rm, /srv/a]}", "1 of approver")]
    [InlineData("/opt/app/tool migrate", "rollback: {command: [rm, /srv/a]}", "1 of approver")]
    [InlineData("/opt/app/uptime", "rollback: {command: [rm, /srv/a]}", "1 of approver")]
    [InlineData("python3 /opt/app/tool.py", "rollback: {command: [rm, /srv/a]}", "1 of approver")]
    [InlineData("touch /srv/a", "rollback: {command: [/opt/app/undo]}", "1 of approver")]
    [InlineData("zfs snapshot tank@a", "irreversible: true", "2 of approver")]
    [InlineData("zfs destroy tank", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("eval \"$(hostname)\"", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("echo reboot | at now", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("at -r 3", "rollback: {command: [rm, /srv/a]}", "1 of approver")]
    [InlineData("cat /srv/a | sh", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("python3 -c 'import os'", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("#!/usr/bin/python3\nimport os", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("awk 'BEGIN { system(\"id\") }'", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    [InlineData("sudo -s touch /srv/a", "rollback: {command: [rm, /srv/a]}", "2 of approver")]
    public void Compile_UnknownProgram_TellsApproversEvenWithFullConfidence(string script, string fields, string quorum)
    {
        var plan = Compile(CreateRequest([FormatScriptStep(script, $"hosts: web-1, become: root, confidence_score: 1, {fields}")]));

        DescribeApprovals(plan).ShouldBe($"1 by {quorum}");
        plan.Gates[0].Rules.ShouldContain(rule => rule.Reason.Contains("Cavra does not know", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("sed -i s/a/b/ /etc/hosts")]
    [InlineData("systemctl daemon-reload")]
    public void Compile_KnownChangeWithFullConfidence_NeedsApprovalButIsNotCalledUnknown(string script)
    {
        const string Fields = "hosts: web-1, become: root, confidence_score: 1, rollback: {command: [rm, /srv/a]}";

        var plan = Compile(CreateRequest([FormatScriptStep(script, Fields)]));

        DescribeApprovals(plan).ShouldBe("1 by 1 of approver");
        plan.Gates[0].Rules.ShouldNotContain(rule => rule.Reason.Contains("Cavra does not know", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("rm -r /", "hosts: web-1, irreversible: true", "", "policy_denied")]
    [InlineData("su - postgres", "hosts: web-1, irreversible: true", "", "policy_denied")]
    [InlineData("wget http://169.254.169.254/", "hosts: web-1, irreversible: true", "", "policy_denied")]
    [InlineData("ssh-keyscan blocked.example", "hosts: web-1", "denied_hosts: [blocked.example]", "policy_denied")]
    [InlineData("fping -c 1 blocked.example", "hosts: web-1", "denied_hosts: [blocked.example]", "policy_denied")]
    [InlineData("sudo uptime", "irreversible: true", "", "policy_denied")]
    [InlineData("curl https://example.com/", "irreversible: true", "", "policy_denied")]
    [InlineData("zfs snapshot a@b", "irreversible: true", "settings: {unknown_programs: deny}", "policy_denied")]
    [InlineData("perl -e 1", "irreversible: true", "settings: {unanalyzable_code: deny}", "policy_denied")]
    [InlineData("eval a", "irreversible: true", "rules: [{id: a, effect: deny, reason: R., opaque: [hidden-script]}]", "policy_denied")]
    [InlineData("gzip /srv/a", "hosts: web-1", "", "rollback_required")]
    public void Compile_StepThatTeamDoesNotAllow_IsRefused(string script, string fields, string additions, string code) =>
        PlanCompiler.Compile(CreateRequest([FormatScriptStep(script, fields)]) with { Policy = LoadPolicy(additions) })
            .Problems[0].Code.ShouldBe(code);

    [Fact]
    public void Compile_WithRequirements_AppliesThem()
    {
        CompiledPlan CompileWith(string effect) => FleetPlanFixture.CompileWithRequirements(
            CreateRequest([Check, Restart, Check]) with { Policy = LoadPolicy($"requirements: [{{id: r, when: 'true', {effect}}}]") });

        DescribeApprovals(CompileWith("approval: 2 of sre").Plan!).ShouldBe("2,3 by 2 of sre");
        CompileWith("deny: Frozen").Problems[0].Code.ShouldBe("policy_denied");
    }

    [Fact]
    public void Compile_UnknownProgramInFinalOnlyMode_AsksBeforeItRuns()
    {
        var request = CreateRequest(["{name: S, command: [/opt/app/tool], confidence_score: 1}"], EnvironmentProfile.StagingStandard);

        Compile(request with { Mode = ValidationMode.FinalOnly }).Gates.ShouldContain(gate => gate.BeforeStep == 1 && !gate.Automatic);
    }

    [Fact]
    public void Compile_OnlyReads_OmitsChangesAndUnknownPrograms()
    {
        var plan = Compile(CreateRequest([Check, Restart, "{name: S, command: [/opt/app/tool]}"]) with { IsReadOnly = true });

        plan.Steps.Select(step => step.Omitted is null).ShouldBe([true, false, false]);
        DescribeApprovals(plan).ShouldBe("");
    }

    [Theory]
    [InlineData("/srv/app.log", false)]
    [InlineData("/etc/shadow", true)]
    public void FindDenialReason_ReadOfEarlierOutput_WorkerRefusesCredentialFile(string value, bool isRefused)
    {
        var plan = Compile(CreateRequest([Read, "{name: Check, command: [cat, '{{steps.read.value}}']}"]));
        var filled = StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.read.value", value)], StepOrigin.FromPlan(plan));

        (WorkerPolicyChecker.FindDenialReason(filled, Team, plan.EnvironmentProfile, plan.ValidationMode, false) is not null).ShouldBe(isRefused);
    }

    [Fact]
    public void Compile_EveryCaseInProd_IsAutomaticOnlyIfProvenReadOnlyAndKeepsTwoApprovals()
    {
        var automaticCount = 0;
        var request = CreateRequest([Check]);
        var text = File.ReadAllText(RepositoryPaths.GetPath("policies", "cases.yaml"));
        foreach (var row in PolicyCaseParser.Parse(text, out _)!.Value)
        {
            var strict = row.Evaluate(EnvironmentProfile.ProdStandard, PolicyData.Default);
            var team = row.Evaluate(EnvironmentProfile.ProdStandard, Team);
            if (strict.Decision.Rules.Any(hit => PolicyData.Default.Rules.Any(r => r.Id == hit.Id && r.Effect == RuleEffect.TwoKeys)))
                team.Verdict.ShouldBeOneOf(["keys", "deny"], row.Command);
            if (strict.Verdict != "allow")
                team.Verdict.ShouldNotBe("allow", row.Command);
            var loaded = RunbookLoader.Load($"runbook_id: rb-a\ntitle: A\nsteps: [{FormatScriptStep(row.Command, "confidence_score: 1")}]");
            if (loaded.Runbook is not { } runbook
                || PlanCompiler.Compile(request with { Runbook = runbook }).Plan is not { Gates: [{ Automatic: true }] } plan)
                continue;
            automaticCount++;
            ReadOnlyStepAnalyzer.HasNoSideEffects(plan.Steps[0], plan.EnvironmentProfile, PolicyData.Default).ShouldBeTrue(row.Command);
        }

        automaticCount.ShouldBeGreaterThan(20);
    }

    [Theory]
    [InlineData(EnvironmentProfile.ProdStandard, "one_approval")]
    [InlineData(EnvironmentProfile.ProdCritical, "deny")]
    public void Write_OpaInput_HasTheSettingsOfTheProfile(EnvironmentProfile profile, string expected)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
            OpaInputWriter.Write(json, new() { Profile = profile, Command = new() { Argv = ["zfs"] }, ToolDeclarations = Team });

        var settings = JsonSerializer.Deserialize<JsonElement>(stream.ToArray()).GetProperty("settings");
        settings.GetProperty("unknown_programs").GetString().ShouldBe(expected);
    }
}
