using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

/// <summary>Needs its own server, because a restore holds all tenants, and only a server that has just started looks for one.</summary>
[Trait("Tier", "Slow")]
public sealed class RestoreHoldTests
{
    [Fact]
    public async Task UnconfirmedRestore_RefusesSignInsTokensAndWebhooks_AndNamesTheCommand()
    {
        await using var site = new BuiltInAccountsFixture();
        await site.InitializeAsync();
        await RecordAsync(RestoreNames.HeldAction);
        // An invitation after a restore comes from root, so it signs its person in.
        using var browser = await site.EnrollAsync("ada", BuiltInAccountsFixture.AdminTenant, "admin", "operator");
        var admin = site.Host.CreateClient(await browser.GetConsoleTokenAsync());
        await Expect(admin.PutAsync("/api/v1/accounts/ci", new { kind = "account", owner = "ada" }));
        var account = site.Host.CreateClient((await Expect(admin.PostAsync("/api/v1/accounts/ci/tokens", new { })))["secret"].ToString());
        await Expect(admin.PutAsync("/api/v1/runbooks/rb-df", "runbook_id: rb-df\ntitle: Df\nsteps: [{name: Df, command: [df]}]", "application/yaml"));
        var rules = new[] { new { name = "all", ticket = "INC-1", runbook = "rb-df", environment_profile = "dev-flex" } };
        var hook = await Expect(admin.PutAsync("/api/v1/hooks/alerts", new { kind = "alertmanager", rules }));
        var alerts = site.Host.CreateClient(hook["secret"].ToString());

        (await SignInAsync()).Expect(403).Problem.ShouldContain(RestoreNames.ConfirmCommand);
        (await account.GetAsync("/api/v1/me")).ShouldBeProblem(403, "restore_unconfirmed").Text.ShouldContain(RestoreNames.ConfirmCommand);
        (await DeliverAsync()).ShouldBeProblem(403, "restore_unconfirmed");
        (await admin.GetAsync("/api/v1/diagnostics")).Text.ShouldContain(RestoreNames.ConfirmCommand);

        await RecordAsync(RestoreNames.ConfirmedAction);

        (await SignInAsync()).Expect(303);
        await Expect(account.GetAsync("/api/v1/me"));
        await Expect(DeliverAsync());

        Task RecordAsync(string action) => site.Host.ExecuteSqlAsync(
            $"INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('', now(), 'system', '{action}', 'restore-1', 'ok')");

        Task<TestApiResponse> DeliverAsync() =>
            alerts.PostAsync($"/hooks/{hook["hook"].GetProperty("hook_id")}", new { version = "4", alerts = Array.Empty<object>() });

        async Task<AccountResponse> SignInAsync()
        {
            // Forgets the used codes, because a new one takes 30 seconds.
            await site.Host.ExecuteSqlAsync("DELETE FROM user_attempts");
            return await browser.SignInAsync("ada", browser.Authenticator.GetCode(AuthenticatorApp.CurrentStep));
        }
    }
}
