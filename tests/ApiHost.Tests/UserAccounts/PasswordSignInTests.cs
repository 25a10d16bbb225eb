using Cavra.Actors.Testing;
using Cavra.Actors.UserAccounts.SignIns;

namespace Cavra.Actors.ApiHost.Tests.UserAccounts;

[Collection(BuiltInAccountsFixture.Name)]
[Trait("Tier", "Slow")]
public sealed class PasswordSignInTests(BuiltInAccountsFixture fixture)
{
    private const string ChangeUrl = "/auth/account?change=credentials";

    [Fact]
    public async Task Invitation_AcceptedInTwoBrowsersAtOnce_SignsInOnlyOne()
    {
        var link = await fixture.InviteAsync("ines@example.com");
        using AccountBrowser first = new(fixture.Url), second = new(fixture.Url);
        var forms = await Task.WhenAll(first.OpenInvitationAsync(link), second.OpenInvitationAsync(link));

        var results = await Task.WhenAll(first.SavePasswordAsync(forms[0]), second.SavePasswordAsync(forms[1]));

        results.Select(r => r.Status).Order().ShouldBe([303, 403]);
        var winner = results[0].Status == 303 ? first : second;
        (await fixture.GetCallerAsync(await winner.GetConsoleTokenAsync()))["subject"].GetString().ShouldBe("ines@example.com");
        (await first.OpenInvitationAsync(link)).Status.ShouldBe(403);
        (await winner.SignInAsync(" Ines@Example.com ")).Status.ShouldBe(303);
        (await ReadAuditAsync("ines@example.com")).ShouldBe("user.enroll ok, user.sign_in ok");
        forms[0].Text.ShouldNotContain("passkey", customMessage: "passkeys cannot work at an IP address");
    }

    [Fact]
    public async Task Invitation_BadInputOrExpired_IsRefused()
    {
        var link = await fixture.InviteAsync("ivan.petrov");
        using var browser = new AccountBrowser(fixture.Url);
        var form = await browser.OpenInvitationAsync(link);

        (await browser.PostAsync("/auth/enroll", ("ticket", form.Ticket), ("password", browser.Password))).Expect(400).Secret.ShouldBe(form.Secret);
        foreach (var password in new[] { "eleven char", "Password123456!", "ivan.petrov2026", "abababababab", browser.Password.PadRight(257) })
        {
            using var careless = new AccountBrowser(fixture.Url) { Password = password };
            (await careless.SavePasswordAsync(form)).Status.ShouldBe(400, password);
        }

        await fixture.Host.ExecuteSqlAsync("UPDATE user_invitations SET expires_at = now() FROM user_accounts WHERE id = user_id AND user_name = 'ivan.petrov'");
        (await browser.SavePasswordAsync(form)).Status.ShouldBe(403);
        (await browser.OpenInvitationAsync(link)).Status.ShouldBe(403);
    }

    [Fact]
    public async Task SignIn_AnyWrongPart_GetsTheSameAnswer()
    {
        using var owner = await fixture.EnrollAsync("sam");
        using var other = owner.OpenAnother();
        using var forgetful = new AccountBrowser(fixture.Url) { Password = "not the password", Authenticator = owner.Authenticator };
        var code = owner.Authenticator.GetNextCode();
        (await owner.SignInAsync("sam", code.Insert(3, " "))).Status.ShouldBe(303);

        string[] wrongCodes = [code, "0" + code, "", owner.Authenticator.GetCode(AuthenticatorApp.CurrentStep - 3)];
        var failures = await Task.WhenAll(
            [.. wrongCodes.Select(wrong => other.SignInAsync("sam", wrong)), other.SignInAsync("nobody", code), forgetful.SignInAsync("sam")]);
        await fixture.Host.ExecuteSqlAsync("UPDATE user_accounts SET disabled_at = now() WHERE user_name = 'sam'");
        var disabled = await other.SignInAsync("sam");

        failures.Append(disabled).Select(r => r.Expect(403).Problem).Distinct().ShouldHaveSingleItem();
        (await owner.GetConsoleTokenAsync()).ShouldBeNull();
        (await owner.GetAsync("/auth/session")).Json.GetProperty("account_disabled").GetBoolean().ShouldBeTrue();
        (await other.GetAsync("/auth/session")).Json.TryGetProperty("account_disabled", out _).ShouldBeFalse("only a signed-in browser is told");
        (await ReadAuditAsync("sam")).Split(", ").Count(entry => entry == "user.sign_in unauthorized").ShouldBe(6);
    }

