using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Completion;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Plans;

/// <summary>Tests the facts that are recorded with a session so that other policy rules can be evaluated against it later.</summary>
public sealed class SessionFactsBuilderTests
{
    [Fact]
    public void Build_HostsOfTwoTeams_RecordsLabelsAndHostCount()
    {
        var facts = BuildFacts("web-1, web-2, db-1", CreateHost("web-1", ("team", "shop")), CreateHost("web-2", ("team", "shop")), CreateHost("db-1", ("team", "payments")));

        (facts.HostCount, facts.BlastRadius, facts.Requester).ShouldBe((3, BlastRadius.High, SessionSource.Agent));
        facts.Groups.ShouldBe(["operator", "payments"]);
        facts.Hosts.Select(h => $"{string.Join(' ', h.Names)}: {h.Labels["team"]}").ShouldBe(["db-1: payments", "web-1 web-2: shop"]);
    }

    [Fact]
    public void Build_LabelsExceedLimit_RecordsOnlyHostCount()
    {
        var hosts = Enumerable.Range(1, 400).Select(n => CreateHost($"web-{n}", ("note", n + new string('x', 200)))).ToArray();

        var facts = BuildFacts("all", hosts);

        facts.HostCount.ShouldBe(400);
        facts.Hosts.IsDefault.ShouldBeTrue("a list that is cut off would make rules about hosts wrong");
    }

    private static RunFacts BuildFacts(string selector, params InventoryHost[] inventory)
    {
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: $"hosts: \"{selector}\"\nblast_radius: high") with
        {
            Inventory = TargetInventory.From(inventory.ToDictionary(h => h.Name, StringComparer.Ordinal)),
        };
        var compiled = PlanCompiler.Compile(request);
        var actor = new Actor { Subject = "account:ops", Tenant = new("demo"), Roles = ["operator", "payments"], Source = SessionSource.Agent };
        var planRequest = new PlanRequest { Actor = actor, TicketId = "INC-1", EnvironmentProfile = EnvironmentProfile.DevFlex };
        return SessionFactsBuilder.Build(planRequest, null, PlanApproverResolver.BuildPlanReply(compiled, "olga", PlanFixture.Subjects));
    }

    private static InventoryHost CreateHost(string name, (string Key, string Value) label) => new()
    {
        Name = name,
        Address = "10.0.0.1",
        User = "deploy",
        KeyCredential = "cred-key",
        HostKeys = ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPIWIRHOhCWJXbtEp6n3OjKSjpqa9NsgWo+Nqk5GoPH4"],
        Environment = TargetEnvironment.Dev,
        Labels = ImmutableSortedDictionary<string, string>.Empty.Add(label.Key, label.Value),
    };
}
