using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests <c>values</c>, which let one runbook use the same steps with different values in each environment.</summary>
public sealed class EnvironmentValueTests
{
    private const string Yaml = """
        runbook_id: rb-values
        title: Ask the API
        environments: [dev, staging]
        values:
          api: {dev: "http://127.0.0.1:8080", staging: "https://api.staging.example"}
          days: {dev: 1, staging: 7}
          files: {dev: [a, b], staging: [c]}
          owner: sre
        steps:
          - name: Ask for {{values.owner}}
            connector: http
            command: [GET, "{{values.api}}/health"]
            network: ["{{ inputs.values_owner }}:80"]
          - {name: Old files, shell: true, command: "echo $(( {{values.days}} * 24 ))", when: "values.days > 3 && 'values.days' != ''"}
          - {name: Show, command: [cat, "{{values.files}}"]}
        """;

    [Fact]
    public void Compile_EachEnvironment_SubstitutesItsValues()
    {
        var dev = CompilePlan(RunbookSamples.LoadValid(Yaml), EnvironmentProfile.DevFlex);
        dev.Steps[0].Name.ShouldBe("Ask for sre");
        dev.Steps[0].Command.Argv.ShouldBe(["GET", "http://127.0.0.1:8080/health"]);
        dev.Steps[0].Network.ShouldBe(["sre:80", "127.0.0.1:8080"]);
        dev.Steps[1].Omitted.ShouldNotBeNull();
        dev.Steps[2].Command.Argv.ShouldBe(["cat", "a", "b"]);

        var staging = CompilePlan(RunbookSamples.LoadValid(Yaml), EnvironmentProfile.StagingStandard);
        staging.Steps[0].Command.Argv.ShouldBe(["GET", "https://api.staging.example/health"]);
        staging.Steps[1].Omitted.ShouldBeNull();
        staging.Steps[1].Command.Argv[0].ShouldStartWith(AdHocScript.Header + "cavra_input_values_days='7'\n");
        staging.Steps[2].Command.Argv.ShouldBe(["cat", "c"]);
    }

    [Fact]
    public void Compile_StoredOrIncludedRunbook_KeepsItsValues()
    {
        var stored = RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(RunbookSamples.LoadValid(Yaml)));
        stored.Problems.ShouldBeEmpty();
        CompilePlan(stored.Runbook!, EnvironmentProfile.StagingStandard).Steps[0].Command.Argv[1].ShouldBe("https://api.staging.example/health");

        const string OuterYaml = """
            runbook_id: rb-outer
            title: Outer
            environments: [staging]
            values: {api: "https://other.example"}
            steps:
              - {name: All, id: all, use: rb-values}
              - {name: Own, connector: http, command: [GET, "{{values.api}}/x"]}
            """;
        var outer = RunbookLoader.Load(OuterYaml, usableRunbooks: new FixedUsedRunbookResolver(stored.Runbook!));
        outer.Problems.ShouldBeEmpty();
        var steps = CompilePlan(outer.Runbook!, EnvironmentProfile.StagingStandard).Steps;
        steps[0].Command.Argv[1].ShouldBe("https://api.staging.example/health");
        steps[3].Command.Argv[1].ShouldBe("https://other.example/x");
    }

    [Theory]
    [InlineData("values: {api: {dev: x}}", "x", "values.api", "No value is set for staging")]
    [InlineData("values: {api: \"{{inputs.a}}\"}", "x", "values.api", "cannot contain templates")]
    [InlineData("values: {api: x}", "{{values.apis}}", "steps[0].command", "Did you mean api?")]
    [InlineData("values: {api: {test: x}}", "x", "values.api.test", "")]
    [InlineData("inputs: [{name: values_api}]\nvalues: {api: x}", "x", "values.api", "is reserved for this entry")]
    public void Load_InvalidValue_ReportsPath(string runbookFields, string argument, string path, string message)
    {
        var problems = RunbookLoader.Load($"""
            runbook_id: rb-values
            title: T
            environments: [dev, staging]
            {runbookFields}
            steps: [{"{"}name: N, command: [echo, "{argument}"]{"}"}]
            """).Problems;
        problems.ShouldContain(p => p.Path.StartsWith(path, StringComparison.Ordinal) && p.Message.Contains(message, StringComparison.Ordinal),
            string.Join("\n", problems));
    }

    private static SessionPlan CompilePlan(Runbook runbook, EnvironmentProfile profile) => PlanFixture.CompilePlan(new CompileRequest
    {
        Runbook = runbook,
        Version = 1,
        RunbookDigest = CanonicalRunbookSerializer.ComputeDigest(runbook),
        Profile = profile,
        Policy = PolicyData.Default,
    });

    private sealed class FixedUsedRunbookResolver(Runbook runbook) : IUsedRunbookResolver
    {
        public IEnumerable<string> Ids => [runbook.RunbookId];

        public VersionedRunbook? FindLatestVersion(string runbookId, out string? problem)
        {
            problem = null;
            return runbookId == runbook.RunbookId ? new VersionedRunbook(runbook, 1) : null;
        }
    }
}
