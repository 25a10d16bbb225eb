using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Teams;

/// <summary>Tests what the API says about the effect of an access list, before and after it is accepted.</summary>
[Collection(ApiCollection.Name)]
public sealed class AccessEffectTests(ApiFixture fixture)
{
    [Fact]
    public async Task HostAccess_RestrictedAndOpenHost_AgreesWithTheExplanation()
    {
        var teams = await TwoTeams.CreateAsync(fixture);

        foreach (var host in new[] { "pay-1", "lb-1" })
        {
            var listed = await TwoTeams.ListAsync(teams.Lead, $"hosts/{host}/access", "user");
            foreach (var user in new[] { "paula", "wim" })
            {
                var explained = await TwoTeams.Expect(teams.Lead.GetAsync($"/api/v1/access-explanation?target={host}&user={user}"));
                listed.Contains(user).ShouldBe(explained["items"][1].GetProperty("allowed").GetBoolean(), $"{user} on {host}");
                listed.Contains(user).ShouldBe(host == "lb-1" || user == "paula");
            }
        }

        (await teams.Outsider.GetAsync("/api/v1/hosts/pay-1/access")).ShouldBeProblem(404, "not_found");
    }

    [Fact]
    public async Task Trial_EntryThatWouldHaveRefusedARun_ListsOnlyThatRun()
    {
        var teams = await TwoTeams.CreateAsync(fixture, "preset: team");
        await TwoTeams.RunAsync(teams.Member, "uptime", "pay-1");
        var refused = await TwoTeams.RunAsync(teams.Outsider, "uptime", "pay-1");

        var report = await TwoTeams.Expect(teams.Lead.PostAsync("/api/v1/policy/trials", new { data = TwoTeams.Entries }));

        var change = report["changes"].EnumerateArray().ShouldHaveSingleItem();
        $"{change.GetProperty("effect")} {change.GetProperty("rule")}".ShouldBe("denied access.pay");
        change.GetProperty("examples").EnumerateArray().ShouldHaveSingleItem().GetProperty("session_id").GetInt64().ShouldBe(refused);
    }

    [Fact]
    public async Task Proposal_FirstEntryOfTheBuiltInPolicy_OnlyAddsLines_AndDropsOutdatedWarnings()
    {
        var tenant = fixture.CreateTenant();
        var proposed = await TwoTeams.Expect(tenant.Admin.PostAsync("/api/v1/access", new { group = "payments", targets = "team=payments" }));
        proposed.Text.ShouldContain("No member of the group");
        await tenant.CreateClient("paula", "operator", "payments").GetAsync("/api/v1/me");

        var shown = await TwoTeams.Expect(tenant.Admin.GetAsync($"/api/v1/policy/proposals/{proposed["proposal_id"]}"));

        shown["data"].GetString().ShouldStartWith(shown["former"].GetString()!);
        shown.Text.ShouldNotContain("\"preset\":\"strict\"");
        var listed = (await tenant.Admin.GetAsync("/api/v1/policy/proposals")).Text;
        listed.ShouldContain("matches no target");
        listed.ShouldNotContain("No member of the group");
    }
}
