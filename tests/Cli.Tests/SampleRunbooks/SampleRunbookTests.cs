using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Hosts;

namespace Cavra.Actors.Cli.Tests.SampleRunbooks;

/// <summary>Verifies that the sample runbooks are valid. The tests in tests/System verify that they work.</summary>
public sealed class SampleRunbookTests
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Samples");

    public static TheoryData<string> Names => new(All());

    [Fact]
    public void Samples_AreAtLeastFive() => All().Count.ShouldBeGreaterThanOrEqualTo(5);

    [Theory]
    [MemberData(nameof(Names))]
    public void Sample_Loaded_HasNoProblemAndItsFilesId(string name)
    {
        var loaded = Load(name);

        loaded.Problems.Select(p => $"{p.Line}:{p.Column} {p.Path}: {p.Message}").ShouldBeEmpty();
        loaded.Runbook!.RunbookId.ShouldBe(name);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Sample_HasAMatchRuleOfItsOwn_SoThatATicketNamesOneRunbook(string name)
    {
        var prefix = Load(name).Runbook!.Match?.TicketPrefix;
        prefix.ShouldNotBeNullOrEmpty();

        var all = All().Select(n => Load(n).Runbook!).ToList();
        TicketRunbookMatcher.FindMatchingRunbooks<Runbook>(all, r => r.Match, prefix + "1").Select(r => r.RunbookId).ShouldBe([name]);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Sample_InEachOfItsEnvironments_CanStart(string name)
    {
        // The prod-critical profile allows neither shell steps nor Ansible, which needs the network. Samples with such steps use
        // prod-standard in prod.
        var needsMore = Load(name).Runbook!.EnumerateAllSteps().Any(s => s.Step.Command.Shell || s.Step.Connector == "ansible");
        var profiles = Enum.GetValues<EnvironmentProfile>().Where(p => !needsMore || p != EnvironmentProfile.ProdCritical);
        foreach (var profile in profiles.Where(p => Load(name).Runbook!.Environments.Contains(EnvironmentProfileCatalog.GetRules(p).Environment)))
            Compile(name, profile).Problems.Select(p => $"{profile}: {p.Code}: {p.Detail}").ShouldBeEmpty();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Sample_InDev_StopsForAPersonAtItsCriticalStepsOnly_AndWherePolicyAsksForTwo(string name)
    {
        var plan = Compile(name, EnvironmentProfile.DevFlex).Plan!;

        var human = plan.Gates.Where(g => !g.Automatic).ToList();
        var reasons = string.Join("; ", plan.Gates.SelectMany(g => g.Rules).Select(r => r.Reason));
        human.ShouldAllBe(g => g.StepNumbers.Any(n => plan.Steps[n - 1].Critical || plan.Steps[n - 1].Decision.TwoKey), reasons);
        plan.Steps.Where(s => s.Critical).ShouldAllBe(s => human.Exists(g => g.StepNumbers.Contains(s.Number)));
        human.Where(g => g.Quorum != "1 of approver").ShouldAllBe(g => g.StepNumbers.Any(n => plan.Steps[n - 1].Decision.TwoKey));
    }

    [Fact]
    public void Samples_OneFailsOnPurposeAndRollsBack() =>
        Load("rb-failing-rollback").Runbook!.Steps.ShouldContain(s => s.OnFailure == OnFailure.Rollback && s.Rollback != null);

    private static CompiledPlan Compile(string name, EnvironmentProfile profile) => PlanCompiler.Compile(new CompileRequest
    {
        Runbook = Load(name).Runbook!,
        Version = 1,
        RunbookDigest = "d",
        Profile = profile,
        Policy = PolicyData.Default,
        Hosts = SampleInventory.Of(EnvironmentProfileCatalog.GetRules(profile).Environment),
    });

    private static List<string> All() =>
        [.. Directory.GetFiles(Folder, "*.yaml").Select(f => Path.GetFileNameWithoutExtension(f)).Order(StringComparer.Ordinal)];

    private static RunbookLoadResult Load(string name) => RunbookLoader.Load(File.ReadAllText(Path.Combine(Folder, name + ".yaml")));
}
