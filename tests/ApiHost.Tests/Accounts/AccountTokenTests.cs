using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Accounts.ServiceAccountTestExtensions;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>
/// Tests service account tokens: they are shown once, accepted wherever an identity provider's token is, and rejected as soon as they are
/// revoked.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class AccountTokenTests(ApiFixture fixture)
{
    [Fact]
    public async Task CreateToken_NewToken_IsShownOnceAndStoredAsHash()
    {
        var tenant = fixture.CreateTenant();
        await tenant.CreateAccountClientAsync("ci");

        var created = await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens", null);

        var secret = created["secret"].GetString()!;
        secret.ShouldMatch("^cavra_[0-9A-Za-z]{49}$");
        created.Headers["Cache-Control"].ShouldBe("no-store");
        (await tenant.Host.CreateClient(secret).GetAsync("/api/v1/executions")).Status.ShouldBe(200);
        var account = await tenant.Admin.GetAsync($"{AccountsPath}/ci");
        account.Text.ShouldNotContain(secret[6..]);
        account.Text.ShouldNotContain(AccountTokenFormat.ComputeHash(secret), customMessage: "hashes are nobody's business");
        await tenant.Host.ExecuteSqlAsync($"""
            DO $$ BEGIN IF EXISTS (
                SELECT FROM (SELECT a::text FROM accounts a UNION ALL SELECT t::text FROM account_tokens t UNION ALL SELECT l::text FROM audit_log l) r(text)
                WHERE text LIKE '%{secret[6..]}%')
            THEN RAISE EXCEPTION 'the token itself is stored'; END IF; END $$
            """);
    }

    [Fact]
    public async Task RotateToken_WithOverlap_ExpiresOldTokenAndAllowsAtMostTwo()
    {
        var tenant = fixture.CreateTenant();
        var first = await tenant.CreateAccountClientAsync("ci");
        var id = (await tenant.Admin.GetAsync($"{AccountsPath}/ci"))["tokens"][0].GetProperty("id").GetString();

        var rotated = await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens/{id}/rotate", new { overlap_minutes = 30 });

        rotated.Status.ShouldBe(201, rotated.Text);
        (await first.GetAsync("/api/v1/me"))["expires_at"].GetDateTimeOffset().ShouldBeLessThan(DateTimeOffset.UtcNow.AddMinutes(31));
        (await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens", null)).ShouldBeProblem(409, "too_many_tokens");
        var second = rotated["id"].GetString();
        (await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens/{second}/rotate", new { overlap_minutes = 0 })).Status.ShouldBe(201);
        (await tenant.Host.CreateClient(rotated["secret"].GetString()).GetAsync("/api/v1/me")).ShouldBeProblem(401, "unauthorized");
        (await first.GetAsync("/api/v1/me")).Status.ShouldBe(200);
        (await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens/{second}/rotate", null)).ShouldBeProblem(409, "token_ended");
        var unknown = await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens/tok-0000000000/rotate", null);
        unknown.ShouldBeProblem(404, "not_found")["detail"].GetString()!.ShouldContain("ci has no token tok-0000000000");
        (await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens", new { expires_at = DateTimeOffset.UtcNow.AddYears(2) })).ShouldHaveFieldError("expires_at");
    }

    [Fact]
    public async Task D06_RevokeToken_DuringSession_ClosesSocketWithoutStoppingSession()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        await using var worker = await tenant.ConnectWorkerAsync();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var account = await tenant.CreateAccountClientAsync("ci");
        var session = (await account.StartSessionAsync(gated))["session_id"].GetInt64();
        await worker.AcceptNextAssignmentAsync();
        await tenant.Viewer.WaitForStateAsync(session, "waiting_for_approval");
        using var events = await EventSocketClient.ConnectAsync(tenant.Host, session, account.Token);
        (await events.ReadNextEventAsync()).ShouldNotBeNull();

        var id = (await tenant.Admin.GetAsync($"{AccountsPath}/ci"))["tokens"][0].GetProperty("id").GetString();
        (await tenant.Admin.DeleteAsync($"{AccountsPath}/ci/tokens/{id}")).Status.ShouldBe(200);

        await events.ReadRemainingEventIdsAsync();
        events.CloseCode.ShouldBe(4401);
        (await account.GetAsync("/api/v1/me")).ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain("was revoked");
        (await tenant.GetAuditEntriesAsync("http.refused")).ShouldContain(("account:ci", "GET /api/v1/me", "unauthorized", null));
        (await tenant.Approver.PostAsync($"/api/v1/executions/{session}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task Authenticate_TokenRevokedOnOtherServer_Returns401()
    {
        var tenant = fixture.CreateTenant();
        var gated = await tenant.SaveGatedRunbookAsync();
        await tenant.Approver.GetAsync("/api/v1/executions");
        var account = await tenant.CreateAccountClientAsync("ci");
        var session = (await account.StartSessionAsync(gated))["session_id"].GetInt64();
        using var events = await EventSocketClient.ConnectAsync(tenant.Host, session, account.Token);
        (await events.ReadNextEventAsync()).ShouldNotBeNull();

        // Simulate a revocation stored by another server.
        await tenant.Host.ExecuteSqlAsync($$"""
            UPDATE accounts SET account = jsonb_set(account, '{tokens,0,revoked_at}', '"2026-01-01T00:00:00.000Z"') WHERE tenant_id = '{{tenant.Name}}';
            UPDATE account_registries SET revision = revision + 1 WHERE tenant_id = '{{tenant.Name}}'
            """);

        await events.ReadRemainingEventIdsAsync();
        events.CloseCode.ShouldBe(4401);
        (await account.GetAsync("/api/v1/me")).ShouldBeProblem(401, "unauthorized");
    }

    [Fact]
    public async Task Authenticate_MistypedOrUnknownToken_Returns401WithReason()
    {
        var tenant = fixture.CreateTenant();
        await tenant.CreateAccountClientAsync("ci");
        var secret = (await tenant.Admin.PostAsync($"{AccountsPath}/ci/tokens", null))["secret"].GetString()!;

        var mistyped = secret[..20] + (secret[20] == 'x' ? 'y' : 'x') + secret[21..];
        (await GetUnauthorizedDetailAsync(mistyped)).ShouldContain("its checksum is invalid");
        (await GetUnauthorizedDetailAsync(secret[..^1])).ShouldContain("its checksum is invalid");
        (await GetUnauthorizedDetailAsync(AccountTokenFormat.GenerateToken())).ShouldContain("its account is unknown");
        await tenant.Admin.DeleteAsync($"{AccountsPath}/ci");
        (await GetUnauthorizedDetailAsync(secret)).ShouldContain("its account is unknown");

        async Task<string> GetUnauthorizedDetailAsync(string token) =>
            (await tenant.Host.CreateClient(token).GetAsync("/api/v1/executions")).ShouldBeProblem(401, "unauthorized")["detail"].GetString()!;
    }

    [Fact]
    public async Task GetAccount_AfterTokenUse_ReportsLastUsedTime()
    {
        var tenant = fixture.CreateTenant();
        var account = await tenant.CreateAccountClientAsync("ci");
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));

        await account.GetAsync("/api/v1/me");

        // The last-used time is written asynchronously, within seconds.
        await poller.UntilAsync(async () =>
            (await tenant.Viewer.GetAsync($"{AccountsPath}/ci"))["tokens"][0].GetProperty("last_used_at").ValueKind != JsonValueKind.Null);
    }

    [Fact]
    public async Task ConsoleSignIn_AccountToken_Returns401()
    {
        var tenant = fixture.CreateTenant();
        var account = await tenant.CreateAccountClientAsync("ci");

        var response = await tenant
            .Host.CreateClient(null)
            .PostAsync(
                "/auth/session",
                new { token = account.Token },
                ("Origin", tenant.Host.Address.ToString().TrimEnd('/')),
                ("Sec-Fetch-Site", "same-origin")
            );

        response.ShouldBeProblem(401, "unauthorized");
    }

    [Theory]
    [InlineData("account:ci")]
    [InlineData("Account:ci")]
    [InlineData("schedule:nightly")]
    [InlineData("hook:alerts")]
    [InlineData("worker:w-1")]
    [InlineData("system")]
    public async Task Authenticate_UserWithReservedSubject_Returns401(string subject)
    {
        var response = await fixture.Host.CreateClient(fixture.Host.CreateToken(subject, "posing", "operator")).GetAsync("/api/v1/executions");

        response.ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain($"its claim sub is \"{subject}\"");
    }
}
