using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;
using Cavra.Actors.Domain.Schedules;
using Cavra.Actors.Subjects;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

[Collection(BuiltInAccountsFixture.Name)]
[Trait("Tier", "Slow")]
public sealed class UserManagementTests(BuiltInAccountsFixture fixture)
{
    private static readonly Poller Poller = new(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(20));

    [Fact]
    public async Task NewApprover_NeedsASecondAdmin_WhoAloneGetsTheLinkOnce()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        var proposed = await team.InviteAsync("cat", "approver");

        (await team.InviteAsync("cat", "approver")).Text.ShouldBe(proposed.Text);
        (await team.AcceptAsync(proposed, team.Ada)).ShouldBeProblem(403, "self_confirm");
        (await team.PostAsync("cat", "invitation")).ShouldBeProblem(404, "not_found");
        var decisions = await Task.WhenAll(team.AcceptAsync(proposed), team.AcceptAsync(proposed));
        decisions.Select(decision => decision.Status).ShouldBe([200, 409], ignoreOrder: true);
        (await team.PostAsync("cat", "invitation")).ShouldBeProblem(409, "user_conflict");
        var link = await team.GetLinkAsync("cat", team.Ben);
        (await team.PostAsync("cat", "invitation", admin: team.Ben)).ShouldBeProblem(409, "user_conflict");
        (await team.InviteAsync("cat", "viewer")).ShouldBeProblem(409, "user_conflict");
        (await team.PostAsync("cat", "reset"))["user"].ValueKind.ShouldBe(JsonValueKind.Null);
        ListSubjects(team).ShouldNotContain(team["cat"]);

        var cat = await team.EnrollAsync(link);
        await team.AgreeAsync("cat", "edit", new { add_groups = "dba".Split() });
        ListSubjects(team).ShouldContain(team["cat"]);
        (await cat.GetAsync("/api/v1/me")).Text.ShouldContain("\"dba\"");
        await team.ApplyAsync("cat", "edit", new { remove_groups = "dba".Split() });
        await team.AgreeAsync("cat", "reset");
        (await cat.GetAsync("/api/v1/me")).Status.ShouldBe(401);

