using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Scenarios;
using Cavra.Actors.Testing;
using Npgsql;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>
/// Approves every request through the API, whichever interface has made it. It watches the server's table of approvals, because the API's
/// change stream is delayed by 200 ms, and polling the API would slow the server.
/// </summary>
internal sealed class ImmediateApprover : IAsyncDisposable
{
    private const int GrantSeconds = 3600;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _first;
    private readonly HttpClient _second;

    internal ImmediateApprover(RunningInstallation installation)
    {
        _first = installation.CreateClient("approver");
        _second = installation.CreateClient("approver2");
        Failure = WatchAsync(BenchDatabase.BuildOwnerConnectionString(installation.Dev.Database), _stop.Token);
    }

    /// <summary>Fails if a request could not be approved, so that its call does not wait in vain.</summary>
    internal Task Failure { get; }

    internal long LastApprovedRun { get; private set; }

    /// <summary>Throws unless a run after <paramref name="earlierRun"/> was approved, and has saved what it changed.</summary>
    internal async Task EnsureUndoableAsync(long earlierRun, CancellationToken cancellationToken)
    {
        if (LastApprovedRun == earlierRun)
            throw new InvalidOperationException("the change ran without an approval");

        var run = await _first.GetFromJsonAsync<JsonNode>($"/api/v1/executions/{LastApprovedRun}?view=brief", cancellationToken);
        if (run!["undoable_until"] is null)
            throw new InvalidOperationException($"run {LastApprovedRun} is {run["state"]}, and cannot be undone");
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Failure.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        _first.Dispose();
        _second.Dispose();
    }

    private async Task WatchAsync(string connectionString, CancellationToken cancellationToken)
    {
        await using var database = NpgsqlDataSource.Create(connectionString);
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var findRun = new NpgsqlCommand("SELECT max(session_id) FROM approval_tasks WHERE undecided", connection);
        using var timer = new PeriodicTimer(PollInterval);
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (await findRun.ExecuteScalarAsync(cancellationToken) is long run)
                await ApproveAsync(run, cancellationToken);
        }
    }

    private async Task ApproveAsync(long run, CancellationToken cancellationToken)
    {
        var page = await _first.GetFromJsonAsync<JsonNode>($"/api/v1/approvals?session_id={run}&view=brief&steps=false", cancellationToken);
        foreach (var request in page!["items"]!.AsArray())
        {
            var vote = new JsonObject { ["step_number"] = (int)request!["step_numbers"]![0]!, ["approved"] = true };
            if (request["grant_scope"] is not null)
                vote["grant_seconds"] = GrantSeconds;

            // The call can end before the vote's response arrives.
            LastApprovedRun = run;
            var needsTwo = ((string)request["quorum"]!).StartsWith('2');
            foreach (var approver in needsTwo ? [_first, _second] : new[] { _first })
                await ApiClient.SendAsync(approver, $"/api/v1/executions/{run}/approve?view=brief", vote, cancellationToken);
        }
    }
}
