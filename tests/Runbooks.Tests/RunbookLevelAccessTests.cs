using Cavra.Actors.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests;

/// <summary>Tests <c>hosts</c>, <c>credentials</c> and <c>network</c> as defaults for a whole runbook.</summary>
public sealed class RunbookLevelAccessTests
{
    private const string Access = "credentials: [{id: kube, path_env: KUBECONFIG}]\nnetwork: ['k8s:6443']";

    [Fact]
    public void Load_RunbookLevelAccess_AppliesToCommandStepsThatSetNone()
    {
        var steps = RunbookSamples.LoadValid("""
            runbook_id: rb-test
            title: Test
            credentials: [{id: api, env: API_TOKEN}]
            network: ['api:443']
            steps:
              - {name: Default, command: [ls]}
              - {name: Own, command: [ls], credentials: [other], network: []}
              - {name: Remote, command: [ls], hosts: [web-1]}
              - {name: Manual, ask: Look}
            """).Steps;

        steps.Select(s => $"{string.Join(',', s.Credentials.Select(c => c.Id))}|{string.Join(',', s.Network)}")
            .ShouldBe(["api|api:443", "other|", "api|", "|"]);
    }

    [Theory]
    [InlineData("credentials: [{id: kube, path_env: KUBECONFIG}], network: ['k8s:6443']", "command kube k8s:6443")]
    [InlineData("hosts: role=web", "ssh role=web")]
    public void Load_FrontMatter_AppliesToEveryBlock(string fields, string expected)
    {
        var page = $"---\nrunbook: {{id: rb-test, {fields}}}\n---\n# Pods\n\n```sh\nkubectl get pods\n```\n\n```sh\nkubectl get nodes\n```\n";

        RunbookLoader.Load(page, RunbookFormat.Markdown).Runbook.ShouldNotBeNull().Steps
            .Select(s => string.Join(' ', [s.Connector, .. s.Hosts, .. s.Credentials.Select(c => c.Id), .. s.Network]))
            .ShouldBe([expected, expected]);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("# credentials: []\n", false)]
    public void Load_BlockReadsCredentialVariable_IsValidOnlyWithTheCredential(string fields, bool isValid)
    {
        var page = $"---\nrunbook: {{id: rb-test, credentials: [{{id: kube, path_env: KUBECONFIG}}]}}\n---\n# Pods\n\n```sh\n{fields}ls \"$KUBECONFIG\"\n```\n";

        (RunbookLoader.Load(page, RunbookFormat.Markdown).Runbook is not null).ShouldBe(isValid);
    }

    [Theory]
    [InlineData("hosts: [web-1]\n" + Access, "its file exists only on the worker")]
    [InlineData("credentials: [{id: a, path_env: LD_PRELOAD}]", "The variable LD_PRELOAD is reserved")]
    [InlineData("credentials: [{id: a, env: A, path_env: A}]", "The variable A is used twice")]
    [InlineData("network: [k8s]", "is not in host:port format")]
    public void Load_InvalidAccess_NamesTheProblem(string fields, string expected) =>
        RunbookLoader.Load(RunbookSamples.CreateYamlWithStep("", runbookFields: fields), RunbookFormat.Yaml).Problems
            .ShouldContain(problem => problem.Message.Contains(expected, StringComparison.Ordinal));

    [Fact]
    public void Compile_PathVariable_IsReadOnlyAndBoundToDigestAndCapability()
    {
        var plan = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.StagingStandard, runbookFields: Access,
            command: "'kubectl --kubeconfig \"$KUBECONFIG\" get pods'", stepFields: "shell: true", rollback: false));
        var step = plan.Steps[1];

        plan.Gates.ShouldAllBe(gate => gate.Automatic);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        StepDigest.ComputeForStep(step with { Credentials = [step.Credentials[0] with { PathEnv = "OTHER" }] }, StepOrigin.FromPlan(plan))
            .ShouldNotBe(step.Digest);
    }
}