        // Without her role, one admin can enable Cat, but still gets no link to her account.
        var renewed = await team.GetLinkAsync("cat", team.Ben);
        await team.ApplyAsync("cat", "edit", new { remove_roles = "approver".Split() });
        await team.ApplyAsync("cat", "disable");
        await team.ApplyAsync("cat", "enable");
        (await team.IsValidAsync(renewed)).ShouldBeFalse();
        (await team.PostAsync("cat", "invitation")).ShouldBeProblem(409, "user_conflict");
        (await team.PostAsync("cat", "reset"))["user"].ValueKind.ShouldBe(JsonValueKind.Null);
        var audit = (await team.Ada.GetAsync("/api/v1/audit?limit=200")).Text;
        audit.ShouldMention("user.enable ... user.disable ... user.reset ... user.edit ... user.invitation ... user.propose");
        audit.ShouldNotContain(new Uri(link).Fragment[1..]);
    }

    [Fact]
    public async Task Invite_AddressWithApostrophe_CanSignIn()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        await TwoTeams.Expect(team.Ada.PostAsync("/api/v1/users", new { name = team["O'Brien"], display_name = "Pat O'Brien" }));

        var pat = await team.EnrollAsync(await team.GetLinkAsync("o'brien", team.Ada));

        (await pat.GetAsync("/api/v1/me"))["subject"].GetString().ShouldBe(team["o'brien"]);
    }

    [Fact]
    public async Task UserInvitedByOneAdmin_GivesThatAdminNoSecondIdentity()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        await team.InviteAsync("cat", "viewer");
        var first = await team.GetLinkAsync("cat", team.Ada);
        await team.ApplyAsync("cat", "reset");
        var second = await team.GetLinkAsync("cat", team.Ada);
        (await team.IsValidAsync(first), await team.IsValidAsync(second)).ShouldBe((false, true));

        var promotion = new { add_roles = "approver".Split() };
        var outdated = await team.PostAsync("cat", "edit", promotion);
        await team.ApplyAsync("cat", "edit", new { add_groups = "dba".Split() });
        (await team.AcceptAsync(outdated)).ShouldBeProblem(409, "user_conflict");
        await team.AgreeAsync("cat", "edit", promotion);
        (await team.IsValidAsync(second), await team.IsValidAsync(await team.GetLinkAsync("cat", team.Ben))).ShouldBe((false, true));

        await team.InviteAsync("dan");
        var dan = await team.EnrollAsync(await team.GetLinkAsync("dan", team.Ada));
        await using var worker = await new TestTenant(fixture.Host, team.Tenant).ConnectWorkerAsync();
        var approval = await team.RequestApprovalAsync(dan, worker);
        var vote = new { step_number = 1, approved = true };
        (await team.PostAsync("dan", "confirm"))["proposal"].GetProperty("advice").ToString().ShouldContain(team["ada"]);
        (await team.Ada.PostAsync(approval, vote)).ShouldBeProblem(403, "self_approval");
        await Poller.UntilAsync(async () => (await dan.GetAsync("/api/v1/approvals"))["items"].GetArrayLength() > 0);
        (await dan.GetAsync("/api/v1/approvals"))["items"][0].GetProperty("may_decide").ToString().ShouldNotContain(team["ada"]);
        var why = approval.Replace("/approve", "/why", StringComparison.Ordinal);
        (await dan.GetAsync(why)).Text.ShouldNotContain("cavra user confirm");
        await team.ApplyAsync("cat", "disable");
        await team.ApplyAsync("ben", "edit", new { remove_roles = "approver".Split() });
        (await dan.GetAsync(why)).Text.ShouldContain("cavra user confirm");
        await team.ApplyAsync("dan", "confirm", admin: team.Ben);
        await TwoTeams.Expect(team.Ada.PostAsync(approval, vote));
    }

    [Fact]
    public async Task OnlyOtherAdminDisabled_RuleStillApplies_AndRootRecoversThem()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        var bensProposal = await team.Ben.PostAsync("/api/v1/users", new { name = team["cat"], roles = "admin".Split() });
        (await team.AcceptAsync(await team.PostAsync("ben", "reset"))).ShouldBeProblem(409, "user_conflict");
        await TwoTeams.Expect(team.Ben.PutAsync("/api/v1/accounts/bot", new { kind = "agent", owner = team["ada"] }));
        var bensToken = await CreateAgentAsync(team.Ben);
        var adasToken = await CreateAgentAsync(team.Ada);

        (await team.PostAsync("ben", "disable"))["ended"].ToString().ShouldMention("service account bot ... proposal usr-");

        (await team.Ben.GetAsync("/api/v1/me")).Status.ShouldBe(401);
        (await bensToken.GetAsync("/api/v1/me")).Status.ShouldBe(401);
        (await adasToken.PostAsync("/api/v1/users", new { name = team["eve"] })).ShouldBeProblem(403, "person_required");
        ListSubjects(team).ShouldNotContain(team["ben"]);
        (await fixture.Services.GetRequiredService<IScheduleOwnerValidator>().GetDenialReasonAsync(new(team.Tenant), team["ben"])).ShouldNotBeNull();
        (await team.PostAsync("ben", "edit", new { add_groups = "dba".Split() }))["user"].ValueKind.ShouldBe(JsonValueKind.Null);
        (await team.AcceptAsync(bensProposal, team.Ada)).ShouldBeProblem(409, "proposal_decided");
        (await team.AcceptAsync(await team.PostAsync("ben", "enable"), team.Ada)).ShouldBeProblem(403, "self_confirm");
        (await team.PostAsync("ada", "disable")).ShouldBeProblem(409, "user_conflict");
        (await team.PostAsync("ada", "edit", new { remove_roles = "admin".Split() })).ShouldBeProblem(409, "user_conflict");

        var recovery = new { name = team["ben"], reason = "disabled by mistake" };
        (await team.Ada.PostAsync("/api/v1/user-recoveries", recovery)).ShouldBeProblem(401, "unauthorized");
        var ben = await team.EnrollAsync((await TwoTeams.Expect(team.Root.PostAsync("/api/v1/user-recoveries", recovery)))["url"].ToString());
        (await ben.GetAsync("/api/v1/audit")).Text.ShouldMention("user.recover ... disabled by mistake");
        (await team.Ben.GetAsync("/api/v1/me")).Status.ShouldBe(401);
    }

    [Fact]
    public async Task EmergencyLogin_UserDisabledOrReset_EndsForGood()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        await team.InviteAsync("cat");
        var cat = await team.EnrollAsync(await team.GetLinkAsync("cat", team.Ada));
        await cat.GetAsync("/api/v1/me");

        var beforeDisabling = await IssueEmergencyLoginAsync(team, "cat");
        await team.ApplyAsync("cat", "disable");
        await team.ApplyAsync("cat", "enable");
        (await beforeDisabling.GetAsync("/api/v1/me")).Status.ShouldBe(401);

        var beforeReset = await IssueEmergencyLoginAsync(team, "cat");
        (await beforeReset.GetAsync("/api/v1/me")).Status.ShouldBe(200);
        await team.AgreeAsync("cat", "reset");
        (await beforeReset.GetAsync("/api/v1/me")).Status.ShouldBe(401);
    }

    [Fact]
    public async Task InvalidOrForeignUser_IsRefused()
    {
        var team = await TwoAdmins.CreateAsync(fixture.Host);
        await fixture.InviteAsync(team["foreign"], "elsewhere");

        foreach (var group in "admin Approver on-call(payments) account:bot".Split())
            (await team.PostAsync("ben", "edit", new { add_groups = new[] { group } })).ShouldHaveFieldError("add_groups");
        foreach (var name in "system account:bot \u0430da ../ada".Split())
            (await team.Ada.PostAsync("/api/v1/users", new { name })).ShouldHaveFieldError("name");
        foreach (var action in "edit disable enable reset confirm invitation".Split())
            (await team.PostAsync("foreign", action)).ShouldBeProblem(404, "not_found");
        (await team.InviteAsync("cat", "root")).ShouldHaveFieldError("roles");
        (await team.InviteAsync("BEN")).ShouldBeProblem(409, "user_conflict");
        (await team.InviteAsync("foreign")).ShouldBeProblem(409, "user_conflict");
        (await team.PostAsync("ben", "link", new { none = true })).ShouldBeProblem(409, "user_conflict");
    }

    private async Task<TestApiClient> IssueEmergencyLoginAsync(TwoAdmins team, string person)
    {
        // A sign-in is stored in the background.
        await Poller.UntilAsync(async () =>
            await fixture.Host.QueryScalarAsync($"SELECT count(*)::text FROM directory_subjects WHERE subject = '{team[person]}'") == "1");
        var issued = await TwoTeams.Expect(team.Root.PostAsync("/api/v1/emergency-logins", new { person = team[person], reason = "a test" }));
        return fixture.Host.CreateClient(issued["secret"].ToString());
    }

    private IEnumerable<string> ListSubjects(TwoAdmins team) =>
        fixture.Services.GetRequiredService<ISubjectDirectory>().GetSubjects(new(team.Tenant)).Select(subject => subject.Name);

    private async Task<TestApiClient> CreateAgentAsync(TestApiClient admin) =>
        fixture.Host.CreateClient((await TwoTeams.Expect(admin.PostAsync("/api/v1/accounts/bot/tokens", new { })))["secret"].ToString());
}
