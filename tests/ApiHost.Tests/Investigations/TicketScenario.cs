using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.ApiHost.Tests.Teams;

namespace Cavra.Actors.ApiHost.Tests.Investigations;

/// <summary>A ticket in prod under the team preset, with a worker that completes every command.</summary>
internal sealed class TicketScenario : IAsyncDisposable
{
    public const string Ticket = "INC-7";
    public const string Output = "502 Bad Gateway";

    private readonly TestWorker _worker;

    private TicketScenario(TestTenant tenant, TestWorker worker, string output)
    {
        Tenant = tenant;
        _worker = worker;
        _ = worker.CompleteAllCommandsAsync(_ => output + "\n");
    }

    public TestTenant Tenant { get; }

    public static async Task<TicketScenario> CreateAsync(ApiFixture fixture, string output = Output)
    {
        var tenant = fixture.CreateTenant();
        await tenant.IntroduceApproversAsync();
        await tenant.AcceptPolicyAsync("preset: team");
        return new(tenant, await TestWorker.ConnectAsync(tenant.Host, $"w-{tenant.Name}", tenant.Name), output);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    public static async Task<long> StartAsync(TestApiClient client, string path, object body) =>
        (await TwoTeams.Expect(client.PostAsync("/api/v1/" + path, body)))["session_id"].GetInt64();

    public async Task<long> ReadAsync(string command, string ticket = Ticket)
    {
        var run = await StartAsync(Tenant.Operator, "commands", new { command, ticket_id = ticket, environment = "prod" });
        await Tenant.Operator.WaitForStateAsync(run, "completed");
        return run;
    }

    public Task<long> RequestChangeAsync(string file, string? ticket = Ticket, TestApiClient? client = null) => StartAsync(
        client ?? Tenant.Operator, "commands",
        new { command = $"touch {file}", rollback = $"rm {file}", ticket_id = ticket, environment = "prod", reason = $"needs {file}" });

    /// <summary>Votes on the run's request, and waits until the run has completed or paused.</summary>
    public async Task<long> DecideAsync(long run, bool isApproved = true, string? notes = null)
    {
        await Tenant.Approver.WaitForEventAsync(run, "approval.notified");
        await TwoTeams.Expect(Tenant.Approver.PostAsync($"/api/v1/executions/{run}/approve", new { step_number = 1, approved = isApproved, notes }));
        await Tenant.Approver.WaitForStateAsync(run, isApproved ? "completed" : "paused");
        return run;
    }

    public async Task<string> FindInvestigationAsync(string ticket = Ticket) =>
        "investigations/" + (await TwoTeams.ListAsync(Tenant.Operator, $"investigations?ticket_id={ticket}", "investigation_id"))[0];
}
