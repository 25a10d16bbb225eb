using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Tests that values from an answer are traced through compiled plans with groups, included runbooks and previews.</summary>
public sealed class AnswerDependencyCompiledPlanTests
{
    private const string Question = """{name: Which, id: which, ask: Which one, outputs: [{name: unit, pattern: "[a-z]+"}]}""";

    [Fact]
    public void FindDependentStep_RollingGroup_TracesValueInEveryRound() => FindDerivedNames("""
          - {{QUESTION}}
          - name: Restart
            hosts: role=web
            rollout: {at_once: 2}
            steps:
              - {name: Find, id: find, command: [pgrep, "{{steps.which.unit}}"], outputs: [{name: pid}]}
              - {name: Kill, command: [kill, "{{steps.find.pid}}"]}
              - {name: Reload, command: [service, web, reload]}
        """).ShouldBe(["Find (web-1, web-2)", "Kill (web-1, web-2)", "Find (web-3)", "Kill (web-3)"]);

    [Fact]
    public void FindDependentStep_ImplicitFile_TracesValueOnlyOnSameHost() => FindDerivedNames("""
          - {{QUESTION}}
          - {name: Prepare, hosts: [web-1], command: [/usr/local/bin/prepare, "{{steps.which.unit}}"]}
          - {name: On the worker, command: [/usr/local/bin/deploy]}
          - {name: Notify, connector: http, command: [PUT, "http://lb-1:8080/ready"]}
          - name: Deploy
            hosts: role=web
            rollout: {at_once: 1}
            steps:
              - {name: Deploy, command: [/usr/local/bin/deploy]}
        """).ShouldBe(["Prepare", "Deploy (web-1)"]);

    [Fact]
    public void FindDependentStep_IncludedRunbook_TracesValueThroughArguments() => FindDerivedNames(
        """
          - {{QUESTION}}
          - {name: Given, use: rb-used, with: {unit: "{{steps.which.unit}}"}}
          - {name: Fixed, use: rb-used, with: {unit: cron}}
        """,
        """
        inputs: [{name: unit, required: true}]
        steps:
          - {name: Find, id: find, command: [pgrep, "{{inputs.unit}}"], outputs: [{name: pid}]}
          - {name: Kill, command: [kill, "{{steps.find.pid}}"]}
          - {name: Conditional, when: inputs.unit == 'cron', command: [service, web, reload]}
          - {name: Always, command: [service, web, reload]}
        """).ShouldBe(["Given: Find", "Given: Kill", "Given: Conditional"]);

    [Fact]
    public void FindDependentStep_QuestionInIncludedRunbook_TracesValueToCaller() => FindDerivedNames(
        """
          - {name: Choose, use: rb-used}
          - {name: Reload, command: [service, web, reload]}
          - {name: Deploy, command: [/usr/local/bin/deploy]}
        """,
        """
        steps:
          - {{QUESTION}}
          - {name: Save, shell: true, command: "echo {{steps.which.unit}} > unit"}
        """).ShouldBe(["Choose: Save", "Deploy"]);

    /// <summary>A preview cannot reference the outputs of earlier steps, but it can read their files.</summary>
    [Theory]
    [InlineData("[cat, unit]")]
    [InlineData("[/usr/local/bin/plan]")]
    public void FindDependentStep_PreviewMayReadValue_MarksItsStepDependent(string preview)
    {
        var derived = FindDerivedNames("""
              - {{QUESTION}}
              - {name: Save, shell: true, command: "echo {{steps.which.unit}} > unit"}
              - {name: Reload, command: [service, web, reload], preview: {command: PREVIEW}}
              - {name: Other, command: [service, db, reload], preview: {command: [service, db, status]}}
            """.Replace("PREVIEW", preview, StringComparison.Ordinal));

        derived.Count.ShouldBe(3, "the writer, the preview and its step");
        derived.Skip(1).ShouldAllBe(name => name.Contains("Reload"));
    }

    /// <summary>Returns the names of the steps that derive from the answer to the plan's first question.</summary>
    private static List<string> FindDerivedNames(string steps, string? includedYaml = null)
    {
        var runbook = LoadRunbook("rb-test", "steps:\n" + steps, includedYaml is null ? null : new SingleRunbookResolver(LoadRunbook("rb-used", includedYaml, null)));
        var compiled = PlanCompiler.Compile(new CompileRequest
        {
            Runbook = runbook,
            Version = 1,
            RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
            Inventory = TargetInventory.From(SampleInventory.ForEnvironment(TargetEnvironment.Dev)),
        });
        compiled.Problems.ShouldBeEmpty();
        var plan = compiled.Plan!;
        HashSet<int> question = [plan.Steps.First(step => step.Ask is not null).Number];
        return [.. plan.Steps.Where(step => AnswerDependencyAnalyzer.FindDependentStep(plan, question, [step.Number]) is not null)
            .Select(step => step.Name)];
    }

    private static Runbook LoadRunbook(string id, string body, IUsedRunbookResolver? resolver)
    {
        var yaml = $"runbook_id: {id}\ntitle: Test\n{body.Replace("{{QUESTION}}", Question, StringComparison.Ordinal)}";
        var loaded = RunbookLoader.Load(yaml, usableRunbooks: resolver);
        loaded.Problems.ShouldBeEmpty();
        return RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(loaded.Runbook!)).Runbook!;
    }

    private sealed class SingleRunbookResolver(Runbook runbook) : IUsedRunbookResolver
    {
        public IEnumerable<string> Ids => [runbook.RunbookId];

        public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
        {
            problem = null;
            return new(runbook, 1);
        }
    }
}
