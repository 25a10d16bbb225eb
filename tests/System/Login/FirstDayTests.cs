using System.Net;
using System.Web;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Login;

/// <summary>A server with one worker that accepts only tokens from a real OpenID provider.</summary>
public sealed class SingleSignOnFixture : IAsyncLifetime
{
    internal RealOpenIdProvider Provider { get; private set; } = null!;

    internal RunningInstallation Installation { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Provider = await RealOpenIdProvider.StartAsync();
        Installation = await RunningInstallation.StartAsync(workerCount: 1, Provider.CreateServerSettings());
    }

    public async ValueTask DisposeAsync()
    {
        await Installation.DisposeAsync();
        await Provider.DisposeAsync();
    }
}

/// <summary>Follows a new team that uses only the CLI. No one pastes a token, and the server is never restarted.</summary>
public sealed class FirstDayTests(SingleSignOnFixture fixture) : IClassFixture<SingleSignOnFixture>
{
    private const string Runbook = """
        runbook_id: rb-first-day
        title: Leave a greeting on a host
        environments: [dev]
        inputs:
          - {name: word, required: true, pattern: '[a-z]+'}
        steps:
          - {name: Greet, hosts: web-1, command: [echo, 'hello-{{inputs.word}}'], critical: true}
        """;

    // Shorter than the CLI's refresh margin, so that the next command refreshes the token.
    private static readonly TimeSpan ShortLifetime = TimeSpan.FromSeconds(6);
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));

    private string Server => fixture.Installation.Dev.Api;

    [SshHostsFact]
    public async Task NewTeam_FromLoginToLogs_NeedsNoPastedToken()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("web-1"));
        using var alice = new TeamMemberCli("alice");
        using var bob = new TeamMemberCli("bob");
        (await alice.LogInAsync([Server, "--browser"])).ShouldBe(0, alice.Output);
        (await bob.LogInAsync([Server])).ShouldBe(0, bob.Output);
        bob.Output.ShouldContain("Your one-time code is");
        (await alice.RunAsync("whoami")).ShouldMatch("user +alice\ntenant +acme\nroles +admin, operator");

        await alice.RunAsync("credential set cred-ssh --env dev", piped: await File.ReadAllBytesAsync(hosts.KeyFile));
        await alice.RunAsync($"host create web-1 --address {hosts["web-1"].Address} --user {hosts["web-1"].User} --env dev --key cred-ssh");
        await alice.RunAsync("host scan web-1 --yes");
        (await alice.RunAsync("host test web-1")).ShouldContain("Connected to web-1");
        await File.WriteAllTextAsync(Path.Combine(alice.Home, "first.yaml"), Runbook);
        await alice.RunAsync("runbook apply -f first.yaml");
        (await alice.RunAsync("run start rb-first-day --ticket DAY-1", typed: "team\n")).ShouldContain(Server + "/executions/");

        // Bob approves only after the server has closed Alice's event stream because her token expired.
        await LogInWithShortLifetimeAsync(alice);
        await fixture.Provider.SetTokenLifetimeAsync(ShortLifetime);
        var watch = alice.RunAsync("run watch DAY-1 --exit-status");
        await Poller.UntilAsync(() => watch.IsCompleted || alice.Output.Contains("is waiting for approval", StringComparison.Ordinal));
        await fixture.Provider.SetTokenLifetimeAsync(TimeSpan.FromHours(1));
        var (refreshes, _) = await fixture.Provider.CountRefreshesAsync();
        await Poller.UntilAsync(async () => watch.IsCompleted || (await fixture.Provider.CountRefreshesAsync()).Granted > refreshes);
        (await bob.RunAsync("approve", typed: "a\n")).ShouldContain("echo hello-team");

        (await watch).ShouldNotContain("connection lost");
        (await bob.RunAsync("run logs DAY-1 -f")).ShouldContain("==> step 1: Greet\nweb-1 | hello-team\n");
    }

    [Fact]
    public async Task Refresh_SeveralProcessesAtOnce_UsesRefreshTokenOnce()
    {
        using var carol = new TeamMemberCli("carol");
        await LogInWithShortLifetimeAsync(carol);
        var (granted, refused) = await fixture.Provider.CountRefreshesAsync();
        var program = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");

        var outputs = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => SetupProgramRunner.RunAsync(
            carol.Home, "env", "-u", "XDG_CONFIG_HOME", "-u", "CAVRA_API", "-u", "CAVRA_TOKEN", "-u", "CAVRA_DATA", "HOME=" + carol.Home, "dotnet", program, "whoami")));

        outputs.ShouldAllBe(output => output.Contains("carol", StringComparison.Ordinal));
        (await fixture.Provider.CountRefreshesAsync()).ShouldBe((granted + 1, refused));
    }

    [Fact]
    public async Task Login_RevokedOrLoggedOut_SaysToLogInAgain()
    {
        using var dave = new TeamMemberCli("dave");
        await LogInWithShortLifetimeAsync(dave);
        await fixture.Provider.RevokeLoginsAsync("dave");

        (await dave.TryRunAsync(["run", "list"])).ShouldBe(1);
        dave.Output.ShouldMention("expired ... `cavra login");

        await LogInWithShortLifetimeAsync(dave);
        var file = Path.Combine(dave.Home, ".config/cavra/contexts.json");
        var beforeLogout = await File.ReadAllTextAsync(file);
        (await dave.RunAsync("logout")).ShouldNotContain("warning");
        (await dave.TryRunAsync(["run", "list"])).ShouldBe(1);
        dave.Output.ShouldContain("you are not logged in");

        await File.WriteAllTextAsync(file, beforeLogout);
        (await dave.TryRunAsync(["run", "list"])).ShouldBe(1, "logging out must revoke the refresh token");
    }

    [Fact]
    public async Task BrowserLogin_StaleRedirectThenDeniedUser_ReportsProviderError()
    {
        using var stranger = new TeamMemberCli("stranger");

        var exitCode = await stranger.LogInAsync([Server, "--browser"], async url =>
        {
            using var http = new HttpClient();
            using var response = await http.GetAsync(new Uri(HttpUtility.ParseQueryString(url.Query)["redirect_uri"] + "?code=old&state=old"));
            response.StatusCode.ShouldBe(HttpStatusCode.NotFound);
        });

        exitCode.ShouldBe(1);
        stranger.Output.ShouldContain("the identity provider returned access_denied (unknown user)");
    }

    private async Task LogInWithShortLifetimeAsync(TeamMemberCli member)
    {
        await fixture.Provider.SetTokenLifetimeAsync(ShortLifetime);
        (await member.LogInAsync([Server, "--browser"])).ShouldBe(0, member.Output);
        await fixture.Provider.SetTokenLifetimeAsync(TimeSpan.FromHours(1));
    }
}
