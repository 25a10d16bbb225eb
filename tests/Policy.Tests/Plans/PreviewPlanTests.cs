using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Tests.Uses;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>A preview runs as a separate step before the step that it previews. Its output is part of what approvers approve.</summary>
public sealed class PreviewPlanTests
{
    private const string RunbookYaml = """
        runbook_id: rb-a
        title: A
        steps:
          - name: Reload
            command: [nginx, -s, reload]
            critical: true
            preview: {command: [diff, -r, /etc/nginx, /srv/nginx], ignore: ["^Only in"]}
            rollback: {command: [nginx, -s, reload]}
        """;

    [Fact]
    public void Compile_StepWithPreview_RunsPreviewBeforeApproval()
    {
        var plan = CompilePlan(RunbookYaml);

        plan.Steps.Select(s => (s.Name, s.Command.Argv[0])).ShouldBe([("What would change: Reload", "diff"), ("Reload", "nginx")]);
        plan.Gates.Single(g => !g.Automatic).BeforeStep.ShouldBe(2);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        plan.Steps[0].Rollback.ShouldBeNull();
    }

    [Fact]
    public void Compile_PerPhaseGroupWithPreview_PlacesGateAfterPreview()
    {
        var plan = CompilePlan("""
            runbook_id: rb-a
            title: A
            steps:
              - name: Look
                command: [touch, /tmp/a]
              - name: Each
                hosts: role=web
                steps:
                  - name: Write
                    preview: {command: [diff, /etc/a, /tmp/a]}
                    command: [cp, /tmp/a, /etc/a]
                  - name: Reload
                    command: [service, web, reload]
            """, ValidationMode.PerPhase);

        var previewed = plan.Steps.Where(s => s.Name.StartsWith("Write", StringComparison.Ordinal)).Select(s => s.Number).ToList();
        previewed.Count.ShouldBe(3);
        plan.Gates.Where(g => g.StepNumbers.Intersect(previewed).Any()).ShouldHaveSingleItem().BeforeStep.ShouldBe(3);
    }

    [Fact]
    public void SubstituteOutputs_DifferentPreviewResult_ChangesDigest()
    {
        var plan = CompilePlan(RunbookYaml);
        var origin = StepOrigin.FromPlan(plan);

        PlannedStep WithPreviewResult(string effect) => StepOutputSubstitution.SubstituteOutputs(plan.Steps[1], [new("steps.preview_1.effect", effect)], origin);

        WithPreviewResult("a").Digest.ShouldNotBe(WithPreviewResult("b").Digest);
        WithPreviewResult("a").Digest.ShouldNotBe(plan.Steps[1].Digest);
        WithPreviewResult("a").Digest.ShouldBe(WithPreviewResult("a").Digest);
    }

    [Fact]
    public void ExtractValue_IgnoredLines_DoNotAffectResult()
    {
        var rule = new StepOutputRule("effect", null, null, null) { Ignore = ["^Only in", "[0-9]{2}:[0-9]{2}"] };

        string? ExtractResult(string text) => StepOutputReader.ExtractValue(rule, text, out _);

        ExtractResult("a\nOnly in x\nat 10:15\n").ShouldBe(ExtractResult("a\nOnly in y\n").ShouldNotBeNull());
        ExtractResult("a\n").ShouldNotBe(ExtractResult("b\n"));
    }

    [Theory]
    [InlineData("{name: X, ask: Look, preview: {command: [ls]}}", "`preview` cannot be used with `ask`")]
    [InlineData("{name: 'What would change: nothing', command: [ls]}", "are reserved for previews")]
    [InlineData("{name: X, command: [ls], preview: {command: [ls, '{{steps.a.b}}']}}", "can use only inputs and values")]
    [InlineData("{name: X, command: [ls], preview: {command: [ls], ignore: ['(']}}", "preview.ignore")]
    [InlineData("{name: X, connector: sql, command: [mysql://a@b/c, SELECT 1], preview: {command: [mysql://a@b/c, 'SELECT {{steps.a.b}}']}}", "interpreted as SQL")]
    [InlineData("{name: X, connector: sql, command: [mysql://a@b/c, SELECT 1], rollback: {command: [mysql://a@b/c, 'SELECT {{steps.a.b}}']}}", "interpreted as SQL")]
    [InlineData("{name: X, connector: sql, command: [mysql://a@b/c, SELECT 1], preview: {command: [--dry-run, mysql://a@b/c, DROP TABLE x]}}", "cannot be rolled back")]
    [InlineData("{name: X, connector: sql, command: [postgres://a@b/c, SELECT 1], preview: {command: [--dry-run, postgres://a@b/c, SELECT 1; commit]}}",
        "COMMIT would end the transaction")]
    [InlineData("{name: X, connector: sql, command: [postgres://a@b/c, SELECT 1], preview: {command: [--dry-run, postgres://a@b/c, BEGIN; DELETE FROM x; END;]}}",
        "END would end the transaction")]
    [InlineData("{name: G, hosts: all, steps: [{name: X, hosts: lb-1, command: [ls], preview: {command: [ls]}}]}",
        "hosts being updated")]
    public void Load_InvalidPreview_ReportsProblem(string step, string expectedText) =>
        RunbookLoader.Load($"{{runbook_id: rb-a, title: A, steps: [{{name: A, id: a, command: [ls], outputs: [{{name: b}}]}}, {step}]}}").Problems
            .Select(p => $"{p.Path}: {p.Message}").ShouldContain(p => p.Contains(expectedText, StringComparison.Ordinal));

