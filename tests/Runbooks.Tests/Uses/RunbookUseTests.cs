using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Runbooks.Tests.Uses;

/// <summary>Tests that a <c>use</c> step expands to the steps of the included runbook, bound to the passed inputs.</summary>
public sealed class RunbookUseTests
{
    private const string RestartRunbook = """
        runbook_id: rb-restart
        title: Restart a server behind its balancer
        owner: web
        inputs:
          - {name: server, required: true, pattern: "[a-z0-9-]+"}
          - {name: balancer, default: lb-1}
          - {name: mode, enum: [soft, hard], default: soft}
        worker_requirements: {capabilities: [shell]}
        prechecks:
          - {name: "{{inputs.server}} answers", command: [ping, -c1, "{{inputs.server}}"], idempotent: true}
        steps:
          - name: Take {{inputs.server}} out
            id: out
            command: [balance, "{{inputs.balancer}}", drop, "{{inputs.server}}"]
            outputs: [{name: token, pattern: '[0-9]+'}]
            targets: ["host:{{inputs.server}}"]
            rollback: {command: [balance, "{{inputs.balancer}}", add, "{{inputs.server}}"]}
          - name: Restart
            shell: true
            command: restart --server {{inputs.server}} --token "{{steps.out.token}}"
            when: inputs.mode == 'hard' || steps.out.exit_code == 0
            critical: true
            timeout: 7m
        postchecks:
          - {name: It answers again, command: [ping, -c1, "{{inputs.server}}"]}
        """;

    private readonly FakeRunbookCatalog _catalog = new();

    public RunbookUseTests() => _catalog.StoreRunbook(RestartRunbook);

    [Fact]
    public void Load_UseStep_ExpandsToIncludedSteps()
    {
        var runbook = _catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: Outer
            inputs: [{name: balancer, required: true}, {name: restart, type: boolean, default: true}]
            steps:
              - {name: First, command: [echo, first]}
              - name: Restart web-1
                use: rb-restart
                with: {server: web-1, balancer: "{{inputs.balancer}}"}
                when: inputs.restart
              - {name: Last, command: [echo, last]}
            """);

        runbook.Steps.Select(s => s.Name).ShouldBe(
        [
            "First", "Restart web-1: web-1 answers", "Restart web-1: Take web-1 out", "Restart web-1: Restart", "Restart web-1: It answers again", "Last",
        ]);
        runbook.Inputs.Select(i => i.Name).ShouldBe(["balancer", "restart"]);
        runbook.Uses.ShouldHaveSingleItem().ShouldSatisfyAllConditions(u => u.RunbookId.ShouldBe("rb-restart"), u => u.Version.ShouldBe(1));
        runbook.WorkerRequirements.Capabilities.ShouldBe(["shell"]);
        runbook.Steps.Select(s => s.When).ShouldBe(
            [null, "inputs.restart", "inputs.restart", "(inputs.restart) && (inputs.use1_mode == 'hard' || steps.use1_out.exit_code == 0)", "inputs.restart", null]);
        runbook.Steps[2].Targets.ShouldBe(["host:web-1"]);
        runbook.Steps[3].ShouldSatisfyAllConditions(s => s.Critical.ShouldBeTrue(), s => s.Timeout.ShouldBe(TimeSpan.FromMinutes(7)));

        var plan = CompilePlan(runbook, ("balancer", "\"lb-7\""));

        plan.Steps[2].Command.Argv.ShouldBe(["balance", "lb-7", "drop", "web-1"]);
        plan.Steps[2].Rollback!.Command.Argv.ShouldBe(["balance", "lb-7", "add", "web-1"]);
        var planWithoutRestart = CompilePlan(runbook, ("balancer", "\"lb-7\""), ("restart", "false"));
        planWithoutRestart.Steps.Where(s => s.Omitted is null).Select(s => s.Name).ShouldBe(["First", "Last"]);
    }

    [Fact]
    public void Compile_SameRunbookIncludedTwice_KeepsValuesAndOutputsSeparate()
    {
        var runbook = _catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: Outer
            inputs: [{name: use1_server}]
            steps:
              - {name: A, use: rb-restart, with: {server: web-1}}
              - {name: B, use: rb-restart, with: {server: web-2, mode: hard}}
            """);

