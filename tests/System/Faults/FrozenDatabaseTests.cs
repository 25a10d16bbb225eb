using System.Net;
using System.Net.Http.Json;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Faults;

/// <summary>PostgreSQL accepts connections but does not answer, because all of its processes are stopped.</summary>
[Trait("Tier", "Slow")]
public sealed class FrozenDatabaseTests
{
    private static readonly Uri Executions = new("/api/v1/executions", UriKind.Relative);

    [Fact]
    public async Task F01_DatabaseFrozen_EveryRequestGets503WithRetryAfter_AndWorkResumesAfterwards()
    {
        await using var installation = await RunningInstallation.Start(
            workers: 0, new Dictionary<string, string> { ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamples });
        using var client = new SessionClient(installation);
        await client.Put("rb-frozen", "runbook_id: rb-frozen\ntitle: Frozen\nsteps: [{name: Look, command: [uptime], confidence_score: 0.99}]");
        await client.Start("BEFORE", "rb-frozen", "dev-flex");
        using var http = installation.Client();
        http.Timeout = TimeSpan.FromSeconds(20);

        var postmaster = installation.Postmaster;
        postmaster.ShouldBePositive();
        RunningInstallation.Signal(postmaster, "STOP");
        var children = (await File.ReadAllTextAsync($"/proc/{postmaster}/task/{postmaster}/children"))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).ToList();
        try
        {
            foreach (var child in children) RunningInstallation.Signal(child, "STOP");
            var answers = await Task.WhenAll(Enumerable.Range(0, 12)
                .Select(n => http.PostAsJsonAsync(Executions, SessionClient.Creation($"FROZEN-{n}", "rb-frozen")))
                .Append(http.GetAsync(Executions))
                .Append(http.GetAsync(new Uri("/api/v1/approvals", UriKind.Relative))));

            answers.ShouldAllBe(answer => answer.StatusCode == HttpStatusCode.ServiceUnavailable && answer.Headers.RetryAfter != null);
        }
        finally
        {
            foreach (var process in children.Append(postmaster)) RunningInstallation.Signal(process, "CONT");
        }

        (await client.Start("AFTER", "rb-frozen", "dev-flex")).ShouldBePositive();
    }
}
