using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that an organization's change requirements apply to every way of starting a run, and that denials explain how to proceed.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class RequirementTests : IAsyncLifetime
{
    private const string Data = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: freeze, when: "ticket.startsWith('FREEZE')", deny: Nothing changes before the audit, except: break_glass}
          - {id: purpose, when: "ticket.startsWith('CHG') && purpose.security_effect == ''", deny: Say what it means for security}
          - {id: team, when: "'payments' in requester.groups", approval: 2 of approver, reason: Payments never works alone}
        """;

    private readonly string _file = Path.GetTempFileName();
    private TestHost _host = null!;
    private Tenant _tenant = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_file, Data);
        _host = await TestHost.Start(new() { ["POLICY:DATA"] = _file });
        _tenant = new Tenant(_host, "acme");
        await _tenant.Runbook("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    confidence_score: 0.99\n");
        await _tenant.Approver.Get("/api/v1/executions");
        await _tenant.Approver2.Get("/api/v1/executions");
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        File.Delete(_file);
    }

    [Fact]
    public async Task ChangeIsForbidden_PreviewAndStartSayWhy_ABreakGlassLiftsIt()
    {
        (await Ask(_tenant.Operator, "preview", "FREEZE-1"))["steps"][0].GetProperty("reason").GetString()!.ShouldStartWith("Nothing changes before the audit");
        var refused = await Ask(_tenant.Operator, "", "FREEZE-1");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("Break-glass access for the ticket overrides this restriction");

        var glass = await _tenant.Admin.Post("/api/v1/break-glass", new { ticket_id = "FREEZE-1", reason = "the shop is down" });
        await _tenant.As("adam", "admin").Post($"/api/v1/break-glass/{glass["break_glass_id"].GetString()}/confirm", new { });

        (await Ask(_tenant.Operator, "", "FREEZE-1")).Status.ShouldBe(201);
        (await Ask(_tenant.Operator, "", "FREEZE-2")).ShouldBeProblem(422, "policy_denied");
    }

    [Fact]
    public async Task RequirementIsAboutWhoAsks_OthersWithTheSameRunbookAreNotAsked()
    {
        var alone = (await Ask(_tenant.Operator, "preview", "INC-1"))["steps"][0];
        alone.GetProperty("verdict").GetString().ShouldBe("allow");

        var paying = (await Ask(_tenant.As("paula", "operator", "payments"), "preview", "INC-1"))["steps"][0];

        paying.GetProperty("verdict").GetString().ShouldBe("require_approval");
        paying.GetProperty("reason").GetString()!.ShouldStartWith("Payments never works alone: 2 of approver must approve");
        paying.GetProperty("gate").GetProperty("quorum").GetString().ShouldBe("2 of approver");
    }

    [Fact]
    public async Task EffectOnSecurityIsRequired_AStartWithItPasses_AndItsEventHasIt()
    {
        (await Ask(_tenant.Operator, "", "CHG-1")).ShouldBeProblem(422, "policy_denied");

        var started = await _tenant.Operator.Post("/api/v1/executions", new
        {
            ticket_id = "CHG-1",
            runbook_id = "rb-change",
            environment_profile = "dev-flex",
            security_effect = "none",
            expected_outcome = "a file",
        });

        started.Status.ShouldBe(201, started.Text);
        var created = (await _tenant.Operator.Get($"/api/v1/executions/{started["session_id"]}/events"))["events"][0].GetProperty("payload");
        created.GetProperty("origin").GetProperty("security_effect").GetString().ShouldBe("none");
        created.GetProperty("origin").GetProperty("expected_outcome").GetString().ShouldBe("a file");
    }

    private static Task<ApiAnswer> Ask(ApiClient client, string what, string ticket) =>
        client.Post($"/api/v1/executions/{what}".TrimEnd('/'), new { ticket_id = ticket, runbook_id = "rb-change", environment_profile = "dev-flex" });
}
