using Cavra.Actors.Runbooks.Loading;

namespace Cavra.Actors.Runbooks.Tests.Uses;

/// <summary>Tests that an invalid <c>use</c> step is reported at its line.</summary>
public sealed class RunbookUseValidationTests
{
    private readonly FakeRunbookCatalog _catalog = new();

    public RunbookUseValidationTests()
    {
        _catalog.StoreRunbook("""
            runbook_id: rb-restart-server
            title: Restart
            environments: [dev, staging]
            inputs:
              - {name: server, required: true, pattern: "[a-z0-9-]+"}
              - {name: count, type: integer, default: 1}
              - {name: conf, type: file}
              - {name: names, type: list}
            worker_requirements: {network_segment: dmz}
            steps: [{name: Restart, id: restart, command: [restart, "{{inputs.server}}", "{{inputs.conf}}", "{{inputs.names}}"]}]
            """);
    }

    [Theory]
    [InlineData("use: rb-restart-servr", "use", "Unknown runbook rb-restart-servr. Did you mean rb-restart-server?")]
    [InlineData("use: rb-nothing-like-it", "use", "Unknown runbook rb-nothing-like-it.")]
    [InlineData("use: re start", "use", "must be a letter or digit")]
    [InlineData("use: rb-test", "use", "A runbook cannot include itself: rb-test -> rb-test.")]
    [InlineData("use: rb-restart-server", "with.server", "rb-restart-server requires the input server.")]
    [InlineData("use: rb-restart-server\nwith: {servr: a, server: a}", "with.servr", "has no input servr. Did you mean server?")]
    [InlineData("use: rb-restart-server\nwith: {server: A_B}", "with.server", "server of rb-restart-server must match")]
    [InlineData("use: rb-restart-server\nwith: {server: a, count: many}", "with.count", "must be a whole number")]
    [InlineData("use: rb-restart-server\nwith: {server: [a, b]}", "with.server", "takes one value, not a list")]
    [InlineData("use: rb-restart-server\nwith: {server: \"{{inputs.all}}\"}", "with.server", "all is a list")]
    [InlineData("use: rb-restart-server\nwith: {server: \"{{inputs.file}}\"}", "with.server", "file is a file")]
    [InlineData("use: rb-restart-server\nwith: {server: \"{{inputs.nam}}\"}", "with.server", "not declared. Did you mean name?")]
    [InlineData("use: rb-restart-server\nwith: {server: \"{{name}}\"}", "with.server", "is not a valid template")]
    [InlineData("use: rb-restart-server\nwith: {server: \"{{steps.fist.pid}}\"}", "with.server", "id fist ... first?")]
    [InlineData("use: rb-restart-server\nwith: {server: a, conf: a.conf}", "with.conf", "requires a file")]
    [InlineData("use: rb-restart-server\nwith: {server: a, names: \"x{{inputs.all}}\"}", "with.names", "a separate list element")]
    [InlineData("use: rb-restart-server\nwith: {server: }", "with.server", "Found nothing")]
    [InlineData("use: rb-restart-server\nwith: {\"a[99999999999999]\": 1, server: a}", "with.a[99999999999999]", "has no input")]
    [InlineData("use: rb-restart-server\nwith: {server: a}\ntimeout: 5m", "timeout", "`timeout` cannot be used with `use`")]
    [InlineData("use: rb-restart-server\nwith: {server: a}\ncommand: [ls]", "command", "`command` cannot be used with `use`")]
    [InlineData("command: [ls]\nwith: {server: a}", "with", "requires `use`")]
    [InlineData("use: rb-restart-server\nwith: {server: a}\nwhen: inputs.nothing", "when", "not declared")]
    public void Load_InvalidUseStep_ReportsField(string lines, string field, string message)
    {
        var problem = GetProblems(lines).ShouldHaveSingleItem();

        problem.Path.ShouldBe("steps[1]." + field);
        problem.Message.ShouldMention(message);
        problem.Line.ShouldBeGreaterThanOrEqualTo(7);
    }

    /// <summary>Names inside an included runbook are private, because a later version may change them.</summary>
    [Theory]
    [InlineData("command: [kill, \"{{steps.use1_restart.pid}}\"]")]
    [InlineData("command: [kill, \"{{inputs.use1_server}}\"]")]
    [InlineData("command: [kill]\nwhen: steps.use1_restart.exit_code == 0")]
    public void Load_ReferenceToNameInsideIncludedRunbook_ReportsProblem(string lastStep) =>
        GetProblems("use: rb-restart-server\nwith: {server: a}", lastStep: lastStep).ShouldHaveSingleItem().Path.ShouldStartWith("steps[2]");

    [Fact]
    public void Load_EnvironmentNotAllowedByIncludedRunbook_ReportsEnvironment() =>
        GetProblems("use: rb-restart-server\nwith: {server: a}", "environments: [staging, prod]").ShouldHaveSingleItem()
            .Message.ShouldMention("rb-restart-server ... not allowed ... prod");

    [Fact]
    public void Load_ConflictingNetworkSegments_ReportsProblem() =>
        GetProblems("use: rb-restart-server\nwith: {server: a}", "environments: [dev]\nworker_requirements: {network_segment: core}").ShouldHaveSingleItem()
            .Message.ShouldContain("network segment dmz");

