using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests accepting, declining and listing runbook proposals, including concurrent reviews.</summary>
[Collection(ApiCollection.Name)]
public sealed class ProposalTests(ApiFixture fixture)
{
    private const string Path = "/api/v1/runbook-proposals";

    [Fact]
    public async Task AcceptedAndDeclinedAtOnce_OneCounts_AndOnlyAnAcceptedTextIsStored()
    {
        var tenant = fixture.NewTenant();
        for (var round = 0; round < 20; round++)
        {
            var id = await Propose(tenant, $"rb-raced-{round}");
            var answers = await Task.WhenAll(
                tenant.Admin.Post($"{Path}/{id}/decline", new { notes = "no" }),
                tenant.Admin.Post($"{Path}/{id}/accept", new { notes = "yes" }));

            answers.Select(a => a.Status).Order().ToList().ShouldBe([200, 409]);
            answers.Single(a => a.Status == 409).ShouldBeProblem(409, "proposal_decided");
            var proposal = await tenant.Viewer.Get($"{Path}/{id}");
            var isAccepted = proposal["state"].GetString() == "accepted";
            answers[1].Status.ShouldBe(isAccepted ? 200 : 409);
            proposal["notes"].GetString().ShouldBe(isAccepted ? "yes" : "no");
            (await tenant.Viewer.Get($"/api/v1/runbooks/rb-raced-{round}")).Status.ShouldBe(isAccepted ? 200 : 404);
        }
    }

    [Fact]
    public async Task Accepted_IsStoredWithWhoDecided_AlsoWhenItsTextIsStoredAlready()
    {
        var tenant = fixture.NewTenant();
        var (first, second) = (await Propose(tenant, "rb-wanted"), await Propose(tenant, "rb-wanted"));

        foreach (var id in new[] { first, second })
        {
            var accepted = await tenant.Admin.Post($"{Path}/{id}/accept", new { notes = "thanks" });
            accepted.Status.ShouldBe(200, accepted.Text);
            (accepted["state"].GetString(), accepted["decided_by"].GetString(), accepted["notes"].GetString()).ShouldBe(
                ("accepted", "ada", "thanks")
            );
            accepted["decided_at"].GetDateTimeOffset().ShouldBeGreaterThan(accepted["proposed_at"].GetDateTimeOffset());
            (await tenant.Admin.Post($"{Path}/{id}/accept", null)).ShouldBeProblem(409, "proposal_decided");
        }

        (await tenant.Viewer.Get("/api/v1/runbooks/rb-wanted"))["version"].GetInt32().ShouldBe(1);
        var audit = (await tenant.Auditor.Get("/api/v1/audit?limit=50"))["items"].EnumerateArray().ToList();
        audit.Count(a => a.GetProperty("action").GetString() == "runbook.proposal.accept").ShouldBe(2);
    }

    [Fact]
    public async Task Proposals_AreListedPageByPage_NewestFirst()
    {
        var tenant = fixture.NewTenant();
        string[] ids = [await Propose(tenant, "rb-a"), await Propose(tenant, "rb-b"), await Propose(tenant, "rb-c")];

        var first = await tenant.Viewer.Get(Path + "?limit=2");
        var second = await tenant.Viewer.Get($"{Path}?limit=2&cursor={first["next_cursor"].GetString()}");

        second.Status.ShouldBe(200, second.Text);
        first["items"].EnumerateArray().Concat(second["items"].EnumerateArray())
            .Select(p => p.GetProperty("proposal_id").GetString()).ShouldBe([ids[2], ids[1], ids[0]]);
        second["next_cursor"].GetString().ShouldBeNull();
    }

    private static async Task<string> Propose(Tenant tenant, string runbook)
    {
        var source = $"runbook_id: {runbook}\ntitle: Say hello\nsteps:\n  - {{name: Hello, command: [echo, hello]}}\n";
        var proposed = await tenant.Operator.Post(Path, new { runbook_id = runbook, source, reason = "INC-7 needed it" });
        proposed.Status.ShouldBe(201, proposed.Text);
        return proposed["proposal_id"].GetString()!;
    }
}
