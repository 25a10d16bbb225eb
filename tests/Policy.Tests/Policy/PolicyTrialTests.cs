using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Sessions with the same plan share one evaluation only if the trial's requirements cannot distinguish them.</summary>
public sealed class PolicyTrialTests
{
    private const string Data = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: [{programs: [systemctl, echo]}]\nrules: []\n";
    private const string Person = """{"requester":"person","groups":["sre"],"host_count":0,"blast_radius":"low","hosts":[]}""";
    private const string Agent = """{"requester":"agent","groups":["sre"],"host_count":0,"blast_radius":"low","hosts":[]}""";

    // A Friday, at 14:30 and 15:30 in Berlin.
    private static readonly DateTimeOffset Early = new(2026, 12, 18, 13, 30, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Late = Early.AddHours(1);

    private static readonly SessionPlan Plan =
        PlanCompiler.Compile(PlanFixture.Request(EnvironmentProfile.DevFlex, null, "critical: false", "[systemctl, restart, nginx]")).Plan!;

    [Theory]
    [InlineData("now.weekday == 'friday' && now.hour >= 15")]
    [InlineData("requester.kind == 'agent'")]
    [InlineData("requester.name == 'ann'")]
    [InlineData("requester.owner == 'olga'")]
    [InlineData("ticket == 'INC-2'")]
    public void RunsDifferInWhatAConditionReads_EachIsJudgedByItself(string condition)
    {
        var trial = new PolicyTrialComparer(Load(""), Load($"requirements: [{{id: one, when: \"{condition}\", zone: Europe/Berlin, deny: No}}]"));
        // The second round adds the same sessions again, so it reuses the cached results.
        for (var round = 0; round < 2; round++)
        {
            trial.AddSession(Run(1, "INC-1", "bob", null, Early, Person), Plan);
            trial.AddSession(Run(2, "INC-2", "ann", "olga", Late, Agent), Plan);
        }

        var change = trial.BuildReport(Early, isComplete: true).Changes.Single();

        (change.Effect, change.Rule, change.Runs).ShouldBe((PolicyTrialEffect.Denied, "requirement.one", 2));
        change.Examples.Select(e => e.TicketId).ShouldBe(["INC-2", "INC-2"]);
    }

    [Fact]
    public void RunLacksAFact_IsUnknown_AlsoAmongOthersOfItsPlan()
    {
        var trial = new PolicyTrialComparer(Load(""), Load("requirements: [{id: one, when: requester.kind == 'agent', deny: No}]"));
        trial.AddSession(Run(1, "INC-1", "bob", null, Early, null), Plan);
        trial.AddSession(Run(2, "INC-2", "bob", null, Early, Agent), Plan);

        var report = trial.BuildReport(Early, isComplete: true);

        (report.Runs, report.Unknown, report.Changes.Single().Runs).ShouldBe((2, 1, 1));
    }

    private static PastSession Run(long id, string ticket, string by, string? owner, DateTimeOffset at, string? facts) =>
        new(new(id), ticket, by, owner, at, Plan.Digest, facts);

    private static PolicyData Load(string requirements) =>
        PolicyData.Load(Data + requirements, out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems));
}