    [Theory]
    [InlineData("connector: ansible, folder: playbooks, command: [site.yml], preview: {command: [site.yml, --check]}", 2, 1)]
    [InlineData("command: [ls], preview: {command: [ls]}", 3, 0)]
    public void Compile_PreviewOnHosts_InheritsRolloutOnlyForPlaybooks(string step, int atOnce, int canary)
    {
        // A playbook's output can depend on the number of hosts, so its preview must run on the same number.
        var plan = CompilePlan($"runbook_id: rb-a\ntitle: A\nsteps:\n  - {{name: X, hosts: role=web, rollout: {{at_once: 2, canary: 1}}, {step}}}\n");

        plan.Steps[0].Rollout.ShouldBe(new Rollout(atOnce, 1, canary));
    }

    /// <summary>Approvers see the previews of all hosts first, so no host waits for approval while it is out of the load balancer.</summary>
    [Fact]
    public void Compile_GroupWithPreviews_RunsAllPreviewsBeforeOneGate()
    {
        var plan = CompilePlan("""
            runbook_id: rb-a
            title: A
            steps:
              - name: Servers
                hosts: role=web
                rollout: {at_once: 2}
                steps:
                  - {name: Look, command: [uptime]}
                  - {name: Apply, command: [apply], critical: true, preview: {command: [diff, /srv/new, /etc/web.conf]}}
                  - {name: Mine, command: [apply, "{{host.name}}"], preview: {command: [diff, "/srv/{{host.name}}", /etc/own.conf]}}
            """);

        plan.Steps.Select(s => s.Name).ShouldBe(
        [
            "What would change: Apply", "What would change: Mine (web-1)", "What would change: Mine (web-2)", "What would change: Mine (web-3)",
            "Look (web-1, web-2)", "Apply (web-1, web-2)", "Mine (web-1)", "Mine (web-2)", "Look (web-3)", "Apply (web-3)", "Mine (web-3)",
        ]);
        plan.Steps[0].Hosts.Select(h => h.Name).ShouldBe(["web-1", "web-2", "web-3"]);
        plan.Steps[2].Command.Argv.ShouldBe(["diff", "/srv/web-2", "/etc/own.conf"]);
        plan.Steps[7].Preview!.Found.ShouldBe("steps.preview_3.effect");
        var manualGate = plan.Gates.Single(g => !g.Automatic);
        (manualGate.BeforeStep, manualGate.StepNumbers.Length).ShouldBe((5, 7));
    }

    [Fact]
    public void Compile_HostConditionIsFalse_OmitsPreviewForThatHost()
    {
        var plan = CompilePlan("""
            runbook_id: rb-a
            title: A
            steps:
              - name: Servers
                hosts: role=web
                steps:
                  - {name: Apply, command: [apply], preview: {command: [diff, /a, /b]}, when: "host.name != 'web-1'"}
            """);

        plan.Steps.Where(s => s.Name.StartsWith(PlannedPreview.StepNamePrefix, StringComparison.Ordinal))
            .Select(s => s.Omitted is null).ShouldBe([false, true, true]);
    }

    [Fact]
    public void Compile_PreviewGroupMatchesNoHosts_ReportsProblem() =>
        CompileRunbook(RunbookLoader.Load("""
            runbook_id: rb-a
            title: A
            steps:
              - name: Servers
                hosts: role=none
                steps:
                  - {name: One, command: [apply], preview: {command: [diff, /a, /b]}}
                  - {name: Two, command: [apply], preview: {command: [diff, /a, /b]}}
            """).Runbook!).Problems.ShouldNotBeEmpty();

    [Fact]
    public void Compile_PreviewInIncludedRunbook_UsesPassedInputs()
    {
        var catalog = new FakeRunbookCatalog();
        catalog.StoreRunbook("""
            runbook_id: rb-look
            title: Look
            inputs: [{name: file, required: true}]
            steps: [{name: X, command: [apply, "{{inputs.file}}"], preview: {command: [cat, "{{inputs.file}}"]}}]
            """);

        var plan = CompilePlan(catalog.StoreRunbook("{runbook_id: rb-a, title: A, steps: [{name: Y, use: rb-look, with: {file: /etc/motd}}]}"));

        plan.Steps[0].Command.Argv.ShouldBe(["cat", "/etc/motd"]);
        plan.Steps[1].Preview!.Command.Argv.ShouldBe(["cat", "/etc/motd"]);
    }

    private static SessionPlan CompilePlan(string text, ValidationMode? mode = null)
    {
        var loaded = RunbookLoader.Load(text);
        loaded.Problems.ShouldBeEmpty();
        return CompilePlan(loaded.Runbook!, mode);
    }

    private static SessionPlan CompilePlan(Runbook runbook, ValidationMode? mode = null)
    {
        var compiled = CompileRunbook(runbook, mode);
        compiled.Problems.ShouldBeEmpty();
        return compiled.Plan!;
    }

    private static CompiledPlan CompileRunbook(Runbook runbook, ValidationMode? mode = null)
    {
        var folder = new StepFolder("playbooks", 1, new string('a', 64));
        return PlanCompiler.Compile(new CompileRequest
        {
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
            Mode = mode,
            Runbook = StepFolder.AttachStoredFolders(runbook, new Dictionary<string, StepFolder> { [folder.Path] = folder }),
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
        });
    }
}