    [Fact]
    public void Load_CircularUse_ReportsCycle()
    {
        _catalog.StoreRunbook("{runbook_id: rb-b, title: B, steps: [{name: B, command: [ls]}]}");
        _catalog.StoreRunbook("{runbook_id: rb-a, title: A, steps: [{name: A, use: rb-b}]}");

        RunbookLoader.Load("{runbook_id: rb-b, title: B, steps: [{name: B, use: rb-a}]}", usableRunbooks: _catalog).Problems.ShouldHaveSingleItem()
            .Message.ShouldBe("A runbook cannot include itself: rb-b -> rb-a -> rb-b.");
    }

    [Fact]
    public void Load_NestedMoreThanFiveLevels_ReportsProblem()
    {
        _catalog.StoreRunbook("{runbook_id: rb-0, title: T, steps: [{name: S, id: s, command: [ls]}]}");
        for (var i = 1; i <= 5; i++)
            _catalog.StoreRunbook($"{{runbook_id: rb-{i}, title: T, steps: [{{name: S, use: rb-{i - 1}}}]}}");

        RunbookLoader.Load("{runbook_id: rb-6, title: T, steps: [{name: S, use: rb-5}]}", usableRunbooks: _catalog).Problems.ShouldHaveSingleItem()
            .Message.ShouldMention("5 levels ... rb-6 -> rb-5 -> rb-4 -> rb-3 -> rb-2 -> rb-1 -> rb-0");
    }

    [Fact]
    public void Load_IncludedStepsExceedLimit_ReportsAtUseStep()
    {
        var steps = string.Join(", ", Enumerable.Range(0, 101).Select(i => $"{{name: S{i}, command: [ls]}}"));
        _catalog.StoreRunbook($"{{runbook_id: rb-long, title: T, steps: [{steps}]}}");

        var problem = RunbookLoader.Load("{runbook_id: rb-a, title: T, steps: [{name: A, use: rb-long}, {name: B, use: rb-long}]}", usableRunbooks: _catalog)
            .Problems.ShouldHaveSingleItem();

        problem.Path.ShouldBe("steps[1].use");
        problem.Message.ShouldMention("rb-long ... 200 steps");
    }

    [Fact]
    public void Load_ExpandedRunbookTooLarge_ReportsProblem()
    {
        var step = $"{{name: S, shell: true, command: \"echo {new string('a', 30_000)}\"}}";
        _catalog.StoreRunbook($"{{runbook_id: rb-big, title: T, steps: [{string.Join(", ", Enumerable.Repeat(step, 5))}]}}");

        RunbookLoader.Load("{runbook_id: rb-a, title: T, steps: [{name: A, use: rb-big}, {name: B, use: rb-big}]}", usableRunbooks: _catalog)
            .Problems.ShouldHaveSingleItem().Message.ShouldContain("too large");
    }

    [Fact]
    public void Load_CombinedConditionTooLong_ReportsAtUseStep()
    {
        var condition = string.Join(" && ", Enumerable.Repeat("inputs.name != 'a'", 35));
        _catalog.StoreRunbook($"{{runbook_id: rb-if, title: T, inputs: [{{name: name}}], steps: [{{name: S, command: [ls], when: \"{condition}\"}}]}}");

        var problem = GetProblems($"use: rb-if\nwhen: \"{condition}\"").ShouldHaveSingleItem();

        problem.Path.ShouldBe("steps[1].use");
        problem.Message.ShouldContain("at most 1000 characters");
    }

    /// <summary>Without a catalog, the steps of the included runbook cannot be resolved.</summary>
    [Fact]
    public void Load_UseStepWithoutCatalog_IsNotValid()
    {
        const string text = "{runbook_id: rb-a, title: T, steps: [{name: A, use: rb-b}]}";

        RunbookLoader.Load(text).IsValid.ShouldBeFalse();
        RunbookLoader.ValidateStandalone(text).ShouldBeEmpty();
        RunbookLoader.ReadRunbookId(text).ShouldBe("rb-a");
    }

    [Theory]
    [InlineData("uses: [{runbook_id: rb-b, version: 1}]")]
    [InlineData("arguments: [{name: a, value: b}]")]
    public void Load_StoredOnlyFieldInSource_ReportsUnknownField(string line) =>
        RunbookLoader.Load(RunbookSamples.CreateYamlWithStep("", runbookFields: line)).Problems.ShouldHaveSingleItem().Message.ShouldContain("Unknown field");

    private IReadOnlyList<RunbookProblem> GetProblems(string lines, string runbookFields = "environments: [dev]", string lastStep = "command: [ls]") => RunbookLoader.Load($"""
        runbook_id: rb-test
        title: Test
        {runbookFields}
        inputs: [{"{name: name}, {name: all, type: list}, {name: file, type: file}"}]
        steps:
          - {"{name: First, id: first, command: [ls], outputs: [{name: pid}]}"}
          - name: Use
            {lines.Replace("\n", "\n    ", StringComparison.Ordinal)}
          - name: Last
            {lastStep.Replace("\n", "\n    ", StringComparison.Ordinal)}
        """, usableRunbooks: _catalog).Problems;
}
