using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>
/// Verifies that a user can keep working after signing in with an identity provider whose access tokens expire within seconds.
/// </summary>
[Collection(BrowserCollection.Name)]
public sealed class ConsoleIssuerSignInTests(ChromiumFixture browser)
{
    [Fact]
    public async Task SignIn_ShortLivedTokens_AreRenewedWithoutInterruption()
    {
        await using var issuer = await OidcIssuerStandIn.StartAsync();
        issuer.AccessTokenLifetime = TimeSpan.FromSeconds(8);
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, new Dictionary<string, string>
        {
            ["CAVRA_JWKS"] = issuer.Address + "/jwks",
            ["CAVRA_ISSUER"] = issuer.Address,
            ["CAVRA_CONSOLE__CLIENT_ID"] = "cavra-console",
        });
        await using var person = await browser.OpenContextAsync(new Uri(installation.Dev.Console));
        // Expect the requests to the identity provider, and the 401 responses while the token is expired.
        person.IsExpectedError = error => error.Contains(issuer.Address, StringComparison.Ordinal)
            || error.Contains("401", StringComparison.Ordinal);
        var navigation = person.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" });
        await person.Page.GotoAsync("/workers");
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).ClickAsync();
        await navigation.WaitForAsync();
        new Uri(person.Page.Url).AbsolutePath.ShouldBe("/workers");

        await navigation.EvaluateAsync("shown => { shown.dataset.first = 'yes' }");
        for (var renewal = 0; renewal < 2; renewal++) await issuer.WaitForRefreshAsync(BrowserUser.WaitTimeout);
        // The marker is still present, so the page was never unmounted or reloaded.
        (await navigation.GetAttributeAsync("data-first")).ShouldBe("yes");

        issuer.IsUnavailable = true;
        await person.Page.GetByText("Cannot reach the identity provider.").WaitForAsync();
        issuer.IsUnavailable = false;
        await navigation.WaitForAsync();

        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign out of the identity provider" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        issuer.SignOutCount.ShouldBe(1);
    }
}
