using System.Net;
using System.Net.Http.Json;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>PostgreSQL accepts connections but does not answer, because all of its processes are stopped.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class FrozenDatabaseTests(DefaultInstallationFixture fixture)
{
    private static readonly Uri Executions = new("/api/v1/executions", UriKind.Relative);

    [Fact]
    public async Task F01_Api_DatabaseFrozen_Returns503WithRetryAfter()
    {
        var installation = fixture.Processes;
        var client = fixture.Client;
        await client.PutRunbookAsync("rb-frozen", "runbook_id: rb-frozen\ntitle: Frozen\nsteps: [{name: Look, command: [uptime], confidence_score: 0.99}]");
        await client.WaitForEndAsync(await client.StartSessionAsync("BEFORE", "rb-frozen", "dev-flex"));
        using var http = installation.CreateClient();
        http.Timeout = TimeSpan.FromSeconds(20);

        var postmaster = installation.PostmasterPid;
        postmaster.ShouldBePositive();
        RunningInstallation.SendSignal(postmaster, "STOP");
        var children = (await File.ReadAllTextAsync($"/proc/{postmaster}/task/{postmaster}/children"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).ToList();
        try
        {
            foreach (var child in children) RunningInstallation.SendSignal(child, "STOP");
            var responses = await Task.WhenAll(Enumerable.Range(0, 12)
                .Select(n => http.PostAsJsonAsync(Executions, RetryingSessionClient.BuildCreateRequest($"FROZEN-{n}", "rb-frozen")))
                .Append(http.GetAsync(Executions))
                .Append(http.GetAsync(new Uri("/api/v1/approvals", UriKind.Relative))));

            responses.ShouldAllBe(response => response.StatusCode == HttpStatusCode.ServiceUnavailable && response.Headers.RetryAfter != null);
        }
        finally
        {
            foreach (var process in children.Append(postmaster)) RunningInstallation.SendSignal(process, "CONT");
        }

        var events = await client.WaitForEndAsync(await client.StartSessionAsync("AFTER", "rb-frozen", "dev-flex"));
        events[^1]["event"]!.ToString().ShouldBe("session.completed");
    }
}
