using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Trials;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>Sessions with the same plan share one evaluation only if the trial's requirements cannot distinguish them.</summary>
public sealed class PolicyTrialComparerTests
{
    private const string BasePolicy = "version: 1\ntrusted_folders: [/bin]\nshell_builtins: [echo]\nallow: [{programs: [systemctl, echo]}]\nrules: []\n";
    private const string PersonFacts = """{"requester":"person","groups":["sre"],"host_count":0,"blast_radius":"low","hosts":[]}""";
    private const string AiAgentFacts = """{"requester":"agent","groups":["sre"],"host_count":0,"blast_radius":"low","hosts":[]}""";

    // A Friday, at 14:30 and 15:30 in Berlin.
    private static readonly DateTimeOffset Early = new(2026, 12, 18, 13, 30, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset Late = Early.AddHours(1);

    private static readonly SessionPlan Plan =
        PlanCompiler.Compile(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, null, "critical: false", "[systemctl, restart, nginx]")).Plan!;

    [Theory]
    [InlineData("now.weekday == 'friday' && now.hour >= 15")]
    [InlineData("requester.kind == 'agent'")]
    [InlineData("requester.name == 'ann'")]
    [InlineData("requester.owner == 'olga'")]
    [InlineData("ticket == 'INC-2'")]
    public void BuildReport_SessionsDifferInConditionInput_EvaluatesSeparately(string condition)
    {
        var trial = new PolicyTrialComparer(LoadPolicy(""), LoadPolicy($"requirements: [{{id: one, when: \"{condition}\", zone: Europe/Berlin, deny: No}}]"));
        // The second round adds the same sessions again, so it reuses the cached results.
        for (var round = 0; round < 2; round++)
        {
            trial.AddSession(CreatePastSession(1, "INC-1", "bob", null, Early, PersonFacts), Plan);
            trial.AddSession(CreatePastSession(2, "INC-2", "ann", "olga", Late, AiAgentFacts), Plan);
        }

        var change = trial.BuildReport(Early, isComplete: true).Changes.Single();

        (change.Effect, change.Rule, change.Runs).ShouldBe((PolicyTrialEffect.Denied, "requirement.one", 2));
        change.Examples.Select(e => e.TicketId).ShouldBe(["INC-2", "INC-2"]);
    }

    [Fact]
    public void BuildReport_SessionWithoutFacts_IsCountedAsUnknown()
    {
        var trial = new PolicyTrialComparer(LoadPolicy(""), LoadPolicy("requirements: [{id: one, when: requester.kind == 'agent', deny: No}]"));
        trial.AddSession(CreatePastSession(1, "INC-1", "bob", null, Early, null), Plan);
        trial.AddSession(CreatePastSession(2, "INC-2", "bob", null, Early, AiAgentFacts), Plan);

        var report = trial.BuildReport(Early, isComplete: true);

        (report.Runs, report.Unknown, report.Changes.Single().Runs).ShouldBe((2, 1, 1));
    }

    private static PastSession CreatePastSession(long id, string ticket, string requester, string? owner, DateTimeOffset startedAt, string? facts) =>
        new(new(id), ticket, requester, owner, startedAt, Plan.Digest, facts);

    private static PolicyData LoadPolicy(string requirements) =>
        PolicyData.Load(BasePolicy + requirements, out var problems) ?? throw new InvalidOperationException(string.Join("; ", problems));
}
