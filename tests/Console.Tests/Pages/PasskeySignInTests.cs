using System.Diagnostics;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Postgres;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Pages;

/// <summary>Uses a built-in account with Chromium's virtual authenticator and the real CLI.</summary>
[Collection(BrowserCollection.Name)]
public sealed class PasskeySignInTests(ChromiumFixture browser)
{
    private const string Name = "ada@example.com";
    private const string Password = "correct horse battery staple";

    [Fact]
    public async Task Invitation_AcceptedWithPasskey_SignsInToConsoleAndCli()
    {
        var url = new Uri($"http://localhost:{NginxServer.FindFreePort()}");
        await using var database = await TestDatabase.CreateAsync();
        await database.ExecuteAsync($$"""
            INSERT INTO user_accounts (id, tenant_id, user_name, roles, groups, created_at, security_stamp)
            VALUES ('1', 'main', '{{Name}}', '{operator}', '{}', now(), 'stamp');
            INSERT INTO user_invitations VALUES (encode(sha256('invited'), 'hex'), '1', now() + interval '1 day')
            """);
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, new Dictionary<string, string>
        {
            ["CAVRA_DATABASE"] = database.OwnerConnectionString,
            ["CAVRA_BUILT_IN_ACCOUNTS"] = "true",
            ["CAVRA_ADMIN_TENANT"] = "main",
            ["CAVRA_PUBLIC_URL"] = url.AbsoluteUri,
            ["CAVRA_API_PORT"] = $"{url.Port}",
        });
        await using var person = await browser.OpenContextAsync(url);
        // Expect the CLI's loopback address, the refusal of the removed passkey, and API requests that a sign-out overtakes.
        person.IsExpectedError = error => error.Contains("//127.0.0.1:", StringComparison.Ordinal)
            || error.Contains("of 403", StringComparison.Ordinal)
            || (error.Contains("of 401", StringComparison.Ordinal) && error.Contains("/api/v1/", StringComparison.Ordinal));
        var page = person.Page;
        List<string> problems = [];
        await AddAuthenticatorAsync(page);
        // With some password managers, this method throws.
        await page.AddInitScriptAsync("PublicKeyCredential.prototype.toJSON = () => { throw new TypeError('Illegal invocation') }");

        await page.GotoAsync("/auth/invite#invited");
        await CheckPageAsync("Choose how to sign in");
        await ClickAsync("Create a passkey");
        await ClickAsync("Sign out");
        await page.GetByText("Sign in with your Cavra account").WaitForAsync();

        await LogInWithCliAsync(installation, url, "--device", async link =>
        {
            await page.GotoAsync(link);
            await CheckPageAsync("Sign in");
            var signIn = await page.RunAndWaitForRequestAsync(() => ClickAsync("Sign in with a passkey"), request => request.Method == "POST");
            await CheckPageAsync("Log in to the CLI");
            await ClickAsync("Allow");

            // Synced passkeys have no counter, so the used challenge alone must prevent a repetition.
            await database.ExecuteAsync("""UPDATE user_passkeys SET data = data || '{"SignCount": 0}'""");
            using var other = new AccountBrowser(url.AbsoluteUri);
            using var form = new StringContent(signIn.PostData!, null, "application/x-www-form-urlencoded");
            (await other.SendAsync(HttpMethod.Post, signIn.Url, form)).Expect(403).Problem.ShouldMention("passkey");
        });
        await LogInWithCliAsync(installation, url, "--browser", async link =>
        {
            await page.GotoAsync(link);
            await ClickAsync("Allow");
        });

        await page.GotoAsync("/workers");
        await person.WaitUntilLoadedAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "Signed in");
        await ClickAsync("Your account");
        await ClickAsync("Change how you sign in");
        await ClickAsync("Confirm with a passkey");
        var app = new AuthenticatorApp(await page.Locator("#secret").InnerTextAsync());
        await SubmitPasswordAsync("Save password");
        await CheckPageAsync("Your account");
        await page.Locator("li", new() { HasText = "Passkey" }).GetByText("Remove").ClickAsync();
        await ClickAsync("Confirm with a passkey");
        await page.GetByText("Your change was saved.").WaitForAsync();

        await page.GotoAsync("/workers");
        await ClickAsync("Sign out");
        await ClickAsync("Sign in with your Cavra account");
        await ClickAsync("Sign in with a passkey");
        await page.GetByText("This passkey was not accepted.").WaitForAsync();
        await page.GetByLabel("Email or user name").FillAsync(Name);
        await SubmitPasswordAsync("Sign in");
        await person.WaitUntilLoadedAsync();
        new Uri(page.Url).AbsolutePath.ShouldBe("/workers");
        problems.ShouldBeEmpty();

        await database.ExecuteAsync("UPDATE user_accounts SET disabled_at = now()");
        await page.ReloadAsync();
        await page.GetByText("an admin disabled your account").WaitForAsync();
        await PageQualityChecker.SaveScreenshotAsync(page, "Disabled");

        Task ClickAsync(string text) => page.Locator(".button").GetByText(text, new() { Exact = true }).ClickAsync();

        async Task SubmitPasswordAsync(string button)
        {
            await page.GetByLabel("Password").FillAsync(Password);
            await page.GetByLabel("One-time code").FillAsync(app.GetNextCode());
            await ClickAsync(button);
        }

        async Task CheckPageAsync(string title)
        {
            await page.GetByRole(AriaRole.Heading, new() { Name = title, Exact = true }).WaitForAsync();
            if (!NightlyRun.IsActive) return;
            problems.AddRange(await PageQualityChecker.FindProblemsAsync(person, title));
        }
    }

    private static async Task AddAuthenticatorAsync(IPage page)
    {
        var debugger = await page.Context.NewCDPSessionAsync(page);
        await debugger.SendAsync("WebAuthn.enable");
        await debugger.SendAsync("WebAuthn.addVirtualAuthenticator", new()
        {
            ["options"] = new { protocol = "ctap2", transport = "internal", hasResidentKey = true, hasUserVerification = true, isUserVerified = true },
        });
    }

    private static async Task LogInWithCliAsync(RunningInstallation installation, Uri url, string flow, Func<string, Task> confirm)
    {
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        using var cli = Process.Start(new ProcessStartInfo("dotnet", [program, "login", url.AbsoluteUri, flow])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["XDG_CONFIG_HOME"] = Path.Combine(installation.Data.Root, "cli"), ["BROWSER"] = "true" },
        })!;
        try
        {
            var line = "";
            while (!line.StartsWith("  http", StringComparison.Ordinal))
                line = (await cli.StandardError.ReadLineAsync().WaitAsync(BrowserUser.WaitTimeout)).ShouldNotBeNull(line);
            await confirm(line.Trim());
            var output = await cli.StandardOutput.ReadToEndAsync().WaitAsync(BrowserUser.WaitTimeout);
            output.ShouldContain(Name, customMessage: await cli.StandardError.ReadToEndAsync());
        }
        finally
        {
            cli.Kill();
        }
    }
}
