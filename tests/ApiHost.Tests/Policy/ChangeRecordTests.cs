using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Receivers;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that a run starts only for an approved change record within its window, and that the result is posted to the record.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class ChangeRecordTests(ChangeRecordTests.Installation shared) : IClassFixture<ChangeRecordTests.Installation>
{
    private const string Id = "0123456789abcdef0123456789abcdef";

    private const string Data = """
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
    public async Task Change_StartsWhenItsRecordIsApprovedAndInItsWindow(string ticket, bool isAllowed)
    {
        var answer = await shared.Tenant.TryStart("rb-change", ticket);
        if (isAllowed) answer.Status.ShouldBe(201, answer.Text);
        else answer.ShouldBeProblem(422, "policy_denied");
    }

    [Fact]
    public async Task ResultOfTheRun_StandsUnderTheChange()
    {
        await using var worker = await shared.Tenant.Worker();
        _ = worker.RunAll();
        (await shared.Tenant.TryStart("rb-change", "CHG0030001")).Status.ShouldBe(201);
        (await shared.Systems.Written(Id, 1))[0].ShouldStartWith("Completed: run ");
    }

    [Fact]
    public async Task SystemIsSilent_NothingStarts_AndThePersonReadsWhy()
    {
        await using var own = new Installation();
        await own.InitializeAsync();
        await own.Systems.DisposeAsync();
        var refused = await own.Tenant.TryStart("rb-change", "CHG0030001");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("cannot be reached");
    }

    /// <summary>A server connected to ServiceNow and Jira stand-ins that hold change records.</summary>
    public sealed class Installation : IAsyncLifetime
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("cavra-changes-").FullName;
        private TestHost _host = null!;

        internal TicketSystems Systems { get; private set; } = null!;

        internal Tenant Tenant { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Systems = await TicketSystems.Start(Id);
            var now = DateTimeOffset.UtcNow;
            Systems.Numbers["CHG0030001"] = Id;
            Systems.Windows["CHG0030001"] = ("approved", now.AddHours(-1), now.AddHours(1));
            Systems.Windows["CHG0030002"] = ("requested", now.AddHours(-1), now.AddHours(1));
            Systems.Windows["CHG0030003"] = ("approved", now.AddHours(1), now.AddHours(2));
            Systems.Windows["OPS-7"] = ("Implementing", now.AddHours(-1), now.AddHours(1));
            await File.WriteAllTextAsync(Path.Combine(_folder, "token"), TicketSystems.Token);
            await File.WriteAllTextAsync(Path.Combine(_folder, "policy.yaml"), Data);
            _host = await TestHost.Start(new()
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
            Tenant = new Tenant(_host, "acme");
            await Tenant.Runbook("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    confidence_score: 0.99\n");
        }

        public async ValueTask DisposeAsync()
        {
            await _host.DisposeAsync();
            await Systems.DisposeAsync();
            Directory.Delete(_folder, recursive: true);
        }
    }
}