    [Fact]
    public async Task SignIn_StrangerReachesTheLimit_OwnerStillSignsIn()
    {
        using var owner = await fixture.EnrollAsync("olga");
        using var stranger = new AccountBrowser(fixture.Url) { Password = "not the password" };
        using var newBrowser = owner.OpenAnother();
        newBrowser.Headers["X-Forwarded-For"] = "192.0.2.1";

        var attempts = await Task.WhenAll(Enumerable.Range(0, PasswordVerifier.MaxFailures + 2).Select(_ => stranger.SignInAsync("olga", "000000")));

        attempts.Count(r => r.Status == 429).ShouldBe(2);
        (await owner.SignInAsync("olga")).Status.ShouldBe(303);
        (await newBrowser.SignInAsync("olga")).Status.ShouldBe(303);
        await fixture.Host.ExecuteSqlAsync("UPDATE user_attempts SET expires_at = now()");
        (await stranger.SignInAsync("olga", "000000")).Status.ShouldBe(403);
    }

    [Fact]
    public async Task SignIn_TooManyWrongCodes_RefusesNewBrowsersAtAnyAddress()
    {
        using var owner = await fixture.EnrollAsync("gus");
        using var other = owner.OpenAnother();
        await Task.WhenAll(Enumerable.Range(0, PasswordVerifier.MaxFailures).Select(_ => other.SignInAsync("gus", "wrong")));
        other.Headers["X-Forwarded-For"] = "192.0.2.2";

        (await other.SignInAsync("gus")).Status.ShouldBe(403);
        (await owner.SignInAsync("gus")).Status.ShouldBe(303);
    }

    [Fact]
    public async Task PasswordChange_AfterFreshSignIn_EndsOtherSignInsAndKeepsTheAuthenticator()
    {
        using var browser = await fixture.EnrollAsync("paula");
        var cliTokens = await (await OAuthTestClient.DiscoverAsync(browser)).LogInAsync();
        var form = (await browser.ConfirmAsync(ChangeUrl)).Expect(200);
        browser.Password = "zwölf neue Wörter 🐐";

        (await browser.PostAsync("/auth/enroll", ("ticket", form.Ticket), ("password", browser.Password))).Status.ShouldBe(303);

        (await browser.PostAsync("/auth/enroll", ("ticket", form.Ticket), ("password", "yet another phrase"))).Status.ShouldBe(403);
        (await fixture.GetCallerAsync(cliTokens["access_token"])).Status.ShouldBe(401);
        (await browser.ConfirmAsync("/auth/account?change=remove-password")).Status.ShouldBe(409);
    }

    [Fact]
    public async Task FreshSignIn_OtherPurposeOrOnlyACookie_IsRefused()
    {
        using var browser = await fixture.EnrollAsync("fred");
        var token = await browser.GetConsoleTokenAsync();
        const string signOutUrl = "/auth/account?change=sign-out";
        var ticket = (await browser.GetAsync(signOutUrl)).Ticket;
        (string, string)[] fields = [("ticket", ticket), ("password", browser.Password), ("code", browser.Authenticator.GetNextCode())];

        (await browser.PostAsync(signOutUrl, ("ticket", ticket))).Status.ShouldBe(403);
        (await browser.PostAsync(ChangeUrl, fields)).Status.ShouldBe(403);
        (await browser.PostAsync(signOutUrl, fields)).Status.ShouldBe(303);
        (await browser.PostAsync(signOutUrl, fields)).Status.ShouldBe(403);
        (await fixture.GetCallerAsync(token)).Status.ShouldBe(401);
    }

    [Fact]
    public async Task Forms_MalformedOrFromAnotherOrigin_AreRefused()
    {
        using var browser = await fixture.EnrollAsync("mel");
        var page = await browser.GetAsync("/auth/sign-in");

        page.Headers.ShouldContain("no-store");
        page.Headers.ShouldContain("frame-ancestors 'none'");
        (await browser.ConfirmAsync("/auth/sign-in?return=//other.invalid/", "mel")).Location!.Host.ShouldBe("127.0.0.1");
        (await browser.SignInAsync("m\0l", "1")).Status.ShouldBe(400);
        (await browser.PostAsync("/auth/sign-in", ("ticket", "%"))).Status.ShouldBe(403);
        (await browser.PostAsync("/auth/sign-in", ("ticket", page.Ticket), ("credential", "{"))).Status.ShouldBe(403);
        (await browser.SendAsync(HttpMethod.Post, "/auth/sign-in", new StringContent("{}"))).Status.ShouldBe(415);
        browser.Headers["Origin"] = "http://127.0.0.1:1";
        (await browser.SignInAsync("mel")).Status.ShouldBe(403);
        browser.Headers.Clear();
        (await browser.SignInAsync("mel")).Status.ShouldBe(403);
    }

    private Task<string> ReadAuditAsync(string name) =>
        fixture.Host.QueryScalarAsync($"SELECT string_agg(action || ' ' || outcome, ', ' ORDER BY audit_id) FROM audit_log WHERE object = '{name}'");
}
