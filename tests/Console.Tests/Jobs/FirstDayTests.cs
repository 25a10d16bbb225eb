using System.Diagnostics;
using Cavra.Actors.ConsoleTests.Browser;
using Cavra.Actors.ConsoleTests.Pages;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Microsoft.Playwright;

namespace Cavra.Actors.ConsoleTests.Jobs;

/// <summary>
/// Walks through a new team's first day in the browser, with a real OpenID provider, worker and SSH host. The run starts from the CLI.
/// No step uses a pasted token or restarts the server.
/// </summary>
[Collection(ConsoleCollection.Name)]
public sealed class FirstDayTests(ConsoleFixture fixture)
{
    private const string Runbook = """
        runbook_id: rb-first
        title: Greet from the host
        tags: [onboarding]
        environments: [dev]
        steps:
          - {name: Greet, hosts: web-1, command: [/bin/echo, hello from the host], critical: true}
        """;

    private static readonly string[] WorkerFiles = ["worker.key", "worker.crt", "ca.crt"];
    private static readonly string[] UnsetVariables = ["XDG_CONFIG_HOME", "CAVRA_API", "CAVRA_TOKEN", "CAVRA_DATA", "CAVRA_CONTEXT"];

    [SshHostsFact]
    public async Task NewTeam_SetsUpAndRunsFirstRunbook_InTheConsole()
    {
        await using var provider = await RealOpenIdProvider.StartAsync();
        var settings = provider.CreateServerSettings();
        settings["CAVRA_API__WORKER_ENROLLMENT"] = "true";
        settings["CAVRA_CONSOLE__TICKET_URL"] = "https://tickets.example/browse/{ticket}";
        await using var installation = await RunningInstallation.StartAsync(workerCount: 0, settings);
        await using var alice = await SignInAsync(installation, provider, "alice");
        await using var bob = await SignInAsync(installation, provider, "bob");

        await EnrollWorkerAsync(alice.Page, installation);
        await AddHostAsync(alice, fixture.Hosts!);
        await ClickAsync(alice.Page, "Test connection");
        await alice.Page.GetByText("Connection successful").WaitForAsync();

        await alice.Page.GotoAsync("/runbooks/rb-new?edit=1");
        await alice.Page.GetByLabel("Runbook source").SetEditorTextAsync(Runbook);
        await ClickAsync(alice.Page, "Save new version");
        await alice.Page.GetByRole(AriaRole.Heading, new() { Name = "Greet from the host" }).WaitForAsync();
        var run = await StartRunFromCliAsync(installation, "alice");
        await alice.Page.GotoAsync($"/executions/{run}");
        await alice.WaitForStateAsync("Waiting for approval");
        await alice.Page.Locator("header a.ticket-link").ClickAsync();
        await alice.Page.Locator("a[href='https://tickets.example/browse/OPS-1']").WaitForAsync();
        await alice.Page.GotoAsync($"/executions/{run}");
        await alice.WaitForStateAsync("Waiting for approval");
        (await alice.Page.GetByText("Switch to").CountAsync()).ShouldBe(0, "only a development instance offers other identities");

        await bob.Page.GotoAsync($"/executions/{run}");
        await ClickAsync(bob.Page, "Approve");
        await alice.WaitForStateAsync("Completed");
        await alice.OutputRows.GetByText("hello from the host").First.WaitForAsync();

        await alice.Page.GotoAsync("/audit?tab=report&show=all");
        await alice.Page.GetByRole(AriaRole.Region, new() { Name = $"Run {run}", Exact = true }).GetByText("Succeeded on web-1").WaitForAsync();
        await alice.Page.GotoAsync("/hosts");
        await alice.Page.Locator("[data-host=web-1]").GetByText("Succeeded").WaitForAsync();
        await alice.Page.GotoAsync("/runbooks?tag=onboarding");
        await alice.Page.Locator("[data-runbook=rb-first]").GetByText("100%").WaitForAsync();
        await alice.Page.GotoAsync("/credentials?id=deploy-key");
        await alice.Page.GetByRole(AriaRole.Region, new() { Name = "Used by" }).GetByText("web-1").WaitForAsync();
        await alice.Page.GetByText($"Run {run}, step 1").WaitForAsync();
        (await PageQualityChecker.FindProblemsAsync(alice, "console-credential")).ShouldBeEmpty();
    }

    private static Task ClickAsync(IPage page, string button) => page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();

