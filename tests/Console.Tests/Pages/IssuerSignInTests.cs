using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>A person signs in at an issuer whose access tokens are good for seconds, and works on.</summary>
[Collection(BrowserCollection.Name)]
public sealed class IssuerSignInTests(Chromium browser)
{
    [Fact]
    public async Task TokensThatEnd_DisturbNobody_AndSigningOutIsSaidToBeHalfDone()
    {
        await using var issuer = await IssuerStandIn.Start();
        issuer.AccessTokenLasts = TimeSpan.FromSeconds(8);
        await using var installation = await RunningInstallation.Start(workers: 0, new Dictionary<string, string>
        {
            ["CAVRA_JWKS"] = issuer.Address + "/jwks",
            ["CAVRA_ISSUER"] = issuer.Address,
            ["CAVRA_CONSOLE__CLIENT_ID"] = "cavra-console",
        });
        await using var person = await browser.Open(new Uri(installation.Dev.Console));
        // The way to the issuer and back, and what the page is refused while its token is over.
        person.Expected = complaint => complaint.Contains(issuer.Address, StringComparison.Ordinal)
            || complaint.Contains("401", StringComparison.Ordinal);
        var navigation = person.Page.GetByRole(AriaRole.Navigation, new() { Name = "Main" });
        await person.Page.GotoAsync("/workers");
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).ClickAsync();
        await navigation.WaitForAsync();
        new Uri(person.Page.Url).AbsolutePath.ShouldBe("/workers");

        await navigation.EvaluateAsync("shown => { shown.dataset.first = 'yes' }");
        for (var renewal = 0; renewal < 2; renewal++) await issuer.Renewed(Person.Patience);
        // The very page that was there: it was never taken away.
        (await navigation.GetAttributeAsync("data-first")).ShouldBe("yes");

        issuer.IsAway = true;
        await person.Page.GetByText("Cannot reach the identity provider.").WaitForAsync();
        issuer.IsAway = false;
        await navigation.WaitForAsync();

        await person.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign out of the identity provider" }).ClickAsync();
        await person.Page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).WaitForAsync();
        issuer.SignOuts.ShouldBe(1);
    }
}
