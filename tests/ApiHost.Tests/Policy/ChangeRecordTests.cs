using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that a run starts only for an approved change record within its window, and that the result is posted to the record.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class ChangeRecordTests(ChangeRecordTests.ChangeRecordFixture fixture) : IClassFixture<ChangeRecordTests.ChangeRecordFixture>
{
    private const string RecordId = "0123456789abcdef0123456789abcdef";

    private const string PolicyYaml = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: change, when: "!(change.approved && change.in_window)", deny: A change needs an approved record in its window}
        """;

    [Theory]
    [InlineData("OPS-7", true)]
    [InlineData("OPS-8", false)]
    [InlineData("CHG0030002", false)]
    [InlineData("CHG0030003", false)]
    public async Task StartSession_ChangeRecord_RequiresApprovalAndOpenWindow(string ticket, bool isAllowed)
    {
        var response = await fixture.Tenant.RequestSessionStartAsync("rb-change", ticket);
        if (isAllowed) response.Status.ShouldBe(201, response.Text);
        else response.ShouldBeProblem(422, "policy_denied");
    }

    [Fact]
    public async Task StartSession_GeneratedTicket_HasNoChangeRecord() =>
        (await fixture.Tenant.Operator.PostAsync("/api/v1/executions", new { runbook_id = "rb-change", environment = "dev" }))
            .ShouldBeProblem(422, "policy_denied")["detail"].GetString()!.ShouldContain("was not found");

    [Fact]
    public async Task CompletedSession_PostsResultToChangeRecord()
    {
        await using var worker = await fixture.Tenant.ConnectWorkerAsync();
        _ = worker.CompleteAllCommandsAsync();
        (await fixture.Tenant.RequestSessionStartAsync("rb-change", "CHG0030001")).Status.ShouldBe(201);
        (await fixture.Systems.WaitForNotesAsync(RecordId, 1))[0].ShouldStartWith("Completed: run ");
    }

    [Fact]
    public async Task StartSession_TicketSystemUnreachable_IsDeniedWithReason()
    {
        await using var isolated = new ChangeRecordFixture();
        await isolated.InitializeAsync();
        await isolated.Systems.DisposeAsync();
        var refused = await isolated.Tenant.RequestSessionStartAsync("rb-change", "CHG0030001");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("cannot be reached");
    }

    /// <summary>A server connected to ServiceNow and Jira stand-ins that hold change records.</summary>
    public sealed class ChangeRecordFixture : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("cavra-changes-").FullName;
        private TestApiServer _host = null!;

        internal TicketSystemStandIn Systems { get; private set; } = null!;

        internal TestTenant Tenant { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Systems = await TicketSystemStandIn.StartAsync(RecordId);
            var now = DateTimeOffset.UtcNow;
            Systems.SysIdsByNumber["CHG0030001"] = RecordId;
            Systems.ChangeWindows["CHG0030001"] = ("approved", now.AddHours(-1), now.AddHours(1));
            Systems.ChangeWindows["CHG0030002"] = ("requested", now.AddHours(-1), now.AddHours(1));
            Systems.ChangeWindows["CHG0030003"] = ("approved", now.AddHours(1), now.AddHours(2));
            Systems.ChangeWindows["OPS-7"] = ("Implementing", now.AddHours(-1), now.AddHours(1));
            await File.WriteAllTextAsync(Path.Combine(_folder, "token"), TicketSystemStandIn.Token);
            await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), PolicyYaml);
            _host = await TestApiServer.StartAsync(new()
            {
                ["POLICY:DATA"] = Path.Combine(_folder, "policy.yaml"),
                ["CONNECTORS:ALLOW_PRIVATE"] = Systems.Target,
                ["Connectors:snow:type"] = "servicenow",
                ["Connectors:snow:replies"] = "true",
                ["Connectors:snow:changes"] = "true",
                ["Connectors:snow:url"] = Systems.Address + "/api/now/table/change_request",
                ["Connectors:snow:token_file"] = Path.Combine(_folder, "token"),
                ["Connectors:issues:type"] = "jira",
                ["Connectors:issues:replies"] = "true",
                ["Connectors:issues:changes"] = "true",
                ["Connectors:issues:url"] = Systems.Address + "/rest/api/2/issue",
                ["Connectors:issues:token_file"] = Path.Combine(_folder, "token"),
                ["Connectors:issues:window:0"] = "customfield_1",
                ["Connectors:issues:window:1"] = "customfield_2",
                ["Connectors:issues:approved:0"] = "Implementing",
            });
            Tenant = new TestTenant(_host, "acme");
            await Tenant.SaveRunbookAsync("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    confidence_score: 0.99\n");
        }

        public async ValueTask DisposeAsync()
        {
            await _host.DisposeAsync();
            await Systems.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }
    }
}
