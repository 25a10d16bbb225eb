using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Approvals;

/// <summary>Two teams under a policy with read grants, and a worker that the test controls.</summary>
internal sealed class GrantScenario(TwoTeams teams, TestWorker worker) : IAsyncDisposable
{
    public const string Setting = "settings: {read_grant_scope: command, privileged_previews: approval, unknown_changes: two_approvals}\n";

    public const string Policy = "preset: team\n" + Setting;

    public const string Read = "sudo ls /srv";

    public TwoTeams Teams => teams;

    public TestWorker Worker => worker;

    public TestApiClient Approver { get; } = teams.Tenant.CreateClient("anna", "approver", "payments");

    public static async Task<GrantScenario> CreateAsync(TestTenant tenant, string policy = Policy)
    {
        var teams = await TwoTeams.CreateAsync(tenant, policy);
        return new(teams, await TestWorker.ConnectAsync(tenant.Host, "w-" + tenant.Name, tenant.Name, hasSsh: true));
    }

    public ValueTask DisposeAsync() => worker.DisposeAsync();

    public Task<long> StartAsync(string command = Read, string hosts = "pay-1", TestApiClient? client = null) =>
        StartRequestAsync(new { command, hosts = hosts.Split(' '), ticket_id = MarkedTeam.Ticket, reason = "a test" }, client);

    public async Task<long> StartRequestAsync(object request, TestApiClient? client = null)
    {
        var response = await TwoTeams.Expect((client ?? teams.Member).PostAsync("/api/v1/commands", request));
        await worker.AcceptNextAssignmentAsync();
        return response["session_id"].GetInt64();
    }

    public async Task<TestApiResponse> VoteAsync(long run, int? seconds, TestApiClient? client = null)
    {
        await Approver.WaitForStateAsync(run, "waiting_for_approval");
        var vote = new { step_number = 1, approved = true, grant_seconds = seconds };
        return await (client ?? Approver).PostAsync($"/api/v1/executions/{run}/approve", vote);
    }

    /// <summary>Approves and completes a first read, and returns its grant's ID.</summary>
    public async Task<string> GrantAsync(int seconds = 3600)
    {
        var run = await StartAsync();
        var response = await TwoTeams.Expect(VoteAsync(run, seconds));
        await CompleteAsync(run);
        return response["approvals"][0].GetProperty("grant_id").ToString();
    }

    public Task<TestApiResponse> RevokeAsync(string id, TestApiClient? client = null) =>
        (client ?? teams.Lead).PostAsync($"/api/v1/grants/{id}/revoke", new { });

    public async Task<JsonElement> CompleteAsync(long run, string? host = "pay-1")
    {
        await FinishAsync(await worker.ReceiveFrameAsync("session.command"), host);
        return await Approver.WaitForStateAsync(run, "completed");
    }

    public async Task FinishAsync(JsonObject command, string? host = "pay-1")
    {
        await worker.SendStepStartedAsync(command);
        var output = TestWorker.CreateOutputFrame(command, 1, MarkedTeam.RunMarker + "\n");
        var result = TestWorker.CreateResultFrame(command, lastStreamSeq: 1);
        if (host is not null)
        {
            output["host"] = host;
            result["hosts"] = JsonSerializer.SerializeToNode(new[] { new { host, state = "succeeded", outcome = "succeeded" } });
        }

        await worker.SendFramesAsync(output, result);
    }

    public async Task ShouldAskAsync(long run) =>
        (await Approver.WaitForStateAsync(run, "waiting_for_approval", "executing")).GetProperty("state").ToString().ShouldBe("waiting_for_approval");
}
