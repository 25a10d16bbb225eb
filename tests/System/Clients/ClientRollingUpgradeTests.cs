using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Clients;

/// <summary>Tests this version's .NET client against a server that has not been upgraded yet. <c>.ci/upgrade</c> runs it.</summary>
public sealed class ClientRollingUpgradeTests
{
    [Fact]
    public async Task Client_AgainstFormerRelease_StartsFollowsAndListsRuns()
    {
        var programs = Environment.GetEnvironmentVariable("CAVRA_FORMER");
        Assert.SkipWhen(programs is null, "needs the binaries of an earlier release: run .ci/upgrade COMMIT");
        await using var installation = await RunningInstallation.StartAsync(programs, Directory.CreateTempSubdirectory("cavra-").FullName, 1, 1);
        using var client = new CavraClient(new Uri(installation.Dev.Api), installation.Dev.Tokens["operator"]);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var request = new ExecutionRequest { RunbookId = "rb-check-worker", TicketId = "CLIENT-1", EnvironmentProfile = "dev-flex" };

        var run = await client.Executions.PostAsync(request, new() { IdempotencyKey = "once" }, timeout.Token);
        var repeated = await client.Executions.PostAsync(request, new() { IdempotencyKey = "once" }, timeout.Token);
        var events = await client.Executions[run.SessionId].WatchAsync(cancellationToken: timeout.Token).ToListAsync();
        var runbooks = await client.Runbooks.ListAsync(new() { Limit = 5 }, timeout.Token).ToListAsync();
        var error = await Should.ThrowAsync<ApiProblemException>(client.Runbooks["rb-missing"].GetAsync(timeout.Token));

        repeated.SessionId.ShouldBe(run.SessionId);
        events[^1].Payload.To.ShouldBe(SessionStateValues.Completed);
        runbooks.Count.ShouldBeGreaterThan(5);
        runbooks.Select(runbook => runbook.RunbookId).ShouldBeUnique();
        error.Code.ShouldBe("runbook_not_found");
    }
}
