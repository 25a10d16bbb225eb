using Cavra.Actors.ApiHost.Tests.Accounts;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.People;

/// <summary>Tests the endpoints that list users' permissions and the requests made by service accounts.</summary>
[Collection(ApiCollection.Name)]
public sealed class PeopleTests(ApiFixture fixture)
{
    [Fact]
    public async Task OpenApproval_SaysOfEachPersonWhatIsLacking()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        foreach (var person in new[] { tenant.As("olga", "operator", "approver"), tenant.As("ada", "approver", "sre"), tenant.Viewer })
            await person.Get("/api/v1/executions");
        var session = (await tenant.As("olga", "operator", "approver").Start(gated))["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.UntilEvent(session, "approval.notified");

        var ada = (await tenant.Viewer.Get("/api/v1/people?text=sre"))["items"].EnumerateArray().Single();
        ada.GetProperty("name").GetString().ShouldBe("ada");
        ada.GetProperty("roles")[0].GetProperty("role").GetString().ShouldBe("approver");

        var people = (await tenant.Viewer.Get($"/api/v1/executions/{session}/people"))["items"].EnumerateArray()
            .ToDictionary(p => p.GetProperty("name").GetString()!, p => (May: p.GetProperty("may_decide").GetBoolean(), Lacks: p.GetProperty("lacks").ToString()));
        people["ada"].May.ShouldBeTrue();
        people["olga"].Lacks.ShouldBe("""["to decide: a different person (requesters cannot approve their own runs)"]""");
        people["vera"].Lacks.ShouldContain("the approver role");
    }

    [Fact]
    public async Task RefusedStart_OfAnAgent_StandsAmongItsRequests_WithTheReason()
    {
        var tenant = fixture.NewTenant();
        var agent = await tenant.Account("triage", "agent");
        var harmless = await tenant.HarmlessRunbook();
        (await agent.Start(harmless)).Status.ShouldBe(201);
        (await agent.Start("rb-unknown")).ShouldBeProblem(404, "runbook_not_found");

        var requests = (await tenant.Operator.Get("/api/v1/account-requests?account=triage"))["items"].EnumerateArray().ToList();

        requests[0].GetProperty("outcome").GetString().ShouldBe("runbook_not_found");
        requests[0].GetProperty("object").GetString().ShouldBe("runbook:rb-unknown");
        requests[0].GetProperty("detail").GetString()!.ShouldContain("Ticket INC-");
        requests[1].GetProperty("run").GetProperty("runbook_id").GetString().ShouldBe(harmless);
        (await agent.Get("/api/v1/account-requests")).Status.ShouldBe(403);
    }
}