        var plan = CompilePlan(runbook);

        plan.Steps.Where(s => s.Command.Argv[0] == "balance").Select(s => s.Command.Argv[3]).ShouldBe(["web-1", "web-2"]);
        plan.Steps.Where(s => s.Template is not null).Select(s => s.Template!.Needs.Single()).ShouldBe(["steps.use2_out.token", "steps.use3_out.token"]);
        runbook.Uses.ShouldHaveSingleItem();
    }

    /// <summary>Prod requires a rollback, but not for checks, which are read-only.</summary>
    [Fact]
    public void Compile_IncludedChecks_NeedNoRollbackInProd()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-checked
            title: Checked
            environments: [prod]
            prechecks: [{name: Look, command: [df], idempotent: true}]
            steps: [{name: Work, command: [echo, on], rollback: {command: [echo, back]}}]
            """);
        var runbook = _catalog.StoreRunbook("{runbook_id: rb-outer, title: T, environments: [prod], steps: [{name: A, use: rb-checked}]}");

        var plan = PlanCompiler.Compile(CreateRequest(runbook, EnvironmentProfile.ProdStandard));

        plan.Problems.ShouldBeEmpty();
        plan.Plan!.Steps[0].MaxRetries.ShouldBe(1);
    }

    [Fact]
    public void Load_IncludedRunbookChanged_AppliesOnlyAfterStoringAgain()
    {
        const string outer = "{runbook_id: rb-outer, title: T, steps: [{name: A, use: rb-restart, with: {server: web-1}}]}";
        var before = _catalog.StoreRunbook(outer);

        _catalog.StoreRunbook(RestartRunbook.Replace("timeout: 7m", "timeout: 9m", StringComparison.Ordinal));
        var after = _catalog.StoreRunbook(outer);

        before.Steps[2].Timeout.ShouldBe(TimeSpan.FromMinutes(7));
        after.Steps[2].Timeout.ShouldBe(TimeSpan.FromMinutes(9));
        after.Uses.ShouldHaveSingleItem().Version.ShouldBe(2);
        CanonicalRunbookSerializer.ComputeDigest(after).ShouldNotBe(CanonicalRunbookSerializer.ComputeDigest(before));
    }

    [Fact]
    public void Load_NestedUse_KeepsVersionPinnedByIntermediateRunbook()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-between
            title: Between
            inputs: [{name: where, required: true}]
            steps: [{name: Restart, use: rb-restart, with: {server: "{{inputs.where}}", balancer: lb-9}}]
            """);
        _catalog.StoreRunbook(RestartRunbook.Replace("timeout: 7m", "timeout: 9m", StringComparison.Ordinal));

        var runbook = _catalog.StoreRunbook("{runbook_id: rb-outer, title: T, steps: [{name: A, use: rb-between, with: {where: db-3}}]}");

        runbook.Uses.Select(u => $"{u.RunbookId}@{u.Version} {string.Join(',', u.Through)}").ShouldBe(["rb-between@1 ", "rb-restart@1 rb-between"]);
        runbook.Steps[1].Name.ShouldBe("A: Restart: Take db-3 out");
        CompilePlan(runbook).Steps[1].Command.Argv.ShouldBe(["balance", "lb-9", "drop", "db-3"]);
    }

    [Fact]
    public void Compile_ForwardedInput_IsValidatedAgainstIncludedInput()
    {
        var runbook = _catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: T
            inputs: [{name: host, required: true}, {name: how}]
            steps: [{name: A, use: rb-restart, with: {server: "{{inputs.host}}", mode: "{{inputs.how}}"}}]
            """);

        var refusal = PlanCompiler.Compile(CreateRequest(runbook, inputs: ("host", "\"$(reboot)\""))).Problems.ShouldHaveSingleItem();
        var overridden = PlanCompiler.Compile(CreateRequest(runbook, inputs: [("host", "\"web-1\""), ("use1_mode", "\"hard\"")])).Problems.ShouldHaveSingleItem();

        refusal.Code.ShouldBe("inputs_invalid");
        refusal.Errors["inputs.host"].ShouldHaveSingleItem().ShouldMention("server ... rb-restart ... [a-z0-9-]+");
        overridden.Errors["inputs.use1_mode"].ShouldHaveSingleItem().ShouldContain("not an input of this runbook");
        // When the optional input is omitted, the default of the included runbook applies.
        CompilePlan(runbook, ("host", "\"web-1\"")).Steps[2].Omitted.ShouldBeNull();
    }

    [Fact]
    public void Compile_ForwardedFilesAndLists_ArePassedUnchanged()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-send
            title: Send
            inputs: [{name: conf, type: file, required: true}, {name: extra, type: file}, {name: names, type: list}]
            steps: [{name: Send, command: [send, "{{inputs.conf}}", "{{inputs.extra}}", "{{inputs.names}}"]}]
            """);
        var runbook = _catalog.StoreRunbook("""
            runbook_id: rb-outer
            title: T
            inputs: [{name: file, type: file, required: true}, {name: more, type: list}]
            steps: [{name: A, use: rb-send, with: {conf: "{{inputs.file}}", names: [first, "{{inputs.more}}"]}}]
            """) with { OptionalInputs = ["use1_extra"] };
        var digest = new string('a', 64);
        var request = CreateRequest(runbook, inputs: [("file", $$"""{"name":"a.conf","sha256":"{{digest}}"}"""), ("more", """["b c","{{inputs.file}}"]""")]) with
        {
            FileSizes = new Dictionary<string, long> { [digest] = 5 },
        };

        var step = PlanFixture.CompilePlan(request).Steps.ShouldHaveSingleItem();

        step.Command.Argv.ShouldBe(["send", "/run/cavra/files/file/a.conf", "", "first", "b c", "{{inputs.file}}"]);
        step.Files.ShouldHaveSingleItem().Sha256.ShouldBe(digest);
    }

    [Theory]
    [InlineData(100, "bbbbbbbbbb{{inputs.who}}", "bbbbbbbbbb{{inputs.use1_who}}")]
    [InlineData(185, "{{inputs.who}}", ": \u2026")]
    [InlineData(185, "{{inputs.who}} and others", ": \u2026")]
    [InlineData(190, "bbbbbbbbbbbbbbbb", ": bbbbbbb\u2026")]
    public void Load_LongCombinedStepName_TruncatesOutsideTemplates(int length, string innerName, string expectedSuffix)
    {
        _catalog.StoreRunbook($"runbook_id: rb-named\ntitle: T\ninputs: [{{name: who}}]\nsteps:\n  - {{name: \"{innerName}\", command: [ls]}}");

        var runbook = _catalog.StoreRunbook($$$"""
            runbook_id: rb-outer
            title: T
            inputs: [{name: a}]
            steps: [{name: {{{new string('a', length)}}}, use: rb-named, with: {who: "{{inputs.a}}"}}]
            """);

        runbook.Steps[0].Name.ShouldEndWith(expectedSuffix);
        runbook.Steps[0].Name.Length.ShouldBeLessThanOrEqualTo(200);
    }

    [Fact]
    public void Load_GuideExample_IncludesSampleRunbook()
    {
        var guide = File.ReadAllText(RepositoryPaths.GetPath("docs", "guides", "writing-runbooks.md")).Split("## Reuse a runbook")[1];
        _catalog.StoreRunbook(File.ReadAllText(RepositoryPaths.GetPath("runbooks", "rb-restart-behind-balancer.yaml")));

        var runbook = _catalog.StoreRunbook(guide.Split("```yaml\n")[1].Split("```")[0]);

        runbook.Steps.Where(s => s.Name.EndsWith("Restart the service", StringComparison.Ordinal)).Select(s => s.Hosts.Single())
            .ShouldBe(["web-1", "web-2"]);
    }

    private static SessionPlan CompilePlan(Runbook runbook, params (string Name, string Json)[] inputs) =>
        PlanFixture.CompilePlan(CreateRequest(runbook, inputs: inputs));

    private static CompileRequest CreateRequest(
        Runbook runbook,
        EnvironmentProfile profile = EnvironmentProfile.DevFlex,
        params (string Name, string Json)[] inputs
    ) => new()
    {
        Runbook = runbook,
        Version = 1,
        RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
        Profile = profile,
        Policy = PolicyData.Default,
        InputsJson = inputs.ToImmutableSortedDictionary(i => i.Name, i => i.Json),
    };
}
