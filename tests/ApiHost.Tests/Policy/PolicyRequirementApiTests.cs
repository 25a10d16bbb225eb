using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Policy;

/// <summary>
/// Verifies that an organization's change requirements apply to every way of starting a run, and that denials explain how to proceed.
/// </summary>
[Collection(ApiCollection.Name)]
[Trait("Tier", "Slow")]
public sealed class PolicyRequirementApiTests : IAsyncLifetime
{
    private const string PolicyYaml = """
        version: 1
        trusted_folders: [/bin]
        shell_builtins: [echo]
        allow: []
        rules: []
        requirements:
          - {id: freeze, when: "ticket.startsWith('FREEZE')", deny: Nothing changes before the audit, except: break_glass}
          - {id: purpose, when: "ticket.startsWith('CHG') && purpose.security_effect == ''", deny: Say what it means for security}
          - {id: team, when: "'payments' in requester.groups", approval: 2 of approver, reason: Payments never works alone}
          - {id: owned, when: "runbook.owner == 'dba'", deny: Ask a DBA}
          - {id: guests, when: "'guests' in requester.groups", deny: Guests change nothing, except: break_glass}
        """;

    private readonly string _policyFile = Path.GetTempFileName();
    private TestApiServer _host = null!;
    private TestTenant _tenant = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_policyFile, PolicyYaml);
        _host = await TestApiServer.StartAsync(new() { ["POLICY:DATA"] = _policyFile });
        _tenant = new TestTenant(_host, "acme");
        await _tenant.SaveRunbookAsync("rb-change", "  - name: Change\n    command: [/bin/touch, /tmp/x]\n    confidence_score: 0.99\n");
        await _tenant.Approver.GetAsync("/api/v1/executions");
        await _tenant.Approver2.GetAsync("/api/v1/executions");
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        File.Delete(_policyFile);
    }

    [Fact]
    public async Task DenyRequirement_BlocksStartUntilBreakGlassIsConfirmed()
    {
        (await PostSessionRequestAsync(_tenant.Operator, "preview", "FREEZE-1"))["steps"][0].GetProperty("reason").GetString()!.ShouldStartWith("Nothing changes before the audit");
        var refused = await PostSessionRequestAsync(_tenant.Operator, "", "FREEZE-1");
        refused.ShouldBeProblem(422, "policy_denied");
        refused["detail"].GetString()!.ShouldContain("Break-glass access for the ticket overrides this restriction");

        var breakGlass = await _tenant.Admin.PostAsync("/api/v1/break-glass", new { ticket_id = "FREEZE-1", reason = "the shop is down" });
        await _tenant.CreateClient("adam", "admin").PostAsync($"/api/v1/break-glass/{breakGlass["break_glass_id"].GetString()}/confirm", new { });

        (await PostSessionRequestAsync(_tenant.Operator, "", "FREEZE-1")).Status.ShouldBe(201);
        (await PostSessionRequestAsync(_tenant.Operator, "", "FREEZE-2")).ShouldBeProblem(422, "policy_denied");
    }

    [Fact]
    public async Task Cancel_CallerIsBarredByRequirement_IsRefusedUntilBreakGlassIsConfirmed()
    {
        var started = await PostSessionRequestAsync(_tenant.CreateClient("paula", "operator", "payments"), "", "INC-7");
        var guest = _tenant.CreateClient("gus", "operator", "guests");
        var path = $"/api/v1/executions/{started["session_id"]}/cancel";
        (await guest.PostAsync(path, new { reason = "r" })).ShouldBeProblem(422, "policy_denied");

        var breakGlass = await _tenant.Admin.PostAsync("/api/v1/break-glass", new { ticket_id = "INC-7", reason = "the shop is down" });
        await _tenant.CreateClient("adam", "admin").PostAsync($"/api/v1/break-glass/{breakGlass["break_glass_id"].GetString()}/confirm", new { });

        (await guest.PostAsync(path, new { reason = "r" }))["state"].GetString().ShouldBe("cancelled");
    }

    [Fact]
    public async Task ApprovalRequirement_RequesterGroup_AppliesOnlyToMembers()
    {
        var nonMemberStep = (await PostSessionRequestAsync(_tenant.Operator, "preview", "INC-1"))["steps"][0];
        nonMemberStep.GetProperty("verdict").GetString().ShouldBe("allow");

        var memberStep = (await PostSessionRequestAsync(_tenant.CreateClient("paula", "operator", "payments"), "preview", "INC-1"))["steps"][0];

        memberStep.GetProperty("verdict").GetString().ShouldBe("require_approval");
        memberStep.GetProperty("reason").GetString().ShouldMention("Payments never works alone ... 2 of approver");
        memberStep.GetProperty("gate").GetProperty("quorum").GetString().ShouldBe("2 of approver");
    }

    [Fact]
    public async Task StartSession_RequiredSecurityEffectGiven_RecordsItInEvent()
    {
        (await PostSessionRequestAsync(_tenant.Operator, "", "CHG-1")).ShouldBeProblem(422, "policy_denied");

        var started = await _tenant.Operator.PostAsync("/api/v1/executions", new
        {
            ticket_id = "CHG-1",
            runbook_id = "rb-change",
            environment_profile = "dev-flex",
            security_effect = "none",
            expected_outcome = "a file",
        });

        started.Status.ShouldBe(201, started.Text);
        var created = (await _tenant.Operator.GetAsync($"/api/v1/executions/{started["session_id"]}/events"))["events"][0].GetProperty("payload");
        created.GetProperty("origin").GetProperty("security_effect").GetString().ShouldBe("none");
        created.GetProperty("origin").GetProperty("expected_outcome").GetString().ShouldBe("a file");
    }

    [Fact]
    public async Task DenyRequirement_OnUsedRunbook_DeniesOnlyItsSteps()
    {
        const string Step = "  - {command: [/bin/touch, /tmp/x], confidence_score: 0.99}\n";
        await _tenant.SaveRunbookAsync("rb-inner", Step, "owner: dba\n");
        await _tenant.SaveRunbookAsync("rb-change", Step + "  - use: rb-inner\n");
        await _tenant.SaveRunbookAsync("rb-inner", Step + Step, "owner: dba\n");

        var preview = await PostSessionRequestAsync(_tenant.Operator, "preview", "INC-1");

        preview["steps"].EnumerateArray().Select(step => step.GetProperty("verdict").GetString()).ShouldBe(["allow", "deny"]);
        (await PostSessionRequestAsync(_tenant.Operator, "", "INC-1")).ShouldBeProblem(422, "policy_denied");
    }

    private static Task<TestApiResponse> PostSessionRequestAsync(TestApiClient client, string action, string ticket) =>
        client.PostAsync($"/api/v1/executions/{action}".TrimEnd('/'), new { ticket_id = ticket, runbook_id = "rb-change", environment_profile = "dev-flex" });
}