    /// <summary>Logs in with the CLI, starts the runbook, and returns the run's ID.</summary>
    private static async Task<long> StartRunFromCliAsync(RunningInstallation installation, string user)
    {
        var home = Directory.CreateTempSubdirectory("cavra-home-");
        using var timeout = new CancellationTokenSource(BrowserUser.WaitTimeout);
        try
        {
            using var login = StartCli(home.FullName, "login", installation.Dev.Api, "--browser");
            await using var killLogin = timeout.Token.Register(login.Kill);
            while (await login.StandardError.ReadLineAsync(timeout.Token) is { } line)
            {
                if (line.StartsWith("  http://", StringComparison.Ordinal)) await RealOpenIdProvider.SignInAsync(line.Trim(), user);
            }

            await login.WaitForExitAsync(timeout.Token);
            login.ExitCode.ShouldBe(0);
            using var start = StartCli(home.FullName, "run", "start", "rb-first", "--ticket", "OPS-1", "-o", "json");
            var output = await start.StandardOutput.ReadToEndAsync(timeout.Token);
            output.ShouldNotBeEmpty(await start.StandardError.ReadToEndAsync(timeout.Token));
            return JsonElement.Parse(output).GetProperty("session_id").GetInt64();
        }
        finally
        {
            home.Delete(recursive: true);
        }
    }

    private static Process StartCli(string home, params string[] arguments)
    {
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");
        var startInfo = new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            UseShellExecute = false,
            WorkingDirectory = home,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["HOME"] = home, ["BROWSER"] = "true" },
        };
        foreach (var name in UnsetVariables) startInfo.Environment.Remove(name);
        return Process.Start(startInfo)!;
    }

    private static async Task EnrollWorkerAsync(IPage page, RunningInstallation installation)
    {
        await ClickAsync(page, "Enroll worker");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("first-worker");
        await ClickAsync(page, "Create certificate");
        foreach (var file in WorkerFiles)
        {
            var download = await page.RunAndWaitForDownloadAsync(() => ClickAsync(page, file));
            var path = Path.Combine(installation.Data.GetWorkerDirectory("first-worker"), file);
            await download.SaveAsAsync(path);
            File.SetUnixFileMode(path, UnixFileMode.UserRead);
        }

        var command = (await page.Locator("dialog .command").InnerTextAsync()).Split(' ');
        installation.WorkerUrlOverrides["first-worker"] = command[Array.IndexOf(command, "--api") + 1];
        installation.StartWorker("first-worker");
        await ClickAsync(page, "Done");
        await page.Locator("[data-worker=first-worker]").WaitForAsync();
    }

    private static async Task AddHostAsync(BrowserUser admin, SshHostFixture hosts)
    {
        var (page, host) = (admin.Page, hosts.All[0]);
        await page.GotoAsync("/hosts");
        await ClickAsync(page, "Add host");
        await page.GetByLabel("Name", new() { Exact = true }).FillAsync("web-1");
        await page.GetByLabel("Address (optional)").FillAsync(host.Address);
        await page.GetByLabel("User", new() { Exact = true }).FillAsync(host.User);

        await ClickAsync(page, "New");
        var credential = page.GetByRole(AriaRole.Dialog, new() { Name = "Add credential" });
        await credential.GetByLabel("ID", new() { Exact = true }).FillAsync("deploy-key");
        // A pasted key often lacks its final line break.
        await credential.GetByLabel("Value", new() { Exact = true }).FillAsync((await File.ReadAllTextAsync(hosts.KeyFile)).TrimEnd());
        await credential.GetByRole(AriaRole.Button, new() { Name = "Add", Exact = true }).ClickAsync();
        await credential.WaitForAsync(new() { State = WaitForSelectorState.Detached });
        (await page.GetByLabel("SSH key", new() { Exact = true }).InputValueAsync()).ShouldBe("deploy-key");
        await ClickAsync(page, "Add");

        await ClickAsync(page, "Fetch host keys");
        await page.GetByLabel("Fingerprints").GetByText(Cavra.Actors.Hosts.InventoryHost.ComputeKeyFingerprint(host.HostKey)).WaitForAsync();
        await ClickAsync(page, "Trust these keys");
    }

    private async Task<BrowserUser> SignInAsync(RunningInstallation installation, RealOpenIdProvider provider, string name)
    {
        var user = await fixture.OpenOtherInstanceAsync(new Uri(installation.Dev.Console));
        // Expect the provider's pages, and the 404 for the runbook that does not exist yet.
        user.IsExpectedError = error => error.Contains(provider.Issuer, StringComparison.Ordinal)
            || EditorDraftTests.IsAboutNewRunbook(error);
        await user.Page.GotoAsync("/workers");
        await user.Page.GetByRole(AriaRole.Link, new() { Name = "Sign in with" }).ClickAsync();
        await user.Page.GetByLabel("Username").FillAsync(name);
        await ClickAsync(user.Page, "Sign in");
        await user.Page.GetByRole(AriaRole.Heading, new() { Name = "Workers", Exact = true }).WaitForAsync();
        return user;
    }
}
