using System.Collections.Concurrent;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Cli.Tests.SampleRunbooks;

/// <summary>Verifies that the sample runbooks are valid. The tests in tests/System verify that they work.</summary>
public sealed class SampleRunbookFileTests
{
    private static readonly string SamplesDirectory = Path.Combine(AppContext.BaseDirectory, "Samples");
    private static readonly ConcurrentDictionary<string, RunbookLoadResult> SamplesByName = new(StringComparer.Ordinal);

    public static TheoryData<string> SampleNames => new(ListSampleNames());

    [Fact]
    public void Samples_Count_IsAtLeastFive() => ListSampleNames().Count.ShouldBeGreaterThanOrEqualTo(5);

    [Theory]
    [MemberData(nameof(SampleNames))]
    public void Load_Sample_IsValidWithIdMatchingFileName(string name)
    {
        var loaded = LoadSample(name);

        loaded.Problems.Select(p => $"{p.Line}:{p.Column} {p.Path}: {p.Message}").ShouldBeEmpty();
        loaded.Runbook!.RunbookId.ShouldBe(name);
    }

    [Theory]
    [MemberData(nameof(SampleNames))]
    public void FindMatchingRunbooks_SampleTicketPrefix_MatchesOnlyThatSample(string name)
    {
        var prefix = LoadSample(name).Runbook!.Match?.TicketPrefix;
        prefix.ShouldNotBeNullOrEmpty();

        var runbooks = ListSampleNames().Select(n => LoadSample(n).Runbook!).ToList();
        TicketRunbookMatcher.FindMatchingRunbooks<Runbook>(runbooks, r => r.Match, prefix + "1").Select(r => r.RunbookId).ShouldBe([name]);
    }

    [Theory]
    [MemberData(nameof(SampleNames))]
    public void Compile_SampleInEachOfItsEnvironments_HasNoProblems(string name)
    {
        // The prod-critical profile does not allow shell steps, Ansible, Terraform or kubectl. Samples with such steps use prod-standard in prod.
        var needsProdStandard = LoadSample(name).Runbook!.EnumerateAllSteps()
            .Any(s => s.Step.Command.Shell || s.Step.Connector is "ansible" or "terraform" || s.Step.Cluster is not null);
        var profiles = Enum.GetValues<EnvironmentProfile>().Where(p => !needsProdStandard || p != EnvironmentProfile.ProdCritical);
        foreach (var profile in profiles.Where(
            p => LoadSample(name).Runbook!.Environments.Contains(EnvironmentProfileCatalog.GetRules(p).Environment)))
            CompileSample(name, profile).Problems.Select(p => $"{profile}: {p.Code}: {p.Detail}").ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(SampleNames))]
    public void Compile_SampleInDev_RequiresApprovalOnlyForCriticalStepsAndChangesToTargets(string name)
    {
        var plan = CompileSample(name, EnvironmentProfile.DevFlex).Plan!;

        var manualGates = plan.Gates.Where(g => !g.Automatic).ToList();
        var reasons = string.Join("; ", plan.Gates.SelectMany(g => g.Rules).Select(r => r.Reason));
        var steps = LoadSample(name).Runbook!.EnumerateAllSteps().Select(s => s.Step).ToList();
        steps.ShouldAllBe(s => s.ConfidenceScore == 0);
        var targetSteps = steps.Where(s => !s.Hosts.IsEmpty || (s.Cluster ?? s.Database ?? s.Target) is not null);
        if (!targetSteps.Any(s => s.Rollback is not null || s.Irreversible || s.Connector is "terraform"))
            manualGates.ShouldAllBe(g => g.StepNumbers.Any(n => plan.Steps[n - 1].Critical || plan.Steps[n - 1].Decision.TwoKey), reasons);
        plan.Steps.Where(s => s.Critical).ShouldAllBe(s => manualGates.Exists(g => g.StepNumbers.Contains(s.Number)));
        manualGates.Where(g => g.Quorum != "1 of approver").ShouldAllBe(g => g.StepNumbers.Any(n => plan.Steps[n - 1].Decision.TwoKey));
    }

    [Fact]
    public void FailingRollbackSample_HasStepThatRollsBack() =>
        LoadSample("rb-failing-rollback").Runbook!.Steps.ShouldContain(s => s.OnFailure == OnFailure.Rollback);

    private static CompiledPlan CompileSample(string name, EnvironmentProfile profile) => PlanCompiler.Compile(new CompileRequest
    {
        // A file cannot have a default.
        Runbook = LoadSample(name).Runbook! with
        {
            OptionalInputs = [.. LoadSample(name).Runbook!.Inputs.Where(input => input.Type == InputType.File).Select(input => input.Name)],
        },
        Version = 1,
        RunbookDigest = "d",
        Profile = profile,
        // The strict preset allows no changes with a cloud's programs.
        Policy = LoadSample(name).Runbook!.Steps.Any(step => step.Target is not null) ? PolicyData.Load("preset: team", out _)! : PolicyData.Default,
        Inventory = TargetInventory.From(SampleInventory.ForEnvironment(EnvironmentProfileCatalog.GetRules(profile).Environment))
            .With(SampleInventory.GetDatabases(EnvironmentProfileCatalog.GetRules(profile).Environment))
            .With(SampleInventory.GetClouds(EnvironmentProfileCatalog.GetRules(profile).Environment))
            .With(ImmutableDictionary<string, KubernetesCluster>.Empty.Add("demo", new()
            {
                Name = "demo",
                Environment = EnvironmentProfileCatalog.GetRules(profile).Environment,
                Server = "https://demo.example:6443",
            })),
    });

    private static List<string> ListSampleNames() =>
        [.. Directory.GetFiles(SamplesDirectory, "*.yaml").Select(f => Path.GetFileNameWithoutExtension(f)).Order(StringComparer.Ordinal)];

    private static RunbookLoadResult LoadSample(string name) =>
        SamplesByName.GetOrAdd(name, static key => RunbookLoader.Load(File.ReadAllText(Path.Combine(SamplesDirectory, key + ".yaml"))));
}
