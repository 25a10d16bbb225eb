using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class RunbookLoaderTests
{
    [Fact]
    public void Load_ContractSample_PopulatesEveryField()
    {
        var runbook = RunbookSamples.LoadValid(RunbookSamples.Contract);

        runbook.RunbookId.ShouldBe("rb-disk-pressure");
        runbook.Match.ShouldBe(new RunbookMatch("INC-", "storage"));
        runbook.Inputs.ShouldHaveSingleItem().Required.ShouldBeTrue();
        runbook.WorkerRequirements.MaxLatencyMs.ShouldBe(2000);
        var step = runbook.Steps.ShouldHaveSingleItem();
        step.Timeout.ShouldBe(TimeSpan.FromSeconds(60));
        step.ConfidenceScore.ShouldBe(0.97);
        step.MaxRetries.ShouldBe(1);
        step.Credentials.ShouldHaveSingleItem().ShouldBe(new StepCredential("cred-prod-db-primary", null, TimeSpan.FromMinutes(5)));
        step.Rollback!.Command.Argv.ShouldBe(["ls", "{{inputs.path}}"]);
        runbook.EnumerateAllSteps().Select(s => s.Phase).ShouldBe([StepPhase.Precheck, StepPhase.Main, StepPhase.Postcheck]);
    }

    [Fact]
    public void Load_MinimalRunbook_AppliesDefaults()
    {
        var runbook = RunbookSamples.LoadValid("{runbook_id: rb-a, title: T, steps: [{name: S, command: [sleep, 5, true]}]}");

        var step = runbook.Steps[0];
        step.Command.Argv.ShouldBe(["sleep", "5", "true"]);
        step.Timeout.ShouldBe(TimeSpan.FromMinutes(5));
        step.Cwd.ShouldBe("/work");
        step.BlastRadius.ShouldBe(BlastRadius.Low);
        step.ConfidenceScore.ShouldBe(0);
        step.AutoApproveThreshold.ShouldBe(0.95);
        step.RequiresRollback.ShouldBeFalse();
        step.MaxRetries.ShouldBeNull();
        runbook.Environments.ShouldBe([TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod]);
        runbook.WorkerRequirements.NetworkSegment.ShouldBe("any");
    }

    [Theory]
    [InlineData("rollback: {command: [\"true\"]}", true)]
    [InlineData("rollback: {command: [\"true\"], conditions: [manual]}", false)]
    [InlineData("rollback: {command: [\"true\"]}\nrequires_rollback: false", false)]
    public void Load_RollbackWithoutFlag_IsAutomaticIfConditionsIncludeFailure(string lines, bool required) =>
        RunbookSamples.LoadValid(RunbookSamples.CreateYamlWithStep(lines)).Steps[0].RequiresRollback.ShouldBe(required);

    [Theory]
    [InlineData("tittle: x", "tittle", "Did you mean title?")]
    [InlineData("bogus_field_here: x", "bogus_field_here", "Unknown field bogus_field_here.")]
    public void Load_UnknownField_SuggestsClosestName(string line, string path, string message)
    {
        var problem = GetSingleProblem($"runbook_id: rb-a\ntitle: T\n{line}\nsteps: [{{name: S, command: [ls]}}]");
        (problem.Line, problem.Column, problem.Path).ShouldBe((3, 1, path));
        problem.Message.ShouldContain(message);
    }

    [Theory]
    [InlineData("timeout: 60", "steps[0].timeout", "needs a unit")]
    [InlineData("timeout: soon", "steps[0].timeout", "not a duration")]
    [InlineData("timeout: 48h", "steps[0].timeout", "between 1s and 24h")]
    [InlineData("critical: \"yes\"", "steps[0].critical", "true or false")]
    [InlineData("confidence_score: \"0.99\"", "steps[0].confidence_score", "a number, not text")]
    [InlineData("confidence_score: .nan", "steps[0].confidence_score", "a number, not text")]
    [InlineData("confidence_score: 1.5", "steps[0].confidence_score", "between 0 and 1")]
    [InlineData("blast_radius: hihg", "steps[0].blast_radius", "Did you mean high?")]
    [InlineData("retry: {max_attempts: -1}", "steps[0].retry.max_attempts", "between 0 and 5000")]
    [InlineData("expect: {exit_code: 256}", "steps[0].expect.exit_code", "between 0 and 255")]
    [InlineData("expect: {stdout_matches: \"(\"}", "steps[0].expect.stdout_matches", "Invalid regular expression")]
    [InlineData("expect: {stdout_matches: \"(?=x)\"}", "steps[0].expect.stdout_matches", "not supported")]
    [InlineData("credentials: [{id: c, ttl: 6m}]", "steps[0].credentials[0].ttl", "between 1s and 5m")]
    [InlineData("credentials: [{id: c, env: LD_PRELOAD}]", "steps[0].credentials[0].env", "cannot be set")]
    [InlineData("credentials: [c, c]", "steps[0].credentials[1]", "listed twice")]
    [InlineData("on_failure: rollback", "steps[0].on_failure", "requires a rollback")]
    [InlineData("requires_rollback: true", "steps[0].requires_rollback", "must define a rollback")]
    [InlineData("irreversible: true\nrollback: {command: [ls]}", "steps[0].irreversible", "cannot have a rollback")]
    [InlineData("approval: {quorum: two of approver}", "steps[0].approval.quorum", "not a valid number of approvers")]
    [InlineData("approval: 1 of sre", "steps[0].approval", "{quorum: ...}")]
    [InlineData("approval: {}", "steps[0].approval.quorum", "required")]
    [InlineData("writable: [srv]", "steps[0].writable[0]", "absolute path")]
    [InlineData("writable: [/]", "steps[0].writable[0]", "not allowed to write")]
    [InlineData("writable: [/tmp/]", "steps[0].writable[0]", "not allowed to write")]
    [InlineData("writable: [/srv/../etc]", "steps[0].writable[0]", ".. segments")]
    [InlineData("network: [db-1]", "steps[0].network[0]", "host:port")]
    [InlineData("network: [\"db-1:0\"]", "steps[0].network[0]", "host:port")]
    [InlineData("action_budget: {per: 1h, max: 3}", "steps[0].action_budget", "must also set targets")]
    [InlineData("targets: [\"host:{{inputs.hots}}\"]", "steps[0].targets[0]", "not declared")]
    public void Load_InvalidStepField_ReportsLocation(string lines, string path, string message)
    {
        var problem = GetSingleProblem(RunbookSamples.CreateYamlWithStep(lines));
        problem.Path.ShouldBe(path);
        problem.Message.ShouldContain(message);
        problem.Line.ShouldBeInRange(5, 7);
    }

    [Theory]
    [InlineData("echo hello", "shell: false", "list of arguments")]
    [InlineData("[echo, hello]", "shell: true", "a string, not a list")]
    [InlineData("[]", "", "at least 1 entry")]
    [InlineData("[\"\"]", "", "name is empty")]
    [InlineData("[echo, [x]]", "", "Must be text")]
    [InlineData("[echo, null]", "", "Must be text")]
    [InlineData("[echo, \"{{inputs.nope}}\"]", "", "not declared")]
    [InlineData("[echo, \"{{input.path}}\"]", "", "not a valid template")]
    [InlineData("[echo, \"{{inputs.path\"]", "", "not a valid template")]
    [InlineData("[echo, \"a\\0b\"]", "", "NUL")]
    [InlineData("[\"{{inputs.path}}\"]", "", "cannot come from an input")]
    [InlineData("[env, -S, \"echo {{inputs.path}}\"]", "", "as code")]
    [InlineData("[sh, -c, \"{{inputs.path}}\"]", "", "select the program")]
    [InlineData("[sh, -c, \"echo `{{inputs.path}}`\"]", "", "as code")]
    [InlineData("[timeout, 5, \"{{inputs.path}}\"]", "", "select the program")]
    [InlineData("[python3, -c, \"print({{inputs.path}})\"]", "", "sys.argv[1]")]
    [InlineData("[psql, -c, \"select {{inputs.path}}\"]", "", "inside a string literal")]
    [InlineData("[awk, \"$1 > {{inputs.path}}\"]", "", "-v")]
    [InlineData("\"python3 -c \\\"print({{inputs.path}})\\\"\"", "shell: true", "as code")]
    [InlineData("\"echo '{{inputs.path}}'\"", "shell: true", "cannot be quoted safely")]
    [InlineData("\"echo $(( {{inputs.path}} ))\"", "shell: true", "type: integer")]
    [InlineData("\"echo `ls {{inputs.path}}`\"", "shell: true", "cannot be quoted safely")]
    public void Load_InvalidCommand_ReportsProblem(string command, string lines, string message) =>
        GetSingleProblem(RunbookSamples.CreateYamlWithStep(lines, command, "inputs: [{name: path}]")).Message.ShouldContain(message);

    [Theory]
    [InlineData("inputs: [{name: a}, {name: a}]", "inputs[1].name", "declared twice")]
    [InlineData("inputs: [{name: a, pattern: \"[\"}]", "inputs[0].pattern", "Invalid regular expression")]
    [InlineData("inputs: [{name: a, type: integer, default: x}]", "inputs[0].default", "whole number")]
    [InlineData("inputs: [{name: a, type: text}]", "inputs[0].type", "not one of")]
    [InlineData("match: {}", "match", "ticket_prefix or service")]
    [InlineData("environments: []", "environments", "at least 1 entry")]
    [InlineData("environments: [prod, prod]", "environments[1]", "listed twice")]
    [InlineData("environments: [production]", "environments[0]", "not one of dev, staging, prod")]
    public void Load_InvalidTopLevelField_ReportsProblem(string runbookFields, string path, string message)
    {
        var problem = GetSingleProblem(RunbookSamples.CreateYamlWithStep("", runbookFields: runbookFields));
        (problem.Line, problem.Path).ShouldBe((3, path));
        problem.Message.ShouldContain(message);
    }

    [Fact]
    public void Load_SeveralErrors_ReportsAllInOrder()
    {
        var problems = RunbookLoader.Load("runbook_id: disk\ntitel: x\nsteps:\n  - name: A\n    comand: [ls]\n    timeout: x\n  - 5\n").Problems;
        problems
            .Select(p => (p.Line, p.Path))
            .ShouldBe([
                (2, "titel"),
                (4, "steps[0].command"),
                (5, "steps[0].comand"),
                (6, "steps[0].timeout"),
                (7, "steps[1]"),
            ]);
    }

    [Fact]
    public void Load_TooManyProblems_TruncatesList()
    {
        var steps = string.Concat(Enumerable.Repeat("  - {nome: x}\n", 150));
        var problems = RunbookLoader.Load("runbook_id: rb-a\ntitle: T\nsteps:\n" + steps).Problems;
        problems.Count.ShouldBe(51);
        problems[^1].Message.ShouldContain("more problems");
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing")]
    [InlineData("- a")]
    [InlineData("just text")]
    [InlineData("a: [")]
    [InlineData("a: b: c")]
    [InlineData("\tx: 1")]
    [InlineData("a: \"\\q\"")]
    [InlineData("a: *nope")]
    [InlineData("a: !!binary x")]
    [InlineData("a: 1\n---\nb: 2")]
    [InlineData("? [a]\n: b")]
    [InlineData("a: 1\na: 2")]
    [InlineData("%YAML 9.9\n---\na: 1")]
    public void Load_MalformedYaml_ReportsProblemWithoutThrowing(string text) => RunbookLoader.Load(text).Problems.ShouldNotBeEmpty();

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("{\"a\":1,}")]
    [InlineData("{\"a\":\"\\ud800\"}")]
    [InlineData("{\"a\":1} x")]
    [InlineData("[1]")]
    [InlineData("{\"runbook_id\":\"rb-a\",\"runbook_id\":\"rb-b\"}")]
    public void Load_MalformedJson_ReportsProblemWithoutThrowing(string text) =>
        RunbookLoader.Load(text, RunbookFormat.Json).Problems.ShouldNotBeEmpty();

    [Fact]
    public void Load_InvalidJsonField_ReportsLineAndColumn()
    {
        var problem = RunbookLoader
            .Load("{\n  \"runbook_id\": \"rb-a\",\n  \"title\": 5,\n  \"steps\": [{\"name\": \"S\", \"command\": [\"ls\"]}]\n}", RunbookFormat.Json)
            .Problems.ShouldHaveSingleItem();
        (problem.Line, problem.Column, problem.Path).ShouldBe((3, 12, "title"));
    }

    [Fact]
    public void Load_AliasBomb_ReportsNodeLimit()
    {
        var text = new StringBuilder("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
        for (var i = 1; i < 9; i++)
            text.Append($"a{i}: &a{i} [{string.Join(", ", Enumerable.Repeat("*a" + (i - 1), 10))}]\n");
        RunbookLoader.Load(text.ToString()).Problems.ShouldHaveSingleItem().Message.ShouldContain("after aliases are expanded");
    }

    [Fact]
    public void Load_DeepNesting_ReportsProblem()
    {
        RunbookLoader.Load("a: " + new string('[', 5000)).Problems.ShouldHaveSingleItem().Message.ShouldContain("deeper");
        RunbookLoader.Load(new string('[', 5000), RunbookFormat.Json).Problems.ShouldNotBeEmpty();
    }

    [Fact]
    public void Load_OversizedOrInvalidUtf8_ReportsProblem()
    {
        RunbookLoader.Load(new byte[RunbookLoader.MaxBytes + 1]).Problems.ShouldHaveSingleItem().Message.ShouldContain("the maximum is");
        RunbookLoader.Load([(byte)'a', 0xC3, 0x28]).Problems.ShouldHaveSingleItem().Message.ShouldContain("UTF-8");
    }

    [Fact]
    public void Load_TooManySteps_ReportsProblem()
    {
        var steps = string.Concat(Enumerable.Repeat("  - {name: x, command: [ls]}\n", 101));
        RunbookLoader
            .Load("runbook_id: rb-a\ntitle: T\nsteps:\n" + steps + "postchecks:\n" + steps)
            .Problems.ShouldHaveSingleItem()
            .Message.ShouldContain("at most 200");
    }

    [Fact]
    public void Load_OnFailureFailOutsideProd_IsAllowed() =>
        RunbookSamples
            .LoadValid(RunbookSamples.CreateYamlWithStep("on_failure: fail", runbookFields: "environments: [dev, staging]"))
            .Steps[0]
            .OnFailure.ShouldBe(OnFailure.Fail);

    [Fact]
    public void Load_InputAsScriptArgument_IsAllowed() =>
        RunbookSamples
            .LoadValid(RunbookSamples.CreateYamlWithStep("", "[sh, -c, 'echo \"$1\"', sh, \"{{inputs.path}}\"]", "inputs: [{name: path}]"))
            .Steps[0]
            .Command.Argv.Length.ShouldBe(5);

    [Theory]
    [InlineData("{name: path, type: integer}")]
    [InlineData("{name: path, enum: [a, b-1]}")]
    [InlineData("{name: path, pattern: \"^[a-z0-9_.-]{1,20}$\"}")]
    [InlineData("{name: path, pattern: \"(?:eu|us)-\\\\d+\"}")]
    public void Load_RestrictedInputInUnquotedCode_IsAllowed(string input) =>
        RunbookSamples.LoadValid(RunbookSamples.CreateYamlWithStep("", "[psql, -c, \"select pg_terminate_backend({{inputs.path}})\"]", $"inputs: [{input}]"))
            .Inputs.Length.ShouldBe(1);

    [Theory]
    [InlineData("{name: path, enum: [a, \"b; c\"]}")]
    [InlineData("{name: path, pattern: \"[^a]+\"}")]
    [InlineData("{name: path, pattern: \"[!-~]+\"}")]
    [InlineData("{name: path, pattern: \"a.c\"}")]
    [InlineData("{name: path, pattern: \"a\\\\s\"}")]
    [InlineData("{name: path, pattern: \"[a-z]+|x y\"}")]
    public void Load_InsufficientlyRestrictedInputInCode_ReportsProblem(string input) =>
        GetSingleProblem(RunbookSamples.CreateYamlWithStep("", "[python3, -c, \"print({{inputs.path}})\"]", $"inputs: [{input}]")).Message.ShouldContain("as code");

    [Fact]
    public void Load_TopLevelTargetsAndBudget_BecomeStepDefaults()
    {
        var steps = RunbookSamples
            .LoadValid(
                "{runbook_id: rb-a, title: T, targets: [\"host:a\"], action_budget: {per: 1h, max: 3}, steps: [{name: A, command: [ls]}, {name: B, command: [ls], targets: []}]}"
            )
            .Steps;
        steps[0].Targets.ShouldBe(["host:a"]);
        steps[0].ActionBudget.ShouldBe(new ActionBudget(3600, 3));
        steps[1].ActionBudget.ShouldBeNull();
    }

    private static RunbookProblem GetSingleProblem(string yaml) => RunbookLoader.Load(yaml).Problems.ShouldHaveSingleItem();
}
