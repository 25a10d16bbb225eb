using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Testing;
using static Cavra.Actors.ApiHost.Tests.Accounts.ServiceAccounts;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>
/// Tests service account tokens: they are shown once, accepted wherever an identity provider's token is, and rejected as soon as they are
/// revoked.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class AccountTokenTests(ApiFixture fixture)
{
    [Fact]
    public async Task NewToken_IsShownOnce_AndStoredAsAHash()
    {
        var tenant = fixture.NewTenant();
        await tenant.Account("ci");

        var made = await tenant.Admin.Post($"{Root}/ci/tokens", null);

        var secret = made["secret"].GetString()!;
        secret.ShouldMatch("^cavra_[0-9A-Za-z]{49}$");
        made.Headers["Cache-Control"].ShouldBe("no-store");
        (await tenant.Host.Client(secret).Get("/api/v1/executions")).Status.ShouldBe(200);
        var shown = await tenant.Admin.Get($"{Root}/ci");
        shown.Text.ShouldNotContain(secret[6..]);
        shown.Text.ShouldNotContain(AccountTokenFormat.ComputeHash(secret), customMessage: "hashes are nobody's business");
        await tenant.Host.Execute($"""
            DO $$ BEGIN IF EXISTS (
                SELECT FROM (SELECT a::text FROM accounts a UNION ALL SELECT t::text FROM account_tokens t UNION ALL SELECT l::text FROM audit_log l) r(text)
                WHERE text LIKE '%{secret[6..]}%')
            THEN RAISE EXCEPTION 'the token itself is stored'; END IF; END $$
            """);
    }

    [Fact]
    public async Task TwoTokens_AreInForceAtMost_AndRotationEndsTheOldOne()
    {
        var tenant = fixture.NewTenant();
        var first = await tenant.Account("ci");
        var id = (await tenant.Admin.Get($"{Root}/ci"))["tokens"][0].GetProperty("id").GetString();

        var rotated = await tenant.Admin.Post($"{Root}/ci/tokens/{id}/rotate", new { overlap_minutes = 30 });

        rotated.Status.ShouldBe(201, rotated.Text);
        (await first.Get("/api/v1/me"))["expires_at"].GetDateTimeOffset().ShouldBeLessThan(DateTimeOffset.UtcNow.AddMinutes(31));
        (await tenant.Admin.Post($"{Root}/ci/tokens", null)).ShouldBeProblem(409, "too_many_tokens");
        var second = rotated["id"].GetString();
        (await tenant.Admin.Post($"{Root}/ci/tokens/{second}/rotate", new { overlap_minutes = 0 })).Status.ShouldBe(201);
        (await tenant.Host.Client(rotated["secret"].GetString()).Get("/api/v1/me")).ShouldBeProblem(401, "unauthorized");
        (await first.Get("/api/v1/me")).Status.ShouldBe(200);
        (await tenant.Admin.Post($"{Root}/ci/tokens/{second}/rotate", null)).ShouldBeProblem(409, "token_ended");
        var unknown = await tenant.Admin.Post($"{Root}/ci/tokens/tok-0000000000/rotate", null);
        unknown.ShouldBeProblem(404, "not_found")["detail"].GetString()!.ShouldContain("ci has no token tok-0000000000");
        (await tenant.Admin.Post($"{Root}/ci/tokens", new { expires_at = DateTimeOffset.UtcNow.AddYears(2) })).ShouldName("expires_at");
    }

    [Fact]
    public async Task D06_TokenRevokedDuringARun_ClosesItsSocket_AndTheRunGoesOn()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await using var worker = await tenant.Worker();
        await tenant.Approver.Get("/api/v1/executions");
        var account = await tenant.Account("ci");
        var session = (await account.Start(gated))["session_id"].GetInt64();
        await worker.TakeAssignment();
        await tenant.Viewer.Until(session, "waiting_for_approval");
        using var events = await EventReader.Open(tenant.Host, session, account.Token);
        (await events.Next()).ShouldNotBeNull();

        var id = (await tenant.Admin.Get($"{Root}/ci"))["tokens"][0].GetProperty("id").GetString();
        (await tenant.Admin.Delete($"{Root}/ci/tokens/{id}")).Status.ShouldBe(200);

        await events.Rest();
        events.CloseCode.ShouldBe(4401);
        (await account.Get("/api/v1/me")).ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain("was revoked");
        (await tenant.Audited("http.refused")).ShouldContain(("account:ci", "GET /api/v1/me", "unauthorized", null));
        (await tenant.Approver.Post($"/api/v1/executions/{session}/approve", new { step_number = 1, approved = true })).Status.ShouldBe(200);
    }

    [Fact]
    public async Task TokenRevokedAtAnotherHost_IsRefusedHereToo()
    {
        var tenant = fixture.NewTenant();
        var gated = await tenant.GatedRunbook();
        await tenant.Approver.Get("/api/v1/executions");
        var account = await tenant.Account("ci");
        var session = (await account.Start(gated))["session_id"].GetInt64();
        using var events = await EventReader.Open(tenant.Host, session, account.Token);
        (await events.Next()).ShouldNotBeNull();

        // Simulate a revocation stored by another server.
        await tenant.Host.Execute($$"""
            UPDATE accounts SET account = jsonb_set(account, '{tokens,0,revoked_at}', '"2026-01-01T00:00:00.000Z"') WHERE tenant_id = '{{tenant.Name}}';
            UPDATE account_registries SET revision = revision + 1 WHERE tenant_id = '{{tenant.Name}}'
            """);

        await events.Rest();
        events.CloseCode.ShouldBe(4401);
        (await account.Get("/api/v1/me")).ShouldBeProblem(401, "unauthorized");
    }

    [Fact]
    public async Task MistypedOrUnknownToken_Is401_AndSaysSo()
    {
        var tenant = fixture.NewTenant();
        await tenant.Account("ci");
        var secret = (await tenant.Admin.Post($"{Root}/ci/tokens", null))["secret"].GetString()!;

        var mistyped = secret[..20] + (secret[20] == 'x' ? 'y' : 'x') + secret[21..];
        (await Detail(mistyped)).ShouldContain("its checksum is invalid");
        (await Detail(secret[..^1])).ShouldContain("its checksum is invalid");
        (await Detail(AccountTokenFormat.GenerateToken())).ShouldContain("its account is unknown");
        await tenant.Admin.Delete($"{Root}/ci");
        (await Detail(secret)).ShouldContain("its account is unknown");

        async Task<string> Detail(string token) =>
            (await tenant.Host.Client(token).Get("/api/v1/executions")).ShouldBeProblem(401, "unauthorized")["detail"].GetString()!;
    }

    [Fact]
    public async Task UsedToken_SaysWhenItWasUsedLast()
    {
        var tenant = fixture.NewTenant();
        var account = await tenant.Account("ci");
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));

        await account.Get("/api/v1/me");

        // The last-used time is written asynchronously, within seconds.
        await poller.UntilAsync(async () =>
            (await tenant.Viewer.Get($"{Root}/ci"))["tokens"][0].GetProperty("last_used_at").ValueKind != JsonValueKind.Null);
    }

    [Fact]
    public async Task AccountsToken_OpensNoConsole()
    {
        var tenant = fixture.NewTenant();
        var account = await tenant.Account("ci");

        var answer = await tenant
            .Host.Client(null)
            .Post(
                "/auth/session",
                new { token = account.Token },
                ("Origin", tenant.Host.Address.ToString().TrimEnd('/')),
                ("Sec-Fetch-Site", "same-origin")
            );

        answer.ShouldBeProblem(401, "unauthorized");
    }

    [Theory]
    [InlineData("account:ci")]
    [InlineData("Account:ci")]
    [InlineData("schedule:nightly")]
    [InlineData("hook:alerts")]
    [InlineData("worker:w-1")]
    [InlineData("system")]
    public async Task PersonWithANameOfTheOrchestrator_Is401(string subject)
    {
        var answer = await fixture.Host.Client(fixture.Host.Token(subject, "posing", "operator")).Get("/api/v1/executions");

        answer.ShouldBeProblem(401, "unauthorized")["detail"].GetString()!.ShouldContain($"its claim sub is \"{subject}\"");
    }
}
