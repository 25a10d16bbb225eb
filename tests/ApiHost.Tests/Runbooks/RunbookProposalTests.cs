using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests accepting, declining and listing runbook proposals, including concurrent reviews.</summary>
[Collection(ApiCollection.Name)]
public sealed class RunbookProposalTests(ApiFixture fixture)
{
    private const string ProposalsPath = "/api/v1/runbook-proposals";

    [Fact]
    public async Task ReviewProposal_ConcurrentAcceptAndDecline_OnlyOneSucceeds()
    {
        var tenant = fixture.CreateTenant();
        for (var round = 0; round < 20; round++)
        {
            var id = await ProposeRunbookAsync(tenant, $"rb-raced-{round}");
            var responses = await Task.WhenAll(
                tenant.Admin.PostAsync($"{ProposalsPath}/{id}/decline", new { notes = "no" }),
                tenant.Admin.PostAsync($"{ProposalsPath}/{id}/accept", new { notes = "yes" }));

            responses.Select(a => a.Status).Order().ToList().ShouldBe([200, 409]);
            responses.Single(a => a.Status == 409).ShouldBeProblem(409, "proposal_decided");
            var proposal = await tenant.Viewer.GetAsync($"{ProposalsPath}/{id}");
            var isAccepted = proposal["state"].GetString() == "accepted";
            responses[1].Status.ShouldBe(isAccepted ? 200 : 409);
            proposal["notes"].GetString().ShouldBe(isAccepted ? "yes" : "no");
            (await tenant.Viewer.GetAsync($"/api/v1/runbooks/rb-raced-{round}")).Status.ShouldBe(isAccepted ? 200 : 404);
        }
    }

    [Fact]
    public async Task AcceptProposal_NewOrIdenticalSource_RecordsReviewer()
    {
        var tenant = fixture.CreateTenant();
        var (first, second) = (await ProposeRunbookAsync(tenant, "rb-wanted"), await ProposeRunbookAsync(tenant, "rb-wanted"));

        foreach (var id in new[] { first, second })
        {
            var accepted = await tenant.Admin.PostAsync($"{ProposalsPath}/{id}/accept", new { notes = "thanks" });
            accepted.Status.ShouldBe(200, accepted.Text);
            (accepted["state"].GetString(), accepted["decided_by"].GetString(), accepted["notes"].GetString()).ShouldBe(
                ("accepted", "ada", "thanks")
            );
            accepted["decided_at"].GetDateTimeOffset().ShouldBeGreaterThan(accepted["proposed_at"].GetDateTimeOffset());
            (await tenant.Admin.PostAsync($"{ProposalsPath}/{id}/accept", null)).ShouldBeProblem(409, "proposal_decided");
        }

        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-wanted"))["version"].GetInt32().ShouldBe(1);
        var audit = (await tenant.Auditor.GetAsync("/api/v1/audit?limit=50"))["items"].EnumerateArray().ToList();
        audit.Count(a => a.GetProperty("action").GetString() == "runbook.proposal.accept").ShouldBe(2);
    }

    [Fact]
    public async Task ListProposals_Paginated_ReturnsNewestFirst()
    {
        var tenant = fixture.CreateTenant();
        string[] ids = [await ProposeRunbookAsync(tenant, "rb-a"), await ProposeRunbookAsync(tenant, "rb-b"), await ProposeRunbookAsync(tenant, "rb-c")];

        var first = await tenant.Viewer.GetAsync(ProposalsPath + "?limit=2");
        var second = await tenant.Viewer.GetAsync($"{ProposalsPath}?limit=2&cursor={first["next_cursor"].GetString()}");

        second.Status.ShouldBe(200, second.Text);
        first["items"].EnumerateArray().Concat(second["items"].EnumerateArray())
            .Select(p => p.GetProperty("proposal_id").GetString()).ShouldBe([ids[2], ids[1], ids[0]]);
        second["next_cursor"].GetString().ShouldBeNull();
    }

    private static async Task<string> ProposeRunbookAsync(TestTenant tenant, string runbook)
    {
        var source = $"runbook_id: {runbook}\ntitle: Say hello\nsteps:\n  - {{name: Hello, command: [echo, hello]}}\n";
        var proposed = await tenant.Operator.PostAsync(ProposalsPath, new { runbook_id = runbook, source, reason = "INC-7 needed it" });
        proposed.Status.ShouldBe(201, proposed.Text);
        return proposed["proposal_id"].GetString()!;
    }
}
