using Cavra.Actors.Grants;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Plans.Admission;
using Cavra.Actors.Policy.Plans.Privacy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class ReadGrantPlannerTests
{
    private const string Offer = "settings: {read_grants: offer}\n";

    private static readonly Actor Ada = new() { Subject = "ada", Tenant = new("demo") };

    [Theory]
    [InlineData("sudo journalctl -u nginx -n 20", null, "root")]
    [InlineData("cd /var/log && sudo tail -n 5 syslog | grep -c error", null, "root")]
    [InlineData("sudo du -xsh /var/*", null, "root")]
    [InlineData("ls /var/lib/app", "app", "app")]
    [InlineData("sudo -u postgres psql -c 'select 1'", null, "postgres")]
    [InlineData("sudo -u app ls /srv; sudo ls /srv", null, "app root")]
    [InlineData("sudo -u app ls /srv; psql -c 'select 1'", null, "app deploy")]
    public void ProvenRead_NeedsAGrantForEachAccount(string command, string? become, string accounts)
    {
        var scope = Plan(command, become).GrantScope.ShouldNotBeNull();

        scope.Targets.Select(target => target.Account).ShouldBe(accounts.Split(' '), ignoreOrder: true);
    }

    [Theory]
    [InlineData("sudo cat /etc/shadow", null)]
    [InlineData("cat /etc/shadow", "root")]
    [InlineData("sudo cat /proc/1/root/etc/shadow", null)]
    [InlineData("sudo head -c 100 /dev/sda", null)]
    [InlineData("sudo getent shadow", null)]
    [InlineData("sudo ps axe", null)]
    public void CredentialRead_IsPrivateButNeverGranted(string command, string? become)
    {
        var plan = Plan(command, become);

        plan.GrantScope.ShouldBeNull();
        plan.PrivateTo.ShouldBe("ada");
    }

    [Theory]
    [InlineData("sudo systemctl restart nginx")]
    [InlineData("sudo ls /srv > /tmp/list")]
    [InlineData("sudo journalctl --vacuum-size=1M")]
    [InlineData("sudo find /tmp -delete")]
    [InlineData("sudo /opt/app/status")]
    [InlineData("sudo sh -c 'cd /etc; cat shadow'")]
    [InlineData("sudo sh -c 'cat < /etc/shadow'")]
    [InlineData("sudo -u $(cat /tmp/user) ls /srv")]
    [InlineData("sudo -u postgres psql -c 'select pg_terminate_backend(1)'")]
    [InlineData("sudo -u postgres psql -c \"select pg_read_file('server.key')\"")]
    [InlineData("uptime")]
    public void OtherCommand_IsNeverGranted(string command) => Plan(command).GrantScope.ShouldBeNull();

    [Theory]
    [InlineData("")]
    [InlineData("settings: {read_grants: offer, reads: approval_in_prod}")]
    [InlineData(Offer + "rules: [{id: own, effect: deny, reason: r, programs: [ls]}]")]
    [InlineData(Offer + "rules: [{id: own, effect: approval, reason: r, programs: [ls]}]")]
    [InlineData(Offer + "rules: [{id: privilege.account, effect: approval, reason: r, programs: [ls]}]")]
    public void StricterPolicy_OffersNoGrant(string policy) => Plan("sudo ls /srv", policy: policy).GrantScope.ShouldBeNull();

    [Fact]
    public void ProdCritical_OffersNoGrant() => Plan("sudo ls /srv", profile: EnvironmentProfile.ProdCritical).GrantScope.ShouldBeNull();

    [Fact]
    public void AiAgent_GetsNoGrant() => Plan("sudo ls /srv", actor: Ada with { Source = SessionSource.Agent }).GrantScope.ShouldBeNull();

    [Fact]
    public void Setting_SuitsWorkersThatFollowThePreset() => TeamPlanFixture.LoadPolicy(Offer).OnlyTightensPreset.ShouldBeTrue();

    [Fact]
    public void Grant_AtItsExpiry_IsNoLongerActive()
    {
        var scope = Plan("sudo ls /srv").GrantScope!;
        var end = DateTimeOffset.UnixEpoch.AddHours(1);
        var grant = new Grant { GrantId = "grant-1-1", Scope = scope, SessionId = new(1), Votes = [], GrantedAt = end.AddHours(-1), ExpiresAt = end };

        grant.GetState(end.AddSeconds(-1), scope.PolicyRevision).ShouldBe(GrantState.Active);
        grant.GetState(end, scope.PolicyRevision).ShouldBe(GrantState.Expired);
    }

    [Theory]
    [InlineData("docker compose config", true)]
    [InlineData("cd /srv/shop && sudo docker compose -f prod.yaml config | grep MAIL", true)]
    [InlineData("docker-compose convert", true)]
    [InlineData("docker compose config --services", false)]
    [InlineData("docker compose config; touch /srv/x", false)]
    public void ComposeValues_ArePrivate_UnlessTheRunMakesAChange(string command, bool isPrivate) =>
        (Plan(command, policy: "").PrivateTo is not null).ShouldBe(isPrivate);

    [Theory]
    [InlineData("sudo grep -r x ~postgres")]
    [InlineData("sudo grep -r x /srv/current/..")]
    [InlineData("sudo docker exec app grep -r x /app")]
    [InlineData("sudo grep -l root /etc/shadow")]
    [InlineData("sudo cat /etc/rsyncd.secrets")]
    [InlineData("sudo cat /var/lib/rancher/k3s/server/node-token")]
    public void ReadThatNoInspectionCanClear_OffersNoGrant(string command) => Plan(command).GrantScope.ShouldBeNull();

    [Theory]
    [InlineData("cd /etc && sudo cat sha*")]
    [InlineData("sudo grep -r password /etc")]
    [InlineData("sudo find /etc -name 'shadow' -exec cat {} +")]
    public void RecursiveOrWildcardRead_IsLeftToTheHostsInspection(string command) =>
        Plan(command).Steps[0].Inspection.ShouldNotBeNull().Searches.ShouldContain(search => search.Path.StartsWith("/etc", StringComparison.Ordinal));

    [Fact]
    public void GrantedCommand_WithAChangedFolder_NeedsAnotherGrant()
    {
        var request = TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(new AdHocCommand("./report.sh") { Hosts = ["web-1"] }, out _)!,
            Policy = TeamPlanFixture.LoadPolicy("settings: {read_grants: offer, read_grant_scope: ticket, unknown_changes: one_approval}\n"),
        };
        var plan = PlanCompiler.Compile(request).Plan!;

        GetDigest('a').ShouldBe(GetDigest('a'));
        GetDigest('a').ShouldNotBe(GetDigest('b'));

        string GetDigest(char content)
        {
            var step = plan.Steps[0] with { Files = [new(InputFile.StepFolderInputName, "ops.tar", 1, new(content, 64))] };
            var scope = new ReadGrantPlanner(request).Apply(plan with { Steps = [step] }, Ada, "INC-7").GrantScope;
            return scope.ShouldNotBeNull().Ticket!.CommandDigest.ShouldNotBeNull();
        }
    }

    private static SessionPlan Plan(
        string text, string? become = null, string policy = Offer, EnvironmentProfile profile = EnvironmentProfile.ProdStandard, Actor? actor = null)
    {
        var request = TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"], profile) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(new AdHocCommand(text) { Hosts = ["web-1"], Become = become }, out _)!,
            Policy = TeamPlanFixture.LoadPolicy(policy),
        };
        var requester = actor ?? Ada;
        return new ReadGrantPlanner(request).Apply(PrivacyPlanner.HideTypedReads(request, PlanCompiler.Compile(request).Plan!, requester), requester);
    }
}
